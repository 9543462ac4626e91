package control

import (
	"fmt"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	oldSession, newSession wamp.ID = 1, 2
	instanceProcedures             = 100
)

// silentCallee answers no ping, and cannot be pinged once it is closed.
type silentCallee struct {
	idle.Callee
	closed bool
}

func (c *silentCallee) Probe(func()) bool { return !c.closed }

// returningInstance is a state machine with an old and a new session of the same instance. The old session has
// registered the instance's procedures.
type returningInstance struct {
	*Machine
	old              silentCallee
	granted, refused int
}

func newReturningInstance(declared map[registry.ProcedureKey]registry.Declaration) *returningInstance {
	r := &returningInstance{Machine: newStandaloneMachine(declared)}
	r.MaxStepSize = 10
	r.Resume = func(step func(*Machine)) { step(r.Machine) }
	details := wamp.MustDict(wamp.CBOR, map[string]any{"instance": "gateway"})
	detail, _ := cbor.Marshal(&SessionDetail{Details: details.Raw})
	for _, session := range []wamp.ID{oldSession, newSession} {
		key := registry.RecordKey{Kind: registry.SessionRecord, Realm: "r", Session: session}
		r.InsertOwn(registry.Record{Key: key, Detail: cbor.ByteString(detail)}, nil)
	}
	r.registerAll(oldSession, &r.old)
	r.advanceClock(time.Second)
	r.granted = 0
	return r
}

func (r *returningInstance) registerAll(session wamp.ID, callee Callee) {
	for i := range instanceProcedures {
		key := registry.RecordKey{Realm: "r", URI: fmt.Sprint("a.p", i), Session: session}
		r.Register(key, registry.Single, 0, callee, func(_ wamp.ID, err error) {
			if err != nil {
				r.refused++
				return
			}
			r.granted++
		})
	}
	r.EndStep()
}

func (r *returningInstance) advanceClock(d time.Duration) {
	for end := r.Now.Add(d); r.Now.Before(end); {
		r.SetTime(r.Now.Add(20 * time.Millisecond))
		r.Tick()
		runCallbacks(r.Machine)
	}
}

func (r *returningInstance) closeOld(stepTime time.Duration) {
	for r.CloseSession(oldSession) {
		r.advanceClock(stepTime)
	}
}

func TestRegistersThatWaitForANamesake(t *testing.T) {
	t.Parallel()
	service := registry.Declaration{Invoke: registry.Single, Service: "s", Failover: &registry.Failover{}}
	pattern := service
	pattern.Covers = &service
	for kind, declared := range map[string]map[registry.ProcedureKey]registry.Declaration{
		"procedures": nil,
		"service":    {registry.ServiceKey("r", "s"): service, {Realm: "r", Match: wamp.Prefix, URI: "a."}: pattern},
	} {
		for _, c := range []struct {
			name             string
			then             func(*returningInstance)
			granted, refused int
		}{
			{"the old session is removed", func(r *returningInstance) { r.closeOld(0) }, instanceProcedures, 0},
			{"the old session is removed slowly", func(r *returningInstance) { r.closeOld(time.Second) }, instanceProcedures, 0},
			{"the old session answers the ping", func(r *returningInstance) { r.Failover.onPong(oldSession, true) }, 0, instanceProcedures},
			{"the old session stays until the wait ends", func(r *returningInstance) { r.advanceClock(minOlderSessionWait) }, 0, instanceProcedures},
			{"the new session closes first", func(r *returningInstance) { r.CloseSession(newSession) }, 0, 0},
		} {
			t.Run(kind+"/"+c.name, func(t *testing.T) {
				r := newReturningInstance(declared)
				r.registerAll(newSession, idle.Callee{})
				r.advanceClock(liveness.BlockingCalleeTimeout)
				if r.Pending() != 0 || len(r.unsentRegisterRequests) != 0 || r.granted+r.refused != 0 {
					t.Errorf("%d requests are pending, %d are retried and %d are answered, want 0 of each", r.Pending(), len(r.unsentRegisterRequests), r.granted+r.refused)
				}
				c.then(r)
				r.advanceClock(time.Second)
				if r.granted != c.granted || r.refused != c.refused || r.Pending() != 0 || len(r.pendingRegistrations) != 0 {
					t.Errorf("%d granted, %d refused, %d pending, %d pending registrations; want %d, %d, 0, 0", r.granted, r.refused, r.Pending(), len(r.pendingRegistrations), c.granted, c.refused)
				}
			})
		}
	}
}

func TestRegisterWaitsForANamesakeThatIsBeingRemoved(t *testing.T) {
	t.Parallel()
	r := newReturningInstance(nil)
	r.old.closed = true
	r.CloseSession(oldSession)
	r.registerAll(newSession, idle.Callee{})
	r.closeOld(40 * time.Millisecond)
	r.advanceClock(time.Second)
	if r.granted != instanceProcedures {
		t.Errorf("%d registrations were granted and %d refused, want %d granted", r.granted, r.refused, instanceProcedures)
	}
}
