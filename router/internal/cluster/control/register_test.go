package control

import (
	"errors"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

type quiescingCallee struct {
	idle.Callee
	quiescing bool
}

func (c *quiescingCallee) Quiescing() bool { return c.quiescing }

func runCallbacks(m *Machine) {
	for _, callback := range m.TakeOutput().Callbacks {
		callback()
	}
}

func TestRegisterThatWaitedUntilItsSessionWasSentAwayIsDropped(t *testing.T) {
	t.Parallel()
	m := newStandaloneMachine(nil)
	key := registry.RecordKey{Realm: "r", URI: "a.b", Session: 1}
	var answer error
	m.Register(key, registry.Single, 0, &quiescingCallee{quiescing: true}, func(_ wamp.ID, err error) { answer = err })
	m.EndStep()
	runCallbacks(m)
	if _, registered := m.OwnRecord(key); registered || !errors.Is(answer, ErrQuiescing) {
		t.Errorf("registered: %v, with the answer %v; want %v", registered, answer, ErrQuiescing)
	}
}

func TestEachWaitingRegisterEndsWhenItsSessionIsSentAway(t *testing.T) {
	t.Parallel()
	service := registry.Declaration{Invoke: registry.Single, Service: "s", Failover: &registry.Failover{}}
	declared := map[registry.ProcedureKey]registry.Declaration{
		registry.ServiceKey("r", "s"): service, {Realm: "r", URI: "s.one"}: service, {Realm: "r", URI: "s.two"}: service,
	}
	for _, test := range []struct {
		name  string
		rival string // the procedure that another session has just registered
		uris  []string
	}{
		{name: "REGISTER waits for its grant", uris: []string{"a.b"}},
		{name: "REGISTER waits behind another of the same procedure", uris: []string{"a.b", "a.b"}},
		{name: "REGISTER waits for the candidacy in a service", uris: []string{"s.one", "s.two"}},
		{name: "REGISTER waits for another session to stop registering", rival: "s.one", uris: []string{"s.two"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			m := newStandaloneMachine(declared)
			addCallee(m, 1)
			addCallee(m, 2)
			if test.rival != "" {
				m.Register(registry.RecordKey{Realm: "r", URI: test.rival, Session: 2}, registry.Single, 0, idle.Callee{}, func(wamp.ID, error) {})
				m.EndStep()
			}
			callee := &quiescingCallee{}
			var answers []error
			for _, uri := range test.uris {
				key := registry.RecordKey{Realm: "r", URI: uri, Session: 1}
				m.Register(key, registry.Single, 0, callee, func(_ wamp.ID, err error) { answers = append(answers, err) })
			}
			if test.rival != "" {
				m.EndStep()
			}

			callee.quiescing = true
			m.UnregisterAll(1)
			runCallbacks(m)
			want := slices.Repeat([]error{ErrQuiescing}, len(test.uris))
			if !slices.Equal(answers, want) || m.Pending() != 0 {
				t.Errorf("the answers are %v, and %d requests wait; want %v and none", answers, m.Pending(), want)
			}
		})
	}
}

func TestRefusalWaitsOnceForAMemberThatAnswersLate(t *testing.T) {
	t.Parallel()
	m := newStandaloneMachine(nil)
	m.LinkUp("r1.1", "r1")
	busy := m.Peer("r1.1")
	busy.Up.Store(true)
	m.setVersion(busy, 0)
	m.updateListsIncomplete()
	key := registry.RecordKey{Realm: "r", URI: "a.b", Session: 1}
	m.onRegisterRequest(busy, &registerRequest{RequestNumber: 1, Key: key, Invoke: registry.Single})

	key.Session = 2
	m.onRegisterRequest(nil, &registerRequest{RequestNumber: 1, Key: key, Invoke: registry.Single})
	m.advanceRefresh()
	m.currentRefresh.since = m.Now.Add(-AckTimeout)
	m.advanceRefresh()
	m.decidePostponedRequests()
	if len(m.postponedRegisterRequests) != 1 {
		t.Fatal("the register request does not wait for the answer of the member that has the grant")
	}
	m.onRefreshProbeReply(busy, m.lastRefreshProbe)
	m.decidePostponedRequests()
	if len(m.postponedRegisterRequests)+len(m.nextRefreshCallbacks) > 0 {
		t.Error("the register request still waits after the member has answered")
	}
}
