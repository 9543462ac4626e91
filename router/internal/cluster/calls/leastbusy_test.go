package calls

import (
	"strconv"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestLeastBusyForgetsCalleesAndProceduresThatHaveGone(t *testing.T) {
	t.Parallel()
	l := newPool(t, false)
	b := l.x.balancerOf(l.p)
	for i := range 1000 {
		callee := &registry.Entry{Stamp: uint64(10 + i), Member: l.other}
		b.countSentCall(l.x, l.p, callee, registry.Turn{})

		p := l.x.table.FindOrAdd(registry.ProcedureKey{Realm: "realm1", URI: strconv.Itoa(i)})
		l.x.balancerOf(p)
		l.x.table.UpdateCallees(p, nil, nil)
	}
	procedures := 0
	l.x.leastBusyProcedures.Each(func(wamp.ID, *registry.Procedure) { procedures++ })
	if len(b.loads) > 100 || procedures > 100 {
		t.Errorf("the router keeps %d loads and %d procedures, want at most 100 of each", len(b.loads), procedures)
	}
	if _, ok := l.x.leastBusyProcedures.Get(l.p.ID); !ok {
		t.Error("the router has forgotten a procedure with callees")
	}
}
