package contract

import (
	"context"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

// fleet is a fixture that can also start the language's gateway.
type fleet struct {
	*fixture
	gatewayCommand []string
}

var fleetScenarios = []struct {
	name string
	run  func(*testing.T, *fleet)
}{
	{"RouterStopsAndCrashes", routerStopsAndCrashes},
	{"GrowingPauses", growingPauses},
	{"DeviceMoves", deviceMoves},
	{"RandomDevices", randomDevices},
	{"HookRefusesStranger", hookRefusesStranger},
	{"BadRegistrations", badRegistrations},
	{"RetryAfter", retryAfter},
}

var goGatewayProgram = sync.OnceValues(func() (string, error) { return goBuild("gateway", ".", "./programs/gateway") })

var previousRouterProgram = sync.OnceValues(func() (string, error) { return previous.Router(context.Background(), "../..") })

// Gateways add and remove procedures while they run, and clients reconnect at the pace that WAMP_MAX_BACKOFF sets.
func TestFleet(t *testing.T) {
	t.Parallel()
	runFleetScenarios(t, routerProgram)
}

// This release's packages work with the previous release's routers. The test needs LEVEL=long, because it builds the previous release.
func TestFleetOnPreviousRouters(t *testing.T) {
	testrun.Need(t, testrun.Long)
	t.Parallel()
	runFleetScenarios(t, previousRouterProgram)
}

func runFleetScenarios(t *testing.T, router func() (string, error)) {
	t.Helper()
	for _, s := range fleetScenarios {
		for _, l := range languages {
			if l.variant && !testrun.AtLeast(testrun.Long) {
				continue
			}
			t.Run(s.name+"/"+l.name, func(t *testing.T) {
				t.Parallel()
				f := &fleet{fixture: newFixture(t)}
				f.routerProgram = router
				f.command, f.env = l.prepare(t)
				f.gatewayCommand, _ = l.program(t, "gateway", goGatewayProgram)
				s.run(t, f)
			})
		}
	}
}
