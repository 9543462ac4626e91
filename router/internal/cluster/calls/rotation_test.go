package calls

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// pool is a router that has a roundrobin procedure with three callees of its own.
type pool struct {
	t       *testing.T
	x       *Router
	other   *registry.Member
	link    *pipe // the link to the other router
	p       *registry.Procedure
	workers []*poolWorker
	// invoked lists the stamps of the callees that got the calls, in order.
	invoked []uint64
}

// poolWorker is a callee that uses MessagePack.
type poolWorker struct {
	plainCallee
	pool *pool
	// Deliver returns refusal before it accepts the call, and failure after it has accepted the call. It runs during
	// once, between these two points.
	refusal, failure error
	during           func()
}

func (*poolWorker) Conversion(wamp.Format) (wamp.Format, int) { return wamp.MessagePack, 1 << 20 }

func (w *poolWorker) Deliver(d *Delivery) error {
	if w.refusal != nil {
		return w.refusal
	}
	if payload, ok := d.Converted(wamp.MessagePack); !ok || string(payload.Args) != "\x91\x01" {
		w.pool.t.Errorf("the callee has to convert the payload under the lock: %v", payload)
	}
	kept := *d
	kept.Accept()
	if w.pool.unlocked() {
		w.pool.t.Error("the rotation is unlocked before the callee has accepted the call")
	}
	d.Accept()
	if !w.pool.unlocked() {
		w.pool.t.Fatal("the rotation is locked while the call is written")
	}
	if w.failure == nil {
		w.pool.invoked = append(w.pool.invoked, d.Stamp)
	}
	if during := w.during; during != nil {
		w.during = nil
		during()
	}
	return w.failure
}

func (l *pool) unlocked() bool {
	if !l.p.RotationMu.TryLock() {
		return false
	}
	l.p.RotationMu.Unlock()
	return true
}

func newPool(t *testing.T, localRotation bool) *pool {
	x, other, link := linkedRouter("a", "b")
	key := registry.ProcedureKey{Realm: "realm1", URI: "pool.work"}
	x.table.SetDeclared(map[registry.ProcedureKey]*registry.Declaration{key: {Invoke: registry.RoundRobin, LocalRotation: localRotation}})
	l := &pool{t: t, x: x, other: other, link: link, p: x.table.FindOrAdd(key)}
	l.p.Slot.Owner.Store(x.self)
	l.p.Slot.Promised.Store(1)
	l.p.Slot.Active.Store(1)
	x.table.LastStep.Store(registry.MonotonicNanos(x.clock.Now()))
	for stamp := range uint64(3) {
		w := &poolWorker{pool: l}
		l.workers = append(l.workers, w)
		x.table.UpdateCallees(l.p, &registry.Entry{Stamp: stamp + 1, Session: wamp.ID(stamp + 1), Invoke: registry.RoundRobin, Member: x.self, Handle: w}, nil)
	}
	return l
}

var listOfOne = wamp.Payload{Format: wamp.JSON, Args: []byte("[1]")}

// attempt makes one attempt to send a call, which does not wait if it is refused.
func (l *pool) attempt() {
	var r routing
	r.fromCall(l.x, l.p.Key.Realm, &Call{URI: l.p.Key.URI, Caller: &countingCaller{}, Payload: listOfOne})
	l.x.trySend(&r)
	if r.converted != nil || !l.unlocked() {
		l.t.Fatal("the attempt has kept its conversion or the lock")
	}
}

func TestRotationGoesOnWhileACallIsWritten(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name string
		// first sets up the case. It runs after one call has gone to the first callee, and before three more calls.
		first func(l *pool)
		want  []uint64
	}{
		{"another call arrives during a write", func(l *pool) { l.workers[1].during = l.attempt }, []uint64{1, 2, 3, 1, 2}},
		{"a callee is full", func(l *pool) { l.workers[1].refusal = ErrLimit }, []uint64{1, 3, 1, 3}},
		{"a write fails", func(l *pool) { l.workers[1].failure = ErrGone }, []uint64{1, 3, 1, 3}},
		{"a write fails after another call has come", func(l *pool) {
			l.workers[1].failure = ErrGone
			l.workers[1].during = l.attempt
		}, []uint64{1, 3, 1, 3, 1}},
		{"all callees refuse a call", func(l *pool) {
			l.workers[0].refusal = ErrBusy
			l.workers[1].refusal = ErrLimit
			l.workers[2].failure = ErrGone
			l.attempt()
			for _, w := range l.workers {
				*w = poolWorker{pool: l}
			}
		}, []uint64{1, 2, 3, 1}},
	} {
		for _, localRotation := range []bool{false, true} {
			l := newPool(t, localRotation)
			l.attempt()
			test.first(l)
			for range 3 {
				l.attempt()
			}
			if !slices.Equal(l.invoked, test.want) {
				t.Errorf("%s, local rotation %t: the callees %v got the calls, want %v", test.name, localRotation, l.invoked, test.want)
			}
		}
	}
}

// A call that all callees refuse leaves the rotation where it was. The test removes the first callee after its turn,
// and the other two refuse the next call. The last callee tried thus differs from the position to be restored.
func TestRefusedTurnIsTakenBack(t *testing.T) {
	t.Parallel()
	canary := &registry.Traffic{Rules: []registry.TrafficRule{{Instances: "canary-*", Percent: 100}}}
	for name, declared := range map[string]registry.Declaration{
		"shared": {}, "local": {LocalRotation: true}, "canary": {Traffic: canary}, "local canary": {LocalRotation: true, Traffic: canary},
	} {
		l := newPool(t, declared.LocalRotation)
		declared.Invoke = registry.RoundRobin
		details := wamp.MustDict(wamp.CBOR, map[string]any{"instance": "canary-1"})
		for _, e := range l.p.Callees().Entries {
			l.x.table.Sessions.Set(e.Session, &registry.Session{Details: string(details.Raw)})
		}
		l.x.table.SetDeclared(map[registry.ProcedureKey]*registry.Declaration{l.p.Key: &declared})
		l.x.table.UpdateCallees(l.p, nil, nil)
		l.attempt()

		first := l.p.Callees().Entries[0]
		l.x.table.UpdateCallees(l.p, nil, func(e *registry.Entry) bool { return e.Stamp == first.Stamp })
		l.workers[1].refusal = ErrLimit
		l.workers[2].refusal = ErrLimit
		l.attempt()
		l.x.table.UpdateCallees(l.p, &first, nil)
		l.workers[1].refusal = nil
		l.workers[2].refusal = nil
		l.attempt()
		l.attempt()
		if want := []uint64{1, 2, 3}; !slices.Equal(l.invoked, want) {
			t.Errorf("%s: the callees %v got the calls, want %v", name, l.invoked, want)
		}
	}
}

// A round-robin call is sent before the rotation is unlocked. An owner that hands its slot over takes that lock before
// it sends its fence frame, and the fence must follow all calls that it has dispatched.
func TestTurnIsOnItsLinkBeforeTheRotationIsUnlocked(t *testing.T) {
	t.Parallel()
	l := newPool(t, false)
	l.x.table.UpdateCallees(l.p, &registry.Entry{Stamp: 9, Invoke: registry.RoundRobin, Member: l.other}, func(*registry.Entry) bool { return true })
	var unlocked []bool
	l.link.onSend = func() { unlocked = append(unlocked, l.unlocked()) }
	l.attempt()
	if !slices.Equal(unlocked, []bool{false}) {
		t.Errorf("rotation unlocked during each send = %v, want [false]", unlocked)
	}
}

// The callee's router records a turn before it writes the invocation, because a new owner continues the rotation from
// the last turn that any router has delivered.
func TestTurnOfAnotherOwnerIsRecordedBeforeItIsWritten(t *testing.T) {
	t.Parallel()
	l := newPool(t, false)
	deliver := func(turn registry.Turn) {
		frame := wire.DispatchedCall{Turn: turn,
			Procedure: wire.Procedure{ID: l.p.ID, Name: l.p.Key}}
		l.x.deliverDispatchedCall(&frame, &routing{payload: listOfOne}, l.other, &countingCaller{})
	}
	first := registry.Turn{Epoch: 1, Seq: 1, Stamp: 1}
	var seen registry.Turn
	l.workers[0].during = func() { seen = l.p.Rotation.Delivered }
	deliver(first)
	l.workers[1].refusal = ErrGone
	deliver(registry.Turn{Epoch: 1, Seq: 2, Stamp: 2})
	l.workers[2].failure = ErrGone
	deliver(registry.Turn{Epoch: 1, Seq: 3, Stamp: 3})
	if seen != first || l.p.Rotation.Delivered != first {
		t.Errorf("the last turn is %v during its write and %v after two that failed, want %v", seen, l.p.Rotation.Delivered, first)
	}
}
