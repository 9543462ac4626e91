package growth

import (
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// sizedRequest is a request whose length the client chooses.
type sizedRequest struct {
	name string
	// n is the request size in the smaller of the two runs. The larger run stays within the router's default limits.
	n int
	// send sends one request of the given size. number makes its URI unique.
	send func(fx *fixture, number, size int)
}

var sizedRequests = []sizedRequest{
	{"components of a wildcard subscription", 10, func(fx *fixture, number, size int) {
		uri := fmt.Sprintf("many.t%d.", number) + strings.Repeat(".part", size-3)
		fx.subscribe(fx.provider, uri, matching("wildcard"))
	}},
	{"bytes of a registered URI", 400, func(fx *fixture, number, size int) {
		prefix := fmt.Sprintf("many.p%d.", number)
		_, err := fx.provider.Register(prefix+strings.Repeat("x", size-len(prefix)), nil, ignore)
		must.Succeed(fx.t, err)
	}},
	{"bytes of a held call", 10_000, func(fx *fixture, _, size int) {
		fx.caller.StartCall(procedure, strings.Repeat("x", size))
	}},
}

// requestsOfASize is the number of measured requests. It is large enough to outweigh the one-time work of the first request.
const requestsOfASize = 50

// proportional is the bound that allows work in proportion to the size of a request. Quadratic work exceeds it.
var proportional = bound{"proportional work", 2 * scale, func(uint64) uint64 { return 10 * requestsOfASize }}

func TestGrowthWithSize(t *testing.T) {
	if testing.CoverMode() != "atomic" {
		t.Skip("needs the coverage counters: make test-growth")
	}
	for i, request := range sizedRequests {
		if i%*parts != *part {
			continue
		}
		for _, routers := range []int{1, 3} {
			t.Run(fmt.Sprintf("%s/%d routers", request.name, routers), func(t *testing.T) {
				r := result{size: scale * request.n}
				r.small = request.measure(t, routers, request.n)
				r.large = request.measure(t, routers, r.size)
				t.Logf("%d blocks and %d bytes at n = %d, %d and %d at %d",
					r.small.total(), r.small.allocated, request.n, r.large.total(), r.large.allocated, r.size)
				if r.large.allocated > proportional.factor*r.small.allocated {
					t.Errorf("the allocated bytes exceed %s: %d and %d", proportional.name, r.small.allocated, r.large.allocated)
				}
				for b := range r.large.blocks {
					if r.exceeds(b, proportional) {
						t.Errorf("a block exceeds %s: %s", proportional.name, r.describe(t, b))
					}
				}
			})
		}
	}
}

// measure returns the work for requestsOfASize requests. The procedure has no callee, so its calls are held.
func (s sizedRequest) measure(t *testing.T, routers, size int) (counted work) {
	withFixture(t, routers, load{fields: roundRobin + ", hold: 1m"}, func(fx *fixture) {
		fx.settle()
		counted = count(fx.t, func() {
			for number := range requestsOfASize {
				s.send(fx, number, size)
				fx.settle()
			}
		})
	})
	return counted
}
