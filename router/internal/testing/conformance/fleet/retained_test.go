package fleet_test

import (
	"fmt"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestDeviceDisplacesOnlyItsOwnRetainedEvents(t *testing.T) {
	t.Parallel()
	const limit = 10_000
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: deviceRealm}, func(t *testing.T, c *routertest.Cluster) {
		admitAll(c, 1)
		must(must(logIn(t, c, 0, "d1", "device")).Publish(status, retained, "online"))
		gone := must(logIn(t, c, 0, "d2", "device"))
		leaveTestament(gone, "device.d2.status", retained, "offline")
		gone.Kill()
		c.Settle()
		flooding := must(logIn(t, c, 1, "d3", "device"))
		for i := range limit {
			must(flooding.Publish(fmt.Sprint("device.d3.reading.", i), retained, i))
		}
		c.Settle()
		for at := range c.Size() {
			for topic, want := range map[string]int{status: 1, "device.d2.status": 1, "device.d3.reading.1": 0, "device.d3.reading.2": 1} {
				if got := watch(c, at, topic)(); len(got) != want {
					t.Errorf("router %d retains %v on %s", at, got, topic)
				}
			}
		}
	})
}
