package control

import (
	"errors"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

type quiescingCallee struct{ idleCallee }

func (quiescingCallee) Quiescing() bool { return true }

func TestRegisterThatWaitedUntilItsSessionWasSentAwayIsDropped(t *testing.T) {
	t.Parallel()
	m := aloneWith(nil)
	key := registry.RecordKey{Realm: "r", URI: "a.b", Session: 1}
	var answer error
	m.Register(key, registry.Single, 0, quiescingCallee{}, func(_ wamp.ID, err error) { answer = err })
	m.EndStep()
	for _, callback := range m.Out.Callbacks {
		callback()
	}
	if _, registered := m.OwnRecord(key); registered || !errors.Is(answer, contract.ErrQuiescing) {
		t.Errorf("registered: %v, with the answer %v; want %v", registered, answer, contract.ErrQuiescing)
	}
}

func TestRefusalWaitsOnceForAMemberThatAnswersLate(t *testing.T) {
	t.Parallel()
	m := aloneWith(nil)
	m.LinkUp("r1.1", "r1")
	busy := m.Peer("r1.1")
	busy.Up.Store(true)
	busy.Synced = true
	m.checkComplete()
	key := registry.RecordKey{Realm: "r", URI: "a.b", Session: 1}
	m.onAsk(busy, &ask{Ask: 1, Key: key, Invoke: registry.Single})

	key.Session = 2
	m.onAsk(nil, &ask{Ask: 1, Key: key, Invoke: registry.Single})
	m.advanceRefresh()
	m.refreshing.since = m.Now.Add(-AckTimeout)
	m.advanceRefresh()
	m.decideDoubted()
	if len(m.doubtedAsks) != 1 {
		t.Fatal("the ask does not wait for the answer of the member that has the grant")
	}
	m.onRefreshProbed(busy, m.refreshedProbe)
	m.decideDoubted()
	if len(m.doubtedAsks)+len(m.unrefreshed) > 0 {
		t.Error("the ask still waits after the member has answered")
	}
}
