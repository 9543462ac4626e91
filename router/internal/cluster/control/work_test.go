package control

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// newStandaloneMachine returns the state machine of a single-replica cluster with the given declarations.
func newStandaloneMachine(declared map[registry.ProcedureKey]registry.Declaration) *Machine {
	m := New(registry.NewMember("r0.1", "r0"), registry.New(), slog.New(slog.DiscardHandler), rand.Int64N)
	m.SetTime(time.Now())
	m.SetDeclared(declared)
	m.AllowReady()
	return m
}

func addCallee(m *Machine, session wamp.ID, uris ...string) {
	details := wamp.MustDict(wamp.CBOR, map[string]any{"instance": fmt.Sprint("pod-", session)})
	detail, _ := cbor.Marshal(&SessionDetail{Details: details.Raw})
	m.InsertOwn(registry.Record{Key: registry.RecordKey{Kind: registry.SessionRecord, Realm: "r", Session: session}, Detail: cbor.ByteString(detail)}, nil)
	for _, uri := range uris {
		m.maxStamp++
		m.InsertOwn(registry.Record{Key: registry.RecordKey{Realm: "r", URI: uri, Session: session}, Stamp: m.maxStamp, Invoke: registry.First}, idle.Callee{})
		m.EndStep()
		m.TakeOutput()
	}
}

// workOf returns the number of callee evaluations and list changes that an input causes. Each of them may read a whole list.
func workOf(m *Machine, input func()) int {
	before := m.Failover.election.Evaluations + int(m.Table.ListChanges.Load())
	input()
	m.TakeOutput()
	return m.Failover.election.Evaluations + int(m.Table.ListChanges.Load()) - before
}

func TestWorkOfAnInputDoesNotGrowWithTheStandbys(t *testing.T) {
	const standbys = 500
	const most = 40
	key := registry.ProcedureKey{Realm: "r", URI: "a.b"}
	m := newStandaloneMachine(map[registry.ProcedureKey]registry.Declaration{
		key: {Invoke: registry.First, Failover: &registry.Failover{Prefer: []string{"pod-*"}, FailbackAfter: time.Minute}},
	})
	for session := wamp.ID(1); session <= standbys; session++ {
		if work := workOf(m, func() { addCallee(m, session, key.URI) }); work > most {
			t.Fatalf("callee %d took %d units of work to register, want at most %d", session, work, most)
		}
	}
	if work := workOf(m, m.Tick); work > most {
		t.Errorf("a tick took %d units of work, want at most %d", work, most)
	}
	for session := wamp.ID(1); session < standbys; session++ {
		work := workOf(m, func() { m.CloseSession(session) })
		p, _ := m.Table.Find(key)
		if holder := p.Callees().Holder(); work > most || holder == nil || holder.Session != session+1 {
			t.Fatalf("callee %d took %d units of work to leave, and the holder is %+v; want at most %d units and the next session", session, work, holder, most)
		}
	}
}

func TestWorkOfATakeOverDoesNotGrowWithTheProcedures(t *testing.T) {
	takeOver := func(procedures int) int {
		d := registry.Declaration{Invoke: registry.First, Service: "s", Failover: &registry.Failover{}}
		pattern := d
		pattern.Covers = &d
		m := newStandaloneMachine(map[registry.ProcedureKey]registry.Declaration{
			registry.ServiceKey("r", "s"): d, {Realm: "r", Match: wamp.Prefix, URI: "a."}: pattern,
		})
		var uris []string
		for i := range procedures {
			uris = append(uris, fmt.Sprint("a.p", i))
		}
		addCallee(m, 1, uris...)
		addCallee(m, 2, uris...)
		work := workOf(m, func() { m.Failover.Resign(1, 0) })
		for _, uri := range uris {
			p, _ := m.Table.Find(registry.ProcedureKey{Realm: "r", URI: uri})
			e := p.Callees().Active()
			if _, admitted := m.Table.Admits(p, e.Stamp, time.Now); e.Session != 2 || !admitted {
				t.Fatalf("%s is not served by the standby", uri)
			}
		}
		return work
	}
	if one, thousand := takeOver(1), takeOver(1000); thousand > one {
		t.Errorf("a take-over took %d units of work with one procedure, and %d with 1000, want no growth", one, thousand)
	}
}

// An idle tick evaluates no callee. The first callee of a procedure that has only traffic rules is evaluated at each change, and needs
// no state afterwards.
func TestIdleMachineDerivesNothing(t *testing.T) {
	key := registry.ProcedureKey{Realm: "r", URI: "a.b"}
	m := newStandaloneMachine(map[registry.ProcedureKey]registry.Declaration{
		key: {Invoke: registry.First, Traffic: &registry.Traffic{Rules: []registry.TrafficRule{{Instances: "other"}}}},
	})
	addCallee(m, 1, key.URI)
	work := workOf(m, m.Tick)
	if work != 0 {
		t.Errorf("an idle tick took %d units of work, want 0", work)
	}
}
