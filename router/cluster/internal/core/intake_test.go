package core

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestARealmWithAFullIntakeDelaysNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Core{intake: newIntake()}
		var order []string
		submit := func(realm string, session wamp.ID) {
			c.Submit(t.Context(), realm, session, func(*control.Machine) { order = append(order, realm) })
		}
		go func() {
			for range MaxWaiting + 1 {
				submit("noisy", 1)
			}
		}()
		synctest.Wait()
		submit("quiet", 2) // the bubble deadlocks if this waits for room
		go c.SubmitBehindAll(t.Context(), func(*control.Machine) { order = append(order, "last") })
		synctest.Wait()
		for !c.intake.empty() {
			for _, r := range c.intake.take(maxRequestsPerStep) {
				r.do(nil)
			}
			synctest.Wait()
		}
		if got := slices.Index(order, "quiet"); got != 1 {
			t.Errorf("the request of the quiet realm has the position %d, want 1", got)
		}
		if got := slices.Index(order, "last"); got <= MaxWaiting { // the request that waited for room may be later
			t.Errorf("the request behind all has the position %d of %d", got, len(order))
		}
	})
}
