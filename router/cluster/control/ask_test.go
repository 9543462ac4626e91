package control

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

type quiescingCallee struct{ idleCallee }

func (quiescingCallee) Quiescing() bool { return true }

func TestRegisterThatWaitedUntilItsSessionWasSentAwayIsDropped(t *testing.T) {
	t.Parallel()
	m := aloneWith(nil)
	key := registry.RecordKey{Realm: "r", URI: "a.b", Session: 1}
	m.Register(key, registry.Single, 0, quiescingCallee{}, func(wamp.ID, error) {})
	m.EndStep()
	if _, registered := m.OwnRecord(key); registered || m.Pending() > 0 {
		t.Errorf("registered: %v, pending requests: %d; want neither", registered, m.Pending())
	}
}

func TestMemberIsInDoubtUntilItAnswersAnOverdueProbe(t *testing.T) {
	t.Parallel()
	m := aloneWith(nil)
	m.LinkUp("r1.1", "r1")
	busy := m.Peer("r1.1")
	busy.Up.Store(true)
	m.Refresh(func() {})
	m.advanceRefresh()
	probe := m.refreshing.probe
	if m.inDoubt(busy) {
		t.Error("the member is in doubt before its answer is overdue")
	}
	m.Now = m.Now.Add(AckTimeout)
	m.advanceRefresh()
	if !m.inDoubt(busy) {
		t.Error("the member is not in doubt although its answer is overdue")
	}
	m.onRefreshProbed(busy, probe)
	if m.inDoubt(busy) {
		t.Error("the member is in doubt after its answer")
	}
}
