package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// When the active instance loses its term, only its calls with duringHandover: End are ended. The caller shares the router of that
// instance, so no broken link ends a stream when the standby takes over.
func TestLosingTheTermCancelsOnlyCallsWhoseDuringHandoverIsEnd(t *testing.T) {
	t.Parallel()
	procedures := svcPrefixEntry + ", {uri: svc.watch, duringHandover: End}, {uri: svc.report, duringHandover: Overlap}"
	for name, test := range map[string]struct {
		cluster string
		apart   time.Duration
	}{
		"the standby takes over while the active instance's router is frozen": {routertest.AllSides, 5 * time.Second},
		// A longer split would end the sessions in the minority.
		"the active instance's router loses the majority": {majorityOfThree, 1200 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", test.cluster+serviceOf("svc", procedures), func(t *testing.T, f *fenced) {
				for replica := range 2 {
					callee := f.c.Join(replica)
					callee.On(wamp.Interrupt, func(*wamptest.Message) {})
					_, err := callee.Register("svc.", map[string]any{"match": "prefix", "invoke": "first"}, func(*wamptest.Message) {})
					must.Succeed(f.t, err)
					time.Sleep(2 * time.Second)
				}
				watch := f.openStream(0, "svc.watch")
				report := f.openStream(0, "svc.report")
				undeclared := f.openStream(0, "svc.import")
				// A router checks at each half second whether it is in the minority, and ends sessions at the second check.
				// From this offset, its time in the minority includes only one check.
				time.Sleep(1250 * time.Millisecond)
				f.c.Pause(0)
				time.Sleep(test.apart)
				f.c.Resume(0)
				time.Sleep(5 * time.Second)
				if end := wamptest.Receive(t, watch); end.URI != wamp.ErrCanceled || end.Kwargs["ended_by_handover"] != true {
					t.Errorf("the stream with duringHandover: End got %s %v, want canceled with ended_by_handover", end.URI, end.Args)
				}
				expectStreamOpen(t, report)
				expectStreamOpen(t, undeclared)
			})
		})
	}
}
