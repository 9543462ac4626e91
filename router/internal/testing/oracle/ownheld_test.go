package oracle

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Held calls keep their order if their own session registers the procedure, which has failover. The election can end while the
// router is going through the held calls. That is a race between two goroutines, so the test has several rounds.
func TestHeldCallsToTheirOwnSessionKeepTheirOrder(t *testing.T) {
	for seed := range uint64(6) {
		caller := &program{format: wamp.MessagePack}
		own := &procedure{uri: "app.own", invoke: "single", concurrency: 10, hold: 5000 * ms, failover: true, callees: []*program{caller}}
		caller.offers = []offer{{procedure: own, from: 800 * ms}}
		p := &plan{seed: seed, programs: []*program{caller}, procedures: []*procedure{own}}
		for number := range 2000 {
			p.jobs = append(p.jobs, &job{number: number, caller: caller, procedure: own, at: 200 * ms, work: ms})
		}
		found := execute(t, p, 1, nil).report("one")
		if found != "" {
			t.Fatalf("guarantees were violated:\n%s%v", found, p)
		}
	}
}
