package fleet_test

import (
	"runtime/debug"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// Routers keep a reference to a departed member for a while. If routers keep restarting, those references must not form a chain
// that keeps all past members in memory.
func TestMembersAreForgottenWhileRestartsGoOn(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	if info, _ := debug.ReadBuildInfo(); slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		t.Skip("the census reads the memory of idle routers without their locks")
	}
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		const restarts = 14
		for i := range restarts {
			c.Restart(1 + i%2)
			time.Sleep(20 * time.Second)
		}
		synctest.Wait()
		members := takeCensus([]any{c.Router(0)}, notCounted...)["*registry.Member"]
		if members < c.Size() || members > c.Size()+restarts/2 {
			t.Errorf("the router keeps %d members after %d restarts, want %d to %d", members, restarts, c.Size(), c.Size()+restarts/2)
		}
	})
}
