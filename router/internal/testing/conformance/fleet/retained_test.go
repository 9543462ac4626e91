package fleet_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestDeviceDisplacesOnlyItsOwnRetainedEvents(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const limit = 10_000
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: deviceRealm}, func(t *testing.T, c *routertest.Cluster) {
		admitAll(c, 1)
		must.Value(must.Value(logIn(t, c, 0, "d1", "device")).Publish(status, retained, "online"))
		gone := must.Value(logIn(t, c, 0, "d2", "device"))
		leaveTestament(gone, "device.d2.status", retained, "offline")
		gone.Kill()
		c.Settle()
		flooding := must.Value(logIn(t, c, 1, "d3", "device"))
		for i := range limit {
			must.Value(flooding.Publish(fmt.Sprint("device.d3.reading.", i), retained, i))
		}
		c.Settle()
		for at := range c.Size() {
			for topic, want := range map[string]int{status: 1, "device.d2.status": 1, "device.d3.reading.1": 0, "device.d3.reading.2": 1} {
				if got := watch(c, at, topic)(); len(got) != want {
					t.Errorf("router %d retains %v on %s, want %d events", at, got, topic, want)
				}
			}
		}
	})
}

func TestDepartedDevicesDisplaceNoLiveState(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: deviceRealm}, func(t *testing.T, c *routertest.Cluster) {
		admitAll(c, 1)
		must.Value(must.Value(logIn(t, c, 0, "d1", "device")).Publish(status, retained, "online"))
		must.Value(c.Join(0).Publish("configuration", retained, "v1"))
		for device := range 100 {
			gone := must.Value(logIn(t, c, device%2, fmt.Sprint("gone", device), "device"))
			for i := range 100 {
				leaveTestament(gone, fmt.Sprintf("device.gone%d.%d", device, i), retained, "offline")
			}
			gone.Kill()
			time.Sleep(10 * time.Millisecond)
		}
		c.Settle()
		for at := range c.Size() {
			for topic, want := range map[string]int{status: 1, "configuration": 1, "device.gone0.1": 0, "device.gone0.2": 1} {
				if got := watch(c, at, topic)(); len(got) != want {
					t.Errorf("router %d retains %v on %s, want %d events", at, got, topic, want)
				}
			}
			var report view.Problems
			err := json.Unmarshal([]byte(c.Admin(at, "/v1/problems")), &report)
			if lost := report.RetainedLosses; err != nil || len(report.Problems) > 0 || len(lost) != 1 || lost[0].Events != 2 || !lost[0].Testaments {
				t.Errorf("router %d reports %+v, %v, want no problem and one loss of 2 retained testaments", at, report, err)
			}
			if got := c.Metrics(at).Sum("events_dropped_total", `reason="forgotten"`); got != 2 {
				t.Errorf("router %d counts %v losses, want 2", at, got)
			}
		}
	})
}
