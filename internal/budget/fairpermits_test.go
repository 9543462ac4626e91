package budget

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// Permits are granted to realms in turn. In the table, each letter stands for one message of the realm with that name. All messages
// arrive before any permit is released.
func TestRealmsTakeTurns(t *testing.T) {
	for _, test := range []struct {
		name          string
		permits       int
		arrival, want string
	}{
		{"a quiet realm waits only for the current message of a busy one", 1, "aaaaaq", "aqaaaa"},
		{"a quiet realm waits for one message of each busy one", 1, "aaabbbq", "abqabab"},
		{"a realm alone uses all permits, and gives the first free one to another", 3, "aaaaaq", "aaaqaa"},
	} {
		t.Run(test.name, func(t *testing.T) {
			type waiter struct {
				realm   string
				granted *sync.Mutex
			}
			p := fairPermits{free: test.permits}
			var served []string
			var waiting []waiter
			for realm := range strings.SplitSeq(test.arrival, "") {
				if granted := p.takeOrEnqueue(realm); granted != nil {
					waiting = append(waiting, waiter{realm, granted})
				} else {
					served = append(served, realm)
				}
			}
			for i := 0; i < len(served); i++ {
				p.release(served[i])
				if at := slices.IndexFunc(waiting, func(w waiter) bool { return w.granted.TryLock() }); at >= 0 {
					served = append(served, waiting[at].realm)
					waiting = slices.Delete(waiting, at, at+1)
				}
			}
			if got := strings.Join(served, ""); got != test.want {
				t.Errorf("the permits went to %s, want %s", got, test.want)
			}
		})
	}
}

func TestFairPermitsBoundHundredsOfGoroutinesAndForgetTheirRealms(t *testing.T) {
	const permits = 3
	p := fairPermits{free: permits}
	var inUse atomic.Int64
	var all sync.WaitGroup
	for i := range 500 {
		all.Go(func() {
			realm := fmt.Sprint("realm", i%7)
			for range 5 {
				p.acquire(realm)
				if n := inUse.Add(1); n > permits {
					t.Errorf("%d permits are in use, want at most %d", n, permits)
				}
				runtime.Gosched()
				inUse.Add(-1)
				p.release(realm)
			}
		})
	}
	all.Wait()
	if p.free != permits || p.turns.Len() > 0 || len(p.byRealm) > 0 {
		t.Errorf("at the end %d permits are free, with %d turns and %d realms, want %d and none", p.free, p.turns.Len(), len(p.byRealm), permits)
	}
}
