package load

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
	"github.com/wamp-operator/wamp-operator/router/wamp"
	"github.com/wamp-operator/wamp-operator/test/chaos/client"
)

// churnSession is the state of a Churn's client in one session.
type churnSession struct {
	client.Silent
	mu         sync.Mutex
	registered map[uint64]*churnRegistration // the registrations, by the procedure key that calls carry as their argument
	closed     bool
}

// churnRegistration is one registration of a Churn's client.
type churnRegistration struct {
	procedureSet *procedureSet
	procedure    string
	number       int64
	id           atomic.Uint64 // the registration ID; 0 until REGISTERED arrives
}

// Invoked implements client.Handler.
func (d *churnSession) Invoked(s *client.Session, invocation wamp.ID, arguments []byte) {
	key, _ := client.Number(arguments, 0)
	d.mu.Lock()
	p := d.registered[key]
	d.mu.Unlock()
	if p == nil {
		s.Fail(invocation, wamp.ErrNoSuchRegistration)
		return
	}
	s.Yield(invocation, client.AppendNumbers(nil, uint64(p.number)))
}

// close records that the session's registrations have ended with it.
func (d *churnSession) close(u *churner, s *client.Session) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	for _, p := range d.registered {
		// The operation has no end time, because it is unknown when the other replicas learned of it.
		p.procedureSet.begin(history.Op{
			Kind: history.Unregister, Procedure: p.procedure, Client: u.number, Replica: s.Replica, Start: u.w.at(s.Heard()), Callee: p.number,
		})
	}
}

func (d *churnSession) get(key uint64) *churnRegistration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.registered[key]
}

func (d *churnSession) put(key uint64, p *churnRegistration) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return false
	}
	if d.registered == nil {
		d.registered = map[uint64]*churnRegistration{}
	}
	d.registered[key] = p
	return true
}

func (d *churnSession) drop(key uint64, p *churnRegistration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.registered[key] == p {
		delete(d.registered, key)
	}
}

// work performs random operations until ctx ends, and then unregisters the remaining registrations.
func (u *churner) work(ctx context.Context, g *procedureSet) {
	for ctx.Err() == nil {
		wait := least + time.Duration(u.random.Int64N(int64(most-least)))
		select {
		case <-ctx.Done():
		case <-time.After(wait):
			u.randomOperation(g, u.random.IntN(len(g.procedures)))
		}
	}
	for i := range g.procedures {
		if s := u.session.Load(); s != nil {
			if p := s.Handler.(*churnSession).get(g.key(i)); p != nil && p.id.Load() != 0 {
				u.unregister(s, g, i, p)
			}
		}
	}
}

// key returns the number that identifies a procedure in its calls' arguments. It is unique within the run.
func (g *procedureSet) key(i int) uint64 {
	key := uint64(i)
	for _, c := range []byte(g.procedures[i]) {
		key = key*131 + uint64(c)
	}
	return key
}

// randomOperation performs one random operation on procedure i.
func (u *churner) randomOperation(g *procedureSet, i int) {
	s := u.session.Load()
	if s == nil {
		return
	}
	p := s.Handler.(*churnSession).get(g.key(i))
	switch dice := u.random.IntN(100); {
	case p == nil && dice < 35:
		u.register(s, g, i)
	case p != nil && p.id.Load() != 0 && dice < 25:
		u.unregister(s, g, i, p)
	default:
		u.call(s, g, i)
	}
}

// do makes a request and waits a limited time for its outcome.
func (u *churner) do(request func(client.Receiver) bool, ended func(a *client.Answer)) {
	done := make(chan struct{})
	if !request(client.ReceiverFunc(func(a *client.Answer) {
		ended(a)
		close(done)
	})) {
		ended(&client.Answer{Lost: client.ErrLost})
		return
	}
	select {
	case <-done:
	case <-time.After(churnPatience):
	}
}

func (u *churner) begin(s *client.Session, g *procedureSet, i int, op history.Op) *record {
	op.Procedure, op.Client, op.Replica, op.Start = g.procedures[i], u.number, s.Replica, u.w.now()
	return g.begin(op)
}

func (u *churner) register(s *client.Session, g *procedureSet, i int) {
	policy := g.procedures[i][strings.LastIndexByte(g.procedures[i], '.')+1:]
	if u.random.IntN(20) == 0 { // sometimes ask for a policy that may not match
		policy = policies[u.random.IntN(len(policies))]
	}
	d, key := s.Handler.(*churnSession), g.key(i)
	p := &churnRegistration{procedureSet: g, procedure: g.procedures[i], number: u.w.registrations.Add(1)}
	if !d.put(key, p) {
		return
	}
	r := u.begin(s, g, i, history.Op{Kind: history.Register, Policy: policy, Callee: p.number})
	u.do(func(to client.Receiver) bool { return s.Register(p.procedure, policy, to) }, func(a *client.Answer) {
		r.end(a)
		if a.Error != "" {
			d.drop(key, p)
			return
		}
		p.id.Store(uint64(a.ID))
	})
}

func (u *churner) unregister(s *client.Session, g *procedureSet, i int, p *churnRegistration) {
	r := u.begin(s, g, i, history.Op{Kind: history.Unregister, Callee: p.number})
	u.do(func(to client.Receiver) bool { return s.Unregister(wamp.ID(p.id.Load()), to) }, func(a *client.Answer) {
		r.end(a)
		s.Handler.(*churnSession).drop(g.key(i), p)
	})
}

func (u *churner) call(s *client.Session, g *procedureSet, i int) {
	r := u.begin(s, g, i, history.Op{Kind: history.Call})
	u.do(func(to client.Receiver) bool {
		return s.Call(g.procedures[i], client.AppendNumbers(nil, g.key(i)), to)
	}, r.end)
}
