package goclient_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// While the router does not read a callee, the callee's writes block and its pings get no answer.
func TestCalleeKeepsItsSessionWhileItsCallerPauses(t *testing.T) {
	const parts = 500
	for _, scheme := range []string{"ws", "tcp"} {
		t.Run(scheme, func(t *testing.T) {
			routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
				cfg := virtual(c, 0)
				cfg.Addresses = []string{scheme + "://" + c.Address(0)}
				register(t, dial(t, cfg), "read", download(parts, 64<<10, new(atomic.Int64)))
				caller := c.Join(0)
				taken := 0
				_, answer := caller.StartOptions("read", map[string]any{"receive_progress": true}, func(*wamptest.Message) {
					taken++
					if taken == 1 {
						time.Sleep(28 * time.Second)
					}
				})
				time.Sleep(28 * time.Second)
				if _, err := caller.Await(answer); err != nil || taken != parts {
					t.Errorf("%d of %d parts arrived, and the error is %v", taken, parts, err)
				}
			})
		})
	}
}
