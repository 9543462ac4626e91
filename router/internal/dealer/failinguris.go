package dealer

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

// maxFailingURIs is the most URIs of one declared pattern whose failures are counted at a time.
const maxFailingURIs = 8

// failingURIs counts the failures in a row of single URIs under a declared pattern. The pattern's own counters would hide a URI
// that always fails among the answers of the others. It is safe for concurrent use.
type failingURIs struct {
	// mu serializes the changes of list, and guards failingURI.last.
	mu sync.Mutex
	// list is replaced and never modified, so that an answer takes no lock. It is nil until the first failure.
	list atomic.Pointer[[]*failingURI]
}

type failingURI struct {
	uri  string
	last time.Time
	// run is the number of failures since the last answer.
	run atomic.Int64
}

func (u *failingURI) isFailing() bool { return u.run.Load() > 0 && time.Since(u.last) < view.RecentFor }

func (f *failingURIs) all() []*failingURI {
	if list := f.list.Load(); list != nil {
		return *list
	}
	return nil
}

// noteFailure records a failed call of uri. It ignores the call if maxFailingURIs others are failing.
func (f *failingURIs) noteFailure(uri string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	list := f.all()
	at := slices.IndexFunc(list, func(u *failingURI) bool { return u.uri == uri })
	if at < 0 {
		list = slices.DeleteFunc(slices.Clone(list), func(u *failingURI) bool { return !u.isFailing() })
		if len(list) == maxFailingURIs {
			return
		}
		at = len(list)
		list = append(list, &failingURI{uri: uri})
		f.list.Store(new(list))
	}
	list[at].last = time.Now()
	list[at].run.Add(1)
}

// noteAnswer records that the application has answered a call of uri.
func (f *failingURIs) noteAnswer(uri string) {
	for _, u := range f.all() {
		if u.run.Load() > 0 && u.uri == uri {
			u.run.Store(0)
		}
	}
}

// longestRun returns the most calls of one URI that have failed in a row, the last of them within view.RecentFor.
func (f *failingURIs) longestRun() (longest int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, u := range f.all() {
		if u.isFailing() {
			longest = max(longest, int(u.run.Load()))
		}
	}
	return longest
}
