package election

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
)

func TestEjectionsDoNotLowerAStandbysPriorityWhileAnotherInstanceUsesAnOlderRouterVersion(t *testing.T) {
	w := newSearch(&scenario{invoke: registry.First, edit: onePrefix}, flaw.None).start(nil)
	key := registry.ServiceKey(realm, "svc")
	r := &w.routers[1]
	standby := w.instances[1].session
	expectRank := func(when string, want int) {
		t.Helper()
		got := r.machine.list(key).FindSession(r.self(), standby).Standing().Rank
		if got != want {
			t.Errorf("%s: the standby has rank %d, want %d", when, got, want)
		}
	}

	r.step(func() {
		r.machine.find(key, standby).ejections = 2
		r.machine.wakeSession(key, standby)
	})
	expectRank("among current routers", -2)

	older := record{key: key, entry: registry.Entry{Stamp: 1000, Session: 300, Invoke: registry.First, Member: r.peer(2)}}
	described := standing.Standing{Declared: true}
	older.entry.SetStanding(described.Encode(), nil)
	r.step(func() { r.apply(older) })
	expectRank("beside a candidate at an older router", 0)

	older.removed = true
	r.step(func() { r.apply(older) })
	expectRank("after that candidate has left", -2)
	if w.failure != "" {
		t.Error(w.failure)
	}
}
