package dealer

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const uri = "com.example.add"

var id = namehash.RegistrationID("realm1", wamp.Exact, uri)

// realm is a fake cluster whose behavior the test sets through its function fields.
type realm struct {
	register func(cluster.Registration, func(wamp.ID, error))
	timeout  time.Duration
	call     func(*calls.Call) calls.Waiter
	more     func(uint64, *calls.Call) calls.Waiter
	cancel   func(uint64, *calls.Interruption)
	reroute  func(*calls.Delivery)
	back     func(*calls.Delivery)
	again    func(*calls.Call)
	callees  func() []wamp.ID
	declared *registry.Policy
}

func (r *realm) Register(reg cluster.Registration, done func(wamp.ID, error)) { r.register(reg, done) }
func (r *realm) Unregister(_, _ wamp.ID, done func(error))                    { done(nil) }
func (r *realm) Serving(string) wamp.ID                                       { return 0 }
func (r *realm) Timeout(string) time.Duration                                 { return r.timeout }
func (r *realm) Call(c *calls.Call) calls.Waiter                              { return r.call(c) }
func (r *realm) Continue(n uint64, c *calls.Call) calls.Waiter                { return r.more(n, c) }
func (r *realm) Cancel(n uint64, i *calls.Interruption)                       { r.cancel(n, i) }
func (r *realm) Reroute(d *calls.Delivery)                                    { r.reroute(d) }
func (r *realm) Retry(c *calls.Call, _ ...uint64)                             { r.again(c) }

func (r *realm) Return(parked []*calls.Delivery, _ waiting.Reason) {
	for _, d := range parked {
		r.back(d)
	}
}

func (r *realm) Registration(wamp.ID) (info registry.ProcedureInfo, ok bool) {
	for _, session := range r.callees() {
		info.Callees = append(info.Callees, registry.CalleeInfo{Session: session})
	}
	return info, len(info.Callees) > 0
}

func (r *realm) Declared(wamp.Match, string) (registry.Policy, bool) {
	if r.declared == nil {
		return 0, false
	}
	return *r.declared, true
}

// joined is the dealer's side of a session that was admitted.
type joined struct {
	*Client
	conn *wamptest.Conn
}

// idleHandler is a session.Handler that does nothing, because the test calls the Client itself.
type idleHandler struct{ wamptest.Handler }

func (idleHandler) Handle(*wamp.Message) {}
func (idleHandler) Forget()              {}
func (idleHandler) Leave()               {}

// fakeRouter is a session.Router that admits one session with all permissions.
type fakeRouter struct {
	dealer *Dealer
	conn   *wamptest.Conn
	access atomic.Pointer[auth.Realm]
	peer   *joined
}

func (l *fakeRouter) Join(s *session.Session, _ session.Hello) (session.Handler, *session.Refusal) {
	l.access.Store(auth.Compile(&v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{
		Anonymous: &v1alpha1.AnonymousAccess{Role: "all"},
		Roles: []v1alpha1.Role{{Name: "all", Permissions: []v1alpha1.Permission{{
			Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{v1alpha1.ActionCall, v1alpha1.ActionRegister},
		}}}},
	}}))
	s.ID, s.Realm, s.Access = wamp.RandomID(), "realm1", &l.access
	s.Identity, _ = l.access.Load().Admit(s.JoinContext(), &auth.Attempt{Guest: "someone"})
	l.peer = &joined{l.dealer.Join(s), l.conn}
	return idleHandler{}, nil
}

// join returns the dealer's side of an open session. The test acts as its reading goroutine.
func join(t testing.TB, r Realm) *joined {
	t.Helper()
	conn := wamptest.NewConn(wamp.MessagePack)
	return joinOver(t, r, conn, conn, wamptest.Roles())
}

func joinOver(t testing.TB, r Realm, over session.Conn, conn *wamptest.Conn, roles map[string]any) *joined {
	t.Helper()
	return joinDealer(t, New("realm1", r, nil, Limits{}), over, conn, roles)
}

func joinDealer(t testing.TB, d *Dealer, over session.Conn, conn *wamptest.Conn, roles map[string]any) *joined {
	t.Helper()
	return joinWithDetails(t, d, over, conn, map[string]any{"roles": roles})
}

func joinWithDetails(t testing.TB, d *Dealer, over session.Conn, conn *wamptest.Conn, details map[string]any) *joined {
	t.Helper()
	l := &fakeRouter{dealer: d, conn: conn}
	s := session.New(t.Context(), session.Config{}, over)
	conn.FeedMessage(wamptest.HelloWith("realm1", wamp.MessagePack, details))
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		s.Run(l)
	}()
	t.Cleanup(func() {
		conn.Hangup()
		<-ended
	})
	for !s.Open() {
		time.Sleep(time.Millisecond)
	}
	conn.Sent() // discard the WELCOME
	return l.peer
}

// answers is a caller that records its answers.
type answers struct {
	calls.CallerDefaults
	got []calls.Answer
}

func (a *answers) Open() bool  { return true }
func (a *answers) Sent(uint64) {}

func (a *answers) Memory() *budget.Budget { return nil }

func (a *answers) Answer(answer *calls.Answer) { a.got = append(a.got, *answer) }

func delivery(caller calls.Caller) *calls.Delivery {
	return &calls.Delivery{Registration: id, Caller: caller, Payload: wamp.MustPayload(wamp.JSON, []any{1}, nil)}
}

func types(messages []*wamptest.Message) string {
	var names []string
	for _, m := range messages {
		names = append(names, m.Type.String())
	}
	return strings.Join(names, " ")
}

var registerMessage = &wamp.Message{Type: wamp.Register, Request: 1, URI: uri}

// No INVOCATION is sent before REGISTERED, although the cluster may route a call earlier. A client would treat an INVOCATION of an
// unknown registration as a protocol violation.
func TestInvocationWaitsForRegistered(t *testing.T) {
	var done func(wamp.ID, error)
	p := join(t, &realm{register: func(_ cluster.Registration, f func(wamp.ID, error)) { done = f }})
	var caller answers
	if err := p.Deliver(delivery(&caller)); !errors.Is(err, calls.ErrGone) {
		t.Errorf("Deliver() before REGISTER = %v, want ErrGone", err)
	}
	p.Register(registerMessage)
	if err := p.Deliver(delivery(&caller)); err != nil {
		t.Fatal(err)
	}
	if sent := p.conn.Sent(); len(sent) > 0 {
		t.Errorf("sent %s before the cluster confirmed, want nothing", types(sent))
	}
	done(id, nil)
	sent := p.conn.Sent()
	if types(sent) != "REGISTERED INVOCATION" || sent[1].Request != 1 || sent[1].ID != id {
		t.Fatalf("sent %s, want REGISTERED and then INVOCATION 1 of that registration", types(sent))
	}
	p.Yield(&wamp.Message{Type: wamp.Yield, Request: 1})
	p.Unregister(&wamp.Message{Type: wamp.Unregister, Request: 2, ID: id})
	if err := p.Deliver(delivery(&caller)); !errors.Is(err, calls.ErrGone) {
		t.Errorf("Deliver() after UNREGISTERED = %v, want ErrGone", err)
	}
	if sent := p.conn.Sent(); types(sent) != "UNREGISTERED" {
		t.Errorf("sent %s, want UNREGISTERED", types(sent))
	}
	if len(caller.got) != 1 || caller.got[0].Error != "" {
		t.Errorf("the caller got %+v, want one result", caller.got)
	}
}

// A callee may send REGISTER without awaiting the answer to its UNREGISTER. It gets no INVOCATION between the two answers.
func TestNoInvocationBetweenUnregisteredAndRegistered(t *testing.T) {
	var done func(wamp.ID, error)
	p := join(t, &realm{register: func(_ cluster.Registration, f func(wamp.ID, error)) { done = f }})
	p.Register(registerMessage)
	done(id, nil)
	p.conn.Sent()

	p.Register(&wamp.Message{Type: wamp.Register, Request: 3, URI: uri})
	p.session.BeginChange()
	p.answerUnregister(id, 2, nil) // the cluster answers the earlier UNREGISTER only now
	var caller answers
	if err := p.Deliver(delivery(&caller)); err != nil {
		t.Fatal(err)
	}
	done(id, nil)
	if sent := types(p.conn.Sent()); sent != "UNREGISTERED REGISTERED INVOCATION" {
		t.Errorf("sent %s, want UNREGISTERED REGISTERED INVOCATION", sent)
	}
}

// Calls that wait for a registration are handed back if the cluster refuses it, so that they can go to another callee.
func TestHeldInvocationOfARefusedRegistrationIsHandedBack(t *testing.T) {
	var done func(wamp.ID, error)
	back := 0
	p := join(t, &realm{
		register: func(_ cluster.Registration, f func(wamp.ID, error)) { done = f },
		back: func(d *calls.Delivery) {
			if args, _, _ := d.Payload.Decode(); len(args) == 1 && args[0] == int64(1) {
				back++
			}
		},
	})
	p.Register(registerMessage)
	var caller answers
	for i := range maxQueued {
		if err := p.Deliver(delivery(&caller)); err != nil {
			t.Fatalf("delivery %d: %v", i, err)
		}
	}
	if err := p.Deliver(delivery(&caller)); !errors.Is(err, calls.ErrBusy) {
		t.Errorf("Deliver() to a full queue = %v, want ErrBusy", err)
	}
	done(0, &registry.Error{URI: wamp.ErrUnavailable, Message: "not now"})
	if sent := p.conn.Sent(); types(sent) != "ERROR" || sent[0].URI != wamp.ErrUnavailable {
		t.Errorf("sent %s, want the error unavailable", types(sent))
	}
	if back != maxQueued || len(caller.got) != 0 {
		t.Errorf("%d calls were handed back and %d answered, want %d and 0", back, len(caller.got), maxQueued)
	}
}

func TestLeaveAnswersWhatIsOpenOnce(t *testing.T) {
	p := join(t, &realm{register: func(_ cluster.Registration, f func(wamp.ID, error)) { f(id, nil) }})
	p.Register(registerMessage)
	var caller answers
	for range 3 {
		if err := p.Deliver(delivery(&caller)); err != nil {
			t.Fatal(err)
		}
	}
	p.Yield(&wamp.Message{Type: wamp.Yield, Request: 2})
	p.Yield(&wamp.Message{Type: wamp.Yield, Request: 2})
	p.Yield(&wamp.Message{Type: wamp.Yield, Request: 99})
	if _, open := p.OpenCalls(); open != 2 {
		t.Errorf("%d invocations are open, want 2", open)
	}
	p.Leave()
	p.Yield(&wamp.Message{Type: wamp.Yield, Request: 1})
	if len(caller.got) != 3 || caller.got[0].Error != "" || caller.got[1].Error != wamp.ErrCanceled || caller.got[2].Error != wamp.ErrCanceled {
		t.Errorf("the caller got %+v, want one result and two canceled errors", caller.got)
	}
	if err := p.Deliver(delivery(&caller)); !errors.Is(err, calls.ErrGone) {
		t.Errorf("Deliver() after Leave = %v, want ErrGone", err)
	}
}

func TestFullCalleeIsBusy(t *testing.T) {
	p := join(t, &realm{register: func(_ cluster.Registration, f func(wamp.ID, error)) { f(id, nil) }})
	p.Register(registerMessage)
	p.conn.SetFull(true)
	var caller answers
	if err := p.Deliver(delivery(&caller)); !errors.Is(err, calls.ErrBusy) {
		t.Errorf("Deliver() to a full connection = %v, want ErrBusy", err)
	}
	p.conn.SetFull(false)
	if err := p.WaitRoom(t.Context()); err != nil {
		t.Error(err)
	}
	if err := p.Deliver(delivery(&caller)); err != nil {
		t.Errorf("Deliver() to a connection with room = %v, want nil", err)
	}
	p.Quiesce()
	if err := p.Deliver(delivery(&caller)); !errors.Is(err, calls.ErrGone) {
		t.Errorf("Deliver() after Quiesce = %v, want ErrGone", err)
	}
}

func TestRegisterOfAQuiescingSessionStaysOpen(t *testing.T) {
	p := join(t, &realm{register: func(cluster.Registration, func(wamp.ID, error)) { t.Error("the cluster got the REGISTER") }})
	p.conn.Sent()
	p.Quiesce()
	p.Register(registerMessage)
	if got := types(p.conn.Sent()); got != "" {
		t.Errorf("the client was sent %q, want nothing", got)
	}
}

// waiter is a calls.Waiter whose wait for room the test controls.
type waiter chan struct{}

func (w waiter) WaitRoom(ctx context.Context) error {
	select {
	case <-w:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func TestCallWaitsForRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		room, tries := make(waiter), 0
		p := join(t, &realm{call: func(c *calls.Call) calls.Waiter {
			if tries++; tries < 3 {
				return room
			}
			c.Caller.Answer(&calls.Answer{})
			c.Caller.Answer(&calls.Answer{}) // a second answer must not reach the client
			return nil
		}})
		go func() {
			time.Sleep(time.Second)
			room <- struct{}{}
			room <- struct{}{}
		}()
		p.Call(&wamp.Message{Type: wamp.Call, Request: 1, URI: uri})
		if sent := p.conn.Sent(); tries != 3 || types(sent) != "RESULT" {
			t.Errorf("after %d tries the caller got %s, want 3 tries and RESULT", tries, types(sent))
		}
		results, failures := p.Answered()
		if calls, _ := p.OpenCalls(); calls != 0 || results != 1 || failures != 0 {
			t.Errorf("%d open calls, %d results, %d failures, want 0, 1 and 0", calls, results, failures)
		}
	})
}

// A call whose callee stays full fails after maxBlockTime.
func TestCallThatFindsNoRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := join(t, &realm{call: func(*calls.Call) calls.Waiter { return make(waiter) }})
		began := time.Now()
		p.Call(&wamp.Message{Type: wamp.Call, Request: 1, URI: uri})
		sent := p.conn.Sent()
		if types(sent) != "ERROR" || sent[0].URI != wamp.ErrUnavailable || time.Since(began) != maxBlockTime {
			t.Errorf("after %v the caller got %s, want the error unavailable after maxBlockTime", time.Since(began), types(sent))
		}
	})
}

// A caller that does not read its results has its next calls delayed, for a limited time.
func TestCallerThatTakesNothingIsSlowedDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := join(t, &realm{call: func(c *calls.Call) calls.Waiter {
			c.Caller.Answer(&calls.Answer{})
			return nil
		}})
		p.conn.SetFull(true)
		began := time.Now()
		for i := range 5 {
			p.Call(&wamp.Message{Type: wamp.Call, Request: wamp.ID(i + 1), URI: uri})
		}
		if took := time.Since(began); took != slowCallerWait {
			t.Errorf("five calls took %v, want one wait of %v", took, slowCallerWait)
		}
	})
}

func (r *realm) Ended(*backlog.Via, wamp.ID, wamp.ID) {}

func (r *realm) CallFailed(*calls.CalleeHealth, uint32, wamp.ID, wamp.ID) {}
