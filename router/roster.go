package router

import (
	"slices"
	"strconv"
	"sync"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// maxReportedUnreached is the most numbered routers that a roster expects. It bounds the work for a mistyped cluster size.
const maxReportedUnreached = 64

// roster tracks which routers belong to the cluster, so that a router can name those that it has lost. It is safe for
// concurrent use.
type roster struct {
	mu         sync.Mutex
	size       int
	namePrefix string
	// seen holds the routers that were linked since the cluster was last complete. It stands in for namePrefix.
	seen      []string
	unreached []string
}

// expect sets the number of routers, and the prefix before their numbers, which may be "".
func (r *roster) expect(size int, namePrefix string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.size = size
	r.namePrefix = namePrefix
}

// update records the links of the router self, and reports whether the unreached routers have changed.
func (r *roster) update(self string, links []v1alpha1.RouterLinkState) bool {
	reached := []string{self}
	for _, link := range links {
		if link.Up && !slices.Contains(reached, link.Replica) {
			reached = append(reached, link.Replica)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(reached) >= r.size {
		r.seen = nil
	}
	r.seen = slices.Compact(slices.Sorted(slices.Values(append(r.seen, reached...))))
	unreached := slices.DeleteFunc(r.names(), func(name string) bool { return slices.Contains(reached, name) })
	changed := !slices.Equal(unreached, r.unreached)
	r.unreached = unreached
	return changed
}

// names returns the sorted names of the routers that are known to belong to the cluster. r.mu must be held.
func (r *roster) names() []string {
	if r.namePrefix == "" {
		return slices.Clone(r.seen)
	}
	var names []string
	for number := range min(r.size, maxReportedUnreached) {
		names = append(names, r.namePrefix+strconv.Itoa(number))
	}
	slices.Sort(names)
	return names
}

// report returns the cluster size and the unreached routers. The caller must not change the names.
func (r *roster) report() (size int, unreached []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.size, r.unreached
}
