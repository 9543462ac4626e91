package core

import (
	"fmt"
	"slices"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// loneRounds is the number of rounds that a single REGISTER takes: the request, the grant, the change and the acknowledgment.
const loneRounds = 4

// fleet simulates devices that submit requests at the first router of a roundNet.
type fleet struct {
	*roundNet
	home  *roundRouter
	names int
}

func newFleet(t *testing.T) *fleet {
	net := newRoundNet(t)
	return &fleet{roundNet: net, home: net.routers[0]}
}

// trackedRequest tracks a request. rounds is the number of rounds until its answer, or -1 while it has none.
type trackedRequest struct {
	key    registry.RecordKey
	rounds int
}

// nameOwnedBy returns a new procedure that a router owns.
func (f *fleet) nameOwnedBy(owner int) registry.ProcedureKey {
	for {
		f.names++
		name := registry.ProcedureKey{Realm: "r", URI: fmt.Sprint("device.p", f.names)}
		if f.home.Table.Slots[registry.SlotOf(name.Hash())].Owner.Load().ID == f.routers[owner].Self.ID {
			return name
		}
	}
}

func (f *fleet) register(session wamp.ID, owner int) *trackedRequest {
	return f.registerName(session, f.nameOwnedBy(owner))
}

// registerName submits a REGISTER, and checks that all routers know the registration when it is confirmed (guarantee
// P1).
func (f *fleet) registerName(session wamp.ID, name registry.ProcedureKey) *trackedRequest {
	r := &trackedRequest{key: registry.RecordKey{Realm: name.Realm, URI: name.URI, Session: session}, rounds: -1}
	submitted := f.rounds
	done := func(_ wamp.ID, err error) {
		r.rounds = f.rounds - submitted
		if known := f.knownAt(r); err != nil || known != len(f.routers) {
			f.t.Errorf("%s was answered with the error %v while %d routers knew it, want no error and all routers", name.URI, err, known)
		}
	}
	f.home.Submit(f.t.Context(), nil, "r", session, func(m *control.Machine) { m.Register(r.key, registry.First, 0, idle.Callee{}, done) })
	return r
}

func (f *fleet) knownAt(r *trackedRequest) (routers int) {
	for _, router := range f.routers {
		if _, known := router.Table.Find(r.key.Procedure()); known {
			routers++
		}
	}
	return routers
}

// subscribe submits a SUBSCRIBE to a new topic, and checks that all routers know the topic when it is confirmed
// (guarantee P7).
func (f *fleet) subscribe(session wamp.ID) *trackedRequest {
	f.names++
	r := &trackedRequest{key: registry.RecordKey{Kind: registry.SubscriptionRecord, Realm: "r", URI: fmt.Sprint("t", f.names), Session: session}, rounds: -1}
	submitted := f.rounds
	f.home.Submit(f.t.Context(), nil, "r", session, func(m *control.Machine) {
		m.InsertOwn(registry.Record{Key: r.key, Stamp: 1}, nil)
		m.Confirm(func() {
			r.rounds = f.rounds - submitted
			for _, router := range f.routers {
				if _, known := router.Table.Topics.Find(r.key.Procedure()); !known {
					f.t.Errorf("%s was confirmed before %s knew it", r.key.URI, router.Self.ID)
				}
			}
		})
	})
	return r
}

// device submits nine REGISTERs, three for each owner, and a SUBSCRIBE.
func (f *fleet) device(session wamp.ID) (requests []*trackedRequest) {
	for i := range 9 {
		requests = append(requests, f.register(session, i%3))
	}
	return append(requests, f.subscribe(session))
}

// stallBatch stalls one owner and submits a batch of requests. The batch stays open, with some of its records not yet
// sent to the other routers.
func (f *fleet) stallBatch() []*trackedRequest {
	f.routers[2].stalled = true
	requests := f.device(100)
	f.run(loneRounds)
	if own := &f.home.Machine.Own; !f.home.batching || own.Flushed == own.Version {
		f.t.Fatal("setup failed: want an open batch with unsent records")
	}
	return requests
}

func (f *fleet) join(session wamp.ID) {
	detail, _ := cbor.Marshal(&control.SessionDetail{AuthID: "device"})
	key := registry.RecordKey{Kind: registry.SessionRecord, Realm: "r", Session: session}
	f.stepFor(session, func(m *control.Machine) { m.InsertSession(registry.Record{Key: key, Detail: cbor.ByteString(detail)}) })
}

func (f *fleet) stepFor(session wamp.ID, input func(*control.Machine)) {
	f.home.StepInOrder("r", session, func(m *control.Machine) {
		input(m)
		m.EndStep()
	})
}

func (f *fleet) listedElsewhere(session wamp.ID) bool {
	_, listed := f.routers[1].Table.Sessions.Get(session)
	return listed
}

func (f *fleet) wantRounds(want int, requests ...*trackedRequest) {
	f.t.Helper()
	for _, r := range requests {
		if r.rounds != want {
			f.t.Errorf("%s was answered after %d rounds, want %d", r.key.URI, r.rounds, want)
		}
	}
}

func TestRequestsOfABatchShareOneChange(t *testing.T) {
	f := newFleet(t)
	requests := f.device(1)
	f.run(loneRounds)
	f.wantRounds(loneRounds, requests...)
	if changes := f.takeChanges(); changes != 1 {
		t.Errorf("a device caused %d changes, want 1", changes)
	}
}

func TestRequestsGatherBehindABatch(t *testing.T) {
	f := newFleet(t)
	var requests []*trackedRequest
	for session := range wamp.ID(loneRounds) {
		requests = append(requests, f.device(session+1)...)
		f.run(1)
	}
	f.run(loneRounds)
	if slices.ContainsFunc(requests, func(r *trackedRequest) bool { return r.rounds < 0 }) {
		t.Error("a request has no answer")
	}
	if changes := f.takeChanges(); changes != 2 {
		t.Errorf("four devices caused %d changes, want 2", changes)
	}
}

func TestFewRequestsAtATimeDoNotWaitForEachOther(t *testing.T) {
	for atOnce := 1; atOnce < minBatch; atOnce++ {
		f := newFleet(t)
		f.device(100) // A batch that has completed must not delay later requests.
		f.run(loneRounds)
		var remote, local []*trackedRequest
		for round := range 8 {
			for range atOnce - 1 {
				remote = append(remote, f.register(1, 1+round%2))
			}
			local = append(local, f.register(2, 0))
			f.run(1)
		}
		f.run(loneRounds)
		f.wantRounds(loneRounds, remote...)
		f.wantRounds(2, local...)
	}
}

func TestBatchThatIsNotAnsweredEndsWithItsTime(t *testing.T) {
	f := newFleet(t)
	first := f.stallBatch()[0]
	waiting := f.register(1, 0)
	f.run(1)
	if f.knownAt(waiting) != 0 {
		t.Fatal("a request overtook the open batch, want it to wait")
	}
	f.tick()
	f.run(1)
	later := f.register(2, 0)
	f.run(1)
	for _, r := range []*trackedRequest{first, waiting, later} {
		if known := f.knownAt(r); known != 2 {
			t.Errorf("%d routers know %s, want both that read their messages", known, r.key.URI)
		}
	}
}

func TestRequestsThatFillAStepPassABatch(t *testing.T) {
	f := newFleet(t)
	f.stallBatch()
	var last *trackedRequest
	for range maxRequestsPerStep {
		last = f.register(1, 0)
	}
	f.run(1)
	if f.knownAt(last) != 2 {
		t.Error("enough requests to fill a step still wait for the open batch, want them admitted")
	}
}

func TestStepOfASessionRunsBehindItsRequestsThatWaitForABatch(t *testing.T) {
	for name, step := range map[string]func(*Core, func(*control.Machine)){
		"StepInOrder": func(c *Core, do func(*control.Machine)) { c.StepInOrder("r", 1, do) },
		"QueueLease": func(c *Core, do func(*control.Machine)) {
			c.QueueLease(1, do)
			c.ProcessLeasesSoon()
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFleet(t)
			f.stallBatch()
			var order []string
			f.home.Submit(t.Context(), nil, "r", 1, func(*control.Machine) { order = append(order, "request") })
			step(f.home.Core, func(*control.Machine) { order = append(order, "step") })
			f.home.admitDue()
			if !slices.Equal(order, []string{"request", "step"}) {
				t.Errorf("order = %v, want [request step]", order)
			}
		})
	}
}

func TestOtherChangesDoNotWaitForABatch(t *testing.T) {
	for name, change := range map[string]func(*control.Machine, registry.RecordKey){
		"a callee is unreachable": func(m *control.Machine, k registry.RecordKey) { m.Failover.SetUnreachable(k.Session, true) },
		"a callee unregisters":    func(m *control.Machine, k registry.RecordKey) { m.Unregister(k, func() {}) },
		"a session ends":          func(m *control.Machine, k registry.RecordKey) { m.CloseSession(k.Session) },
		"a session sets a testament": func(m *control.Machine, k registry.RecordKey) {
			k.Kind = registry.TestamentRecord
			m.InsertOwn(registry.Record{Key: k}, nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFleet(t)
			earlier := f.register(1, 0)
			f.run(loneRounds)
			f.stallBatch()
			f.stepFor(1, func(m *control.Machine) { change(m, earlier.key) })
			f.run(1)
			if have, want := f.routers[1].Machine.Peer(f.home.Self.ID).Version, f.home.Machine.Own.Version; have != want {
				t.Errorf("another router has version %d of the list, want %d", have, want)
			}
		})
	}
}

func TestCalleeWithAnElectionIsNotHeldBack(t *testing.T) {
	f := newFleet(t)
	name := f.nameOwnedBy(0)
	declared := map[registry.ProcedureKey]registry.Declaration{name: {Invoke: registry.First, Failover: &registry.Failover{}}}
	for _, r := range f.routers {
		r.Step(func(m *control.Machine) { m.SetDeclared(declared) })
	}
	f.home = f.routers[1]
	f.registerName(1, name)
	f.run(3 * loneRounds)

	f.home = f.routers[0]
	f.registerName(2, name)
	f.device(3)
	f.home.admitDue()
	if own := &f.home.Machine.Own; own.Flushed != own.Version || !f.home.batching {
		t.Errorf("version %d of %d was sent; a batch is open: %v; want all versions sent and an open batch", own.Flushed, own.Version, f.home.batching)
	}
}

func TestRecordWithAMetaEventIsNotHeldBack(t *testing.T) {
	f := newFleet(t)
	f.home.wanted = []control.MetaKind{control.SubscriptionSubscribed}
	subscription := f.device(1)[9]
	f.run(1)
	if _, known := f.routers[1].Table.Topics.Find(subscription.key.Procedure()); !known || len(f.home.events) != 1 {
		t.Errorf("%d local meta events, subscription known at another router = %v; want 1 and true", len(f.home.events), known)
	}
}

func TestSessionIsAnnouncedAtOnceOutsideOfABurst(t *testing.T) {
	f := newFleet(t)
	f.device(100)
	f.run(loneRounds)
	for range 5 {
		f.tick()
	}
	f.join(1)
	f.run(1)
	if !f.listedElsewhere(1) {
		t.Error("another router does not know the session")
	}
}

// heldSession returns a fleet whose session 1 is known only at its router.
func heldSession(t *testing.T) *fleet {
	f := newFleet(t)
	f.device(100)
	f.run(loneRounds)
	f.join(1)
	f.run(loneRounds)
	if f.listedElsewhere(1) {
		t.Fatal("the record of a session that joined in a burst was sent at once, want it held back")
	}
	return f
}

func TestHeldSessionIsSentWhenItIsNeeded(t *testing.T) {
	for name, need := range map[string]func(*fleet){
		"the routers tick":                         (*fleet).tick,
		"the session registers with another owner": func(f *fleet) { f.register(1, 1) },
		"the session requests a confirmation":      func(f *fleet) { f.stepFor(1, func(m *control.Machine) { m.Confirm(func() {}) }) },
		"another router gets a subscriber of on_join": func(f *fleet) {
			f.routers[1].Step(func(m *control.Machine) {
				key := registry.RecordKey{Kind: registry.SubscriptionRecord, Realm: "r", URI: "wamp.session.on_join", Session: 2}
				m.InsertOwn(registry.Record{Key: key, Stamp: 1}, nil)
				m.EndStep()
			})
			f.run(1)
		},
		"another router handles a meta call": func(f *fleet) {
			f.routers[1].Step(func(m *control.Machine) {
				m.Refresh(func() {})
				m.EndStep()
			})
			f.run(1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := heldSession(t)
			need(f)
			f.run(1)
			if !f.listedElsewhere(1) {
				t.Error("another router does not know the session")
			}
		})
	}
}

func TestHeldSessionThatEndsHasItsMetaEventsElsewhere(t *testing.T) {
	f := heldSession(t)
	other := f.routers[1]
	other.wanted = []control.MetaKind{control.SessionJoined, control.SessionLeft}
	f.stepFor(1, func(m *control.Machine) { m.CloseSession(1) })
	f.run(1)
	if !slices.Equal(other.events, other.wanted) {
		t.Errorf("another router has the events %v, want %v", other.events, other.wanted)
	}
}
