package registry

import (
	"context"
	"testing"
	"time"
)

type idleCallee struct{}

func (idleCallee) WaitRoom(context.Context) error { return nil }

// A callee of an exclusive procedure gets calls only during a term of its own service. After a service is renamed,
// records at other routers keep the old name for a while, and must not admit calls.
func TestExclusiveProcedureNeedsATermOfItsService(t *testing.T) {
	active := Tenure{Phase: Active, Term: 5}
	for _, test := range []struct {
		name      string
		candidacy Standing
		// names is the name of the service in the callee's own record.
		names string
		// declaredElsewhere is true if the router of a standby still declares the service.
		declaredElsewhere bool
		admitted          bool
	}{
		{"holder", Standing{Declared: true, Exclusive: true, Tenure: active}, "billing", true, true},
		{"holder whose router has yet to load exclusive", Standing{Declared: true, Tenure: active}, "billing", true, true},
		{"holder that has left the service", Standing{Declared: true, Tenure: active}, "", true, false},
		{"holder that has moved to another service", Standing{Declared: true, Tenure: active}, "payments", true, false},
		{"holder that has yet to hand a deleted service over", Standing{Declared: true, Exclusive: true, Tenure: active}, "billing", false, true},
		{"standby of a deleted service", Standing{Declared: true}, "billing", false, false},
	} {
		table := New()
		self := NewMember("a.1", "a")
		other := NewMember("b.1", "b")
		self.Up.Store(true)
		other.Up.Store(true)
		add := func(key ProcedureKey, e Entry, s Standing) *Procedure {
			e.SetStanding(s.Encode(), nil)
			p := table.FindOrAdd(key)
			table.UpdateCallees(p, &e, nil)
			return p
		}
		callee := Entry{Stamp: 1, Session: 1, Invoke: First, Member: self, Handle: idleCallee{}}
		standby := Entry{Stamp: 2, Session: 2, Invoke: First, Member: other}
		service := ServiceKey("realm1", "billing")
		procedure := ProcedureKey{Realm: "realm1", URI: "billing.a"}
		add(service, callee, test.candidacy)
		add(service, standby, Standing{Declared: test.declaredElsewhere, Exclusive: test.declaredElsewhere})
		add(procedure, callee, Standing{Declared: true, Exclusive: true, Service: test.names})
		p := add(procedure, standby, Standing{Declared: true, Exclusive: true, Service: "billing"})
		term, admitted := table.Admits(p, 1, time.Now)
		if admitted != test.admitted {
			t.Errorf("%s: admitted = %t in term %d, want %t", test.name, admitted, term, test.admitted)
		}
	}
}
