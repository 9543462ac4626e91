package registry

import (
	"context"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
)

type idleCallee struct{}

func (idleCallee) WaitRoom(context.Context) error { return nil }

// The candidacies of a renamed service lose their declaration before its last procedure has left it.
func TestExclusiveProcedureNeedsATermOfItsService(t *testing.T) {
	for name, test := range map[string]struct {
		candidacy standing.Standing
		admitted  bool
	}{
		"declared":       {standing.Standing{Declared: true, Exclusive: true, Tenure: standing.Tenure{Phase: standing.Active, Term: 5}}, true},
		"former holder":  {standing.Standing{Declared: true, Tenure: standing.Tenure{Phase: standing.Active, Term: 5}}, false},
		"former standby": {standing.Standing{}, false},
	} {
		table := New()
		self := NewMember("a.1", "a")
		self.Up.Store(true)
		add := func(key ProcedureKey, s standing.Standing) *Procedure {
			e := &Entry{Stamp: 1, Session: 1, Invoke: First, Member: self, Handle: idleCallee{}}
			e.SetStanding(s.Encode(), nil)
			p := table.FindOrAdd(key)
			table.UpdateCallees(p, e, nil)
			return p
		}
		add(ServiceKey("realm1", "billing"), test.candidacy)
		p := add(ProcedureKey{Realm: "realm1", URI: "billing.a"}, standing.Standing{Declared: true, Exclusive: true, Service: "billing"})
		term, admitted := table.Admits(p, 1, time.Now)
		if admitted != test.admitted {
			t.Errorf("%s: admitted is %t, in term %d", name, admitted, term)
		}
	}
}
