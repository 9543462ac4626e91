package oracle

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// frozenWorker adds a pool with steady calls, one of whose workers stalls for long enough to be skipped.
func (g *generator) frozenWorker() {
	p, caller := g.procedure("pool", g.services[:3]...), g.program()
	p.invoke = pick(g, "roundrobin", "roundrobin", "random")
	p.concurrency, p.timeout, p.outliers = 0, 0, false
	p.callees[0].stalls = span{2 * time.Second, g.between(7*time.Second, 9*time.Second)}
	p.callees[0].freezes = true
	for at := time.Duration(0); at < 11*time.Second; at += 100 * ms {
		g.job(caller, p, at, 0)
	}
}

func TestPoolSkipsAWorkerOnlyWhileItIsFrozen(t *testing.T) {
	for _, seed := range testrun.Seeds(t, 4, 8, 100) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			g := newGenerator(seed)
			g.frozenWorker()
			r := execute(t, g.plan, 3, nil)
			if found := r.report("three"); found != "" {
				t.Errorf("guarantees were violated; %s\n%s%v", testrun.Replay(t, seed), found, g.plan)
			}
			wasFrozen := func(s *session) bool {
				_, mayBeSkipped := s.record.MayBeSkipped()
				return mayBeSkipped
			}
			if !slices.ContainsFunc(r.sessions, wasFrozen) {
				t.Error("no worker counted as frozen, so nothing was judged")
			}
		})
	}
}
