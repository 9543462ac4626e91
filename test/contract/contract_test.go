package contract

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

var scenarios = []struct {
	name string
	run  func(*testing.T, *fixture)
	// library is true if the scenario depends heavily on the WAMP library that a client package uses. Below LEVEL=long, only these
	// scenarios also run with a second version of Autobahn.
	library bool
}{
	{"Rollout", rollout, false},
	{"RolloutOfPublisher", rolloutOfPublisher, false},
	{"BusyCaller", busyCaller, true},
	{"Backlog", backlog, false},
	{"FrozenRouter", frozenRouter, false},
	{"KilledRouter", killedRouter, false},
	{"CutInstance", cutInstance, false},
	{"FrozenInstance", frozenInstance, false},
	{"KilledInstance", killedInstance, false},
	{"ExpiredToken", expiredToken, false},
	{"RenewedToken", renewedToken, false},
	{"Attributes", attributes, false},
	{"AuthExtra", authExtra, true},
	{"Tenants", tenants, false},
	{"Resume", resume, false},
	{"CustomEventOptions", customEventOptions, true},
	{"ReadingJob", readingJob, false},
	{"ReadingBacklog", readingBacklog, false},
	{"Spread", spread, false},
	{"Switchover", switchover, false},
	{"Active", activeInstance, false},
	{"ActiveInSplit", activeInstanceInSplit, false},
	{"KeptState", keptState, false},
	{"EventsInKeptState", eventsInKeptState, false},
	{"SIGTERM", sigterm, false},
	{"CallBackAtSIGTERM", callBackAtSIGTERM, false},
	{"EventHandlerAtSIGTERM", eventHandlerAtSIGTERM, false},
	{"UnlistedProcedure", unlistedProcedure, false},
	{"UndeclaredJob", undeclaredJob, false},
	{"DeclaredPolicy", declaredPolicy, false},
	{"RefusedProcedure", refusedProcedure, false},
	{"TwoServices", twoServices, false},
	{"FailingJob", failingJob, false},
	{"ReturningJob", returningJob, false},
	{"BlockingHandler", blockingHandler, false},
	{"HandlerErrors", handlerErrors, true},
	{"PassedOnError", passedOnError, false},
	{"RefusedCall", refusedCall, false},
	{"Timeout", timeout, true},
	{"Cancellation", cancellation, false},
	{"Trace", trace, false},
	{"SlowReader", slowReader, false},
	{"SizeLimit", sizeLimit, false},
	{"OneWorker", oneWorker, false},
	{"AllWorkers", allWorkers, true},
	{"AllWorkersInRollouts", allWorkersInRollouts, false},
	{"Values", values, true},
	{"OddValues", oddValues, true},
	{"LogIn", logIn, true},
	{"Proxy", proxied, false},
	{"ProxyWithTLS", proxiedTLS, false},
	{"Passwords", passwords, false},
	{"BadSettings", badSettings, false},
}

func TestContract(t *testing.T) {
	t.Parallel()
	for _, l := range languages {
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			command, env := l.prepare(t)
			for _, s := range scenarios {
				if l.variant && !s.library && !testrun.AtLeast(testrun.Long) {
					continue
				}
				t.Run(s.name, func(t *testing.T) {
					t.Parallel()
					f := newFixture(t)
					f.command = command
					f.env = env
					s.run(t, f)
				})
			}
		})
	}
}
