package dealer

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// lossyCaller is a caller in a fake cluster that loses calls on the test's command.
type lossyCaller struct {
	*joined
	realm *realm
	sent  []calls.Call // the calls that were sent again
	first calls.Caller
}

func newLossyCaller(t *testing.T, flags registry.RegistrationFlags) *lossyCaller {
	l := &lossyCaller{realm: &realm{}}
	l.realm.call = func(c *calls.Call) calls.Waiter {
		c.Settings = callsettings.None
		c.Describe(c, flags)
		l.first = c.Caller
		return nil
	}
	l.realm.again = func(c *calls.Call) { l.sent = append(l.sent, *c) }
	l.realm.cancel = func(uint64, *calls.Interruption) {}
	l.joined = join(t, l.realm)
	return l
}

func (l *lossyCaller) call(options map[string]any) {
	m := &wamp.Message{Type: wamp.Call, Request: 1, URI: uri, Payload: wamp.MustPayload(wamp.MessagePack, []any{"x"}, nil)}
	m.Dict = wamp.MustDict(wamp.MessagePack, options)
	l.Call(m)
	clear(m.Payload.Args) // simulate a connection that reuses its read buffer
}

func (l *lossyCaller) lose() {
	lost := failure(wamp.ErrCanceled, "lost")
	lost.Lost = true
	l.first.Answer(lost)
	synctest.Wait()
}

// An idempotent call that is lost with its callee is sent again unchanged, and answered once. Other lost calls fail.
func TestLostCallIsSentAgain(t *testing.T) {
	for name, test := range map[string]struct {
		flags   registry.RegistrationFlags
		options map[string]any
		then    func(*lossyCaller)
		again   int
		told    string
	}{
		"idempotent": {registry.Idempotent, nil, func(l *lossyCaller) {
			l.lose()
			l.lose()
			l.first.Answer(&calls.Answer{})
			l.first.Answer(&calls.Answer{})
			l.lose()
		}, 2, "RESULT"},
		"not idempotent":                     {registry.DiscloseCaller, nil, func(l *lossyCaller) { l.lose() }, 0, "ERROR"},
		"progressive":                        {registry.Idempotent, map[string]any{"progress": true}, func(l *lossyCaller) { l.lose() }, 0, "ERROR"},
		"lost after a progressive result":    {registry.Idempotent, map[string]any{"receive_progress": true}, func(l *lossyCaller) { l.first.Answer(&calls.Answer{Progress: true}); l.lose() }, 0, "RESULT ERROR"},
		"lost before any progressive result": {registry.Idempotent, map[string]any{"receive_progress": true}, func(l *lossyCaller) { l.lose(); l.first.Answer(&calls.Answer{}) }, 1, "RESULT"},
		"canceled":                           {registry.Idempotent, nil, func(l *lossyCaller) { l.cancel("killnowait"); l.lose() }, 0, "ERROR"},
		"killed, then lost":                  {registry.Idempotent, nil, func(l *lossyCaller) { l.first.(*call).killed.Store(true); l.lose() }, 0, "ERROR"},
		"canceled after it was sent again":   {registry.Idempotent, nil, func(l *lossyCaller) { l.lose(); l.cancel("killnowait"); l.lose() }, 1, "ERROR"},
		"timed out": {registry.Idempotent, map[string]any{"timeout": 100}, func(l *lossyCaller) {
			l.lose()
			time.Sleep(time.Second)
			l.lose()
		}, 1, "ERROR"},
		"lost more often than the attempt limit": {registry.Idempotent, nil, func(l *lossyCaller) {
			for range 2 * defaultMaxAttempts {
				l.lose()
			}
		}, defaultMaxAttempts - 1, "ERROR"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLossyCaller(t, test.flags)
				l.call(test.options)
				test.then(l)
				if got := types(l.conn.Sent()); got != test.told {
					t.Errorf("the caller was sent %q, want %q", got, test.told)
				}
				if len(l.sent) != test.again || int(l.dealer.Counts().Resent) != test.again {
					t.Errorf("sent again %d times, counted %d, want %d", len(l.sent), l.dealer.Counts().Resent, test.again)
				}
				for i, c := range l.sent {
					if args, _, _ := c.Payload.Decode(); c.URI != uri || c.Lost != i+1 || c.Caller != l.first || len(args) != 1 || args[0] != "x" {
						t.Errorf("the retry is %+v with the arguments %v, want the original call with Lost = %d", c, args, i+1)
					}
					if c.Order != &l.order {
						t.Error("the call was sent again without the order of its session")
					}
				}
				if open, _ := l.OpenCalls(); open != 0 {
					t.Errorf("%d calls are open, want 0", open)
				}
			})
		})
	}
}

func (l *lossyCaller) cancel(mode string) {
	l.Cancel(&wamp.Message{Type: wamp.Cancel, Request: 1, Dict: wamp.MustDict(wamp.MessagePack, map[string]any{"mode": mode})})
}

// When a callee's session ends, its unanswered calls are reported as lost.
func TestCalleeThatEndsIsLost(t *testing.T) {
	for name, end := range map[string]func(*joined){
		"the callee left":         func(p *joined) { p.Leave() },
		"the router sent GOODBYE": func(p *joined) { p.GoodbyeSent() },
	} {
		p := join(t, &realm{register: func(_ cluster.Registration, f func(wamp.ID, error)) { f(id, nil) }})
		p.Register(registerMessage)
		var caller answers
		if err := p.Deliver(delivery(&caller)); err != nil {
			t.Fatal(err)
		}
		end(p)
		p.Yield(&wamp.Message{Type: wamp.Yield, Request: 1})
		if len(caller.got) != 1 || !caller.got[0].Lost || caller.got[0].Error != wamp.ErrCanceled {
			t.Errorf("%s: the caller got %+v, want one canceled error marked as lost", name, caller.got)
		}
	}
}

// The buffer of a call's copy is not reused while the cluster may still read it.
func TestSparesAreNotShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLossyCaller(t, registry.Idempotent)
		l.call(nil)
		l.lose()
		l.first.Answer(&calls.Answer{})
		lent := l.sent[0]
		for range 100 {
			other := newLossyCaller(t, registry.Idempotent)
			other.Call(&wamp.Message{Type: wamp.Call, Request: 1, URI: uri, Payload: wamp.MustPayload(wamp.MessagePack, []any{"y"}, nil)})
			other.first.Answer(&calls.Answer{})
		}
		if args, _, _ := lent.Payload.Decode(); !strings.HasPrefix(args[0].(string), "x") {
			t.Errorf("the retried call has the arguments %v, want the original [x]", args)
		}
	})
}
