package calls

import (
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// refusingLink is a link to a router that refuses every call after a millisecond. It also is the fake clock of the router under test.
type refusingLink struct {
	idle.Link
	calls  *Router
	member *registry.Member
	why    waiting.Reason
	now    time.Time
	queue  []wire.Frame
	sent   int
	timers map[int64][]func() // pending timers, by due time in Unix milliseconds
}

func newRefusingLink(why waiting.Reason) *refusingLink {
	r := &refusingLink{why: why, timers: map[int64][]func(){}, now: time.Unix(1000, 0), member: registry.NewMember("b.1", "b")}
	self := registry.NewMember("a.1", "a")
	self.Up.Store(true)
	t := registry.New()
	t.Members.Store(r.member.Hash, r.member)
	r.calls = New(self, t, r, func(func(Callee, Caller)) {})
	var l registry.Link = r
	r.member.Link.Store(&l)
	r.member.Up.Store(true)
	for i := range t.Slots {
		t.Slots[i].Owner.Store(r.member)
	}
	return r
}

func (r *refusingLink) Now() time.Time { return r.now }

func (r *refusingLink) AfterFunc(d time.Duration, f func()) {
	at := r.now.Add(d).UnixMilli() + 1
	r.timers[at] = append(r.timers[at], f)
}

func (r *refusingLink) Version() int { return member.CurrentProtocol }

func (r *refusingLink) Send(f *wire.Frame) bool {
	r.queue = append(r.queue, *f.Copy())
	r.sent++
	return true
}

// run advances the clock by a minute, fires the due timers, and refuses each frame that was sent.
func (r *refusingLink) run() {
	for end := r.now.Add(time.Minute); r.now.Before(end); r.now = r.now.Add(time.Millisecond) {
		for _, f := range r.timers[r.now.UnixMilli()] {
			f()
		}
		if len(r.queue) == 0 {
			continue
		}
		f := r.queue[0]
		r.queue = r.queue[1:]
		refusal := f.Refusal(r.why)
		r.calls.Receive(r.member, &refusal)
	}
}

// outcome is a caller that keeps its one answer.
type outcome struct {
	plainCaller
	uri, text string
	lost      bool
}

func (o *outcome) Answer(a *Answer) {
	args, _, _ := a.Payload.Decode()
	o.uri, o.text = a.Error, args[0].(string)
	o.lost = a.Lost
}

// A call fails instead of looping forever if its callees are still listed at the caller's router but gone at their own
// router.
func TestCallAmongGoneCalleesEnds(t *testing.T) {
	t.Parallel()
	r := newRefusingLink(waiting.Gone)
	key := registry.ProcedureKey{Realm: "realm1", URI: "com.x"}
	p := r.calls.table.FindOrAdd(key)
	for stamp := range uint64(2) {
		r.calls.table.UpdateCallees(p, &registry.Entry{Stamp: stamp + 1, Invoke: registry.First, Member: r.member}, nil)
	}
	var got outcome
	r.calls.enqueue(routing{procedure: p.ID, uri: key.URI, realm: key.Realm, caller: &got, skip: registry.Skip{Random: r.calls.Random}})
	r.run()
	if got.uri != wamp.ErrNoAvailableCallee {
		t.Errorf("after %d attempts the answer is %q, want %q", r.sent, got.uri, wamp.ErrNoAvailableCallee)
	}
}

// The error no_such_procedure names the procedure, even if another router found that it has no callee.
func TestUnknownProcedureIsNamed(t *testing.T) {
	t.Parallel()
	r := newRefusingLink(waiting.NoCallee)
	key := registry.ProcedureKey{Realm: "realm1", URI: "com.example.nobody"}
	var got outcome
	r.calls.enqueue(routing{procedure: namehash.RegistrationID(key.Realm, key.Match, key.URI), uri: key.URI, realm: key.Realm, caller: &got})
	r.run()
	if got.uri != wamp.ErrNoSuchProcedure || !strings.Contains(got.text, key.URI) {
		t.Errorf("error = %q: %s; want no_such_procedure with a text that names the procedure", got.uri, got.text)
	}
}

// If the owner forwards a retried call to a router that the caller's router does not know, the call fails only after a
// delay. While a split heals, every immediate retry would fail in the same way.
func TestAttemptsBeyondTheLinksAreDelayed(t *testing.T) {
	for losses := range 3 {
		r, caller := newRefusingLink(0), &outcome{}
		r.calls.open.set(1, openCall{caller: caller, lostAttempts: int32(losses), currentRouter: r.member})
		r.calls.onRouted(r.member, wire.Routed{Number: 1, To: 99})
		if atOnce := caller.uri != ""; atOnce != (losses == 0) {
			t.Errorf("after %d losses: answered at once = %t, want %t", losses, atOnce, losses == 0)
		}
		if r.run(); caller.uri != wamp.ErrCanceled {
			t.Errorf("after %d losses: got %q, want %q", losses, caller.uri, wamp.ErrCanceled)
		}
	}
}

// A call that was lost once fails with wamp.error.canceled, even if another error keeps it from its next callee.
func TestLostCallSaysSo(t *testing.T) {
	t.Parallel()
	for lost, want := range map[int]string{0: wamp.ErrNoAvailableCallee, 1: wamp.ErrCanceled} {
		a := &outcome{}
		r := routing{caller: a, lostAttempts: int32(lost)}
		r.fail(wamp.ErrNoAvailableCallee, "all are full")
		if a.uri != want || !strings.HasSuffix(a.text, "all are full") || a.lost {
			t.Errorf("lost %d times: answer = %+v, want %s with the original text and lost = false", lost, a, want)
		}
	}
}

// Progressive results for a lost router hold no memory. A callee can continue a stream after the router of its caller is gone.
func TestResultsForALostRouterKeepNoMemory(t *testing.T) {
	t.Parallel()
	r := newRefusingLink(0)
	r.calls.Memory = budget.New(0, nil)
	caller := newRemoteCaller(r.calls, registry.NewMember("c.1", "c"), 1, ReceiveProgress)
	for range 2 {
		caller.Answer(&Answer{Progress: true})
		r.run()
	}
	if used := r.calls.Memory.Used(); used != 0 {
		t.Errorf("%d bytes of the budget are still in use, want 0", used)
	}
}

// plainCallee is embedded by callees that support neither progressive calls nor canceling.
type plainCallee struct{ idle.Callee }

func (plainCallee) Continue(*Delivery) error { return nil }

func (plainCallee) Interrupt(*Interruption) bool { return false }

func (plainCallee) Release(wamp.ID, uint64) func() { return nil }

// plainCaller is embedded by callers that never stop waiting for their answer.
type plainCaller struct{ freeCaller }

func (plainCaller) Open() bool { return true }

func (plainCaller) Sent(uint64) {}

// freeCaller is embedded by callers that may call everything, and whose calls take no memory.
type freeCaller struct{ CallerDefaults }

func (freeCaller) Memory() *budget.Budget { return nil }

func TestCallThatIsReturnedAsATurnKeepsItsKey(t *testing.T) {
	t.Parallel()
	r := newRefusingLink(0)
	r.calls.Call("realm1", &Call{URI: "com.x", Caller: &outcome{}, Key: 7})
	turn := wire.DispatchedCall{Request: r.queue[0].DispatchRequest().Request, Turn: registry.Turn{Epoch: 1, Seq: 1, Stamp: 1}}.Frame()
	r.queue = nil
	p := r.calls.table.FindOrAdd(registry.ProcedureKey{Realm: "realm1", URI: "com.x"})
	r.calls.table.UpdateCallees(p, &registry.Entry{Stamp: 2, Invoke: registry.First, Member: r.member}, nil)
	refusal := turn.Refusal(waiting.Unavailable)
	r.calls.Receive(r.member, &refusal)
	r.settle()
	last := r.queue[len(r.queue)-1]
	if last.Kind != wire.KindCall || last.Call().Key != 7 {
		t.Errorf("the call was sent again as %v with the key %d, want a call with the key 7", last.Kind, last.Call().Key)
	}
}

// settle acknowledges path probes until the router sends another kind of frame.
func (r *refusingLink) settle() {
	for len(r.queue) > 0 && r.queue[0].Kind == wire.KindPathProbe {
		recall := r.queue[0].PathProbe()
		recalled := wire.PathProbeAck{Procedure: recall.Procedure, LastCall: recall.LastCall, Through: r.member.Hash, To: recall.To}.Frame()
		r.queue = r.queue[1:]
		r.calls.Receive(r.member, &recalled)
	}
}

func TestWaitOverheadCoversItsStructs(t *testing.T) {
	t.Parallel()
	size := unsafe.Sizeof(routing{}) + unsafe.Sizeof(waitState{})
	if size > waitOverhead {
		t.Errorf("the structs of a waiting call take %d bytes, want at most waitOverhead (%d)", size, waitOverhead)
	}
}

func (r *refusingLink) ReadTime(*backlog.Via) time.Time { return r.Now() }
