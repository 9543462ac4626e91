package waiting

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// pool is a fake Router that drives a Machine with one procedure. Its callees have real arbiters.
type pool struct {
	Router
	t       testing.TB
	m       *Machine
	key     registry.ProcedureKey
	member  *registry.Member
	workers []*worker
	callers map[string]*Caller
	last    uint64
	// events lists the names of the calls that were sent or refused. A refused call has the prefix "!".
	events []string
}

// worker is a fake callee. Its registration stamp is its index in pool.workers plus one.
type worker struct {
	Arbiter[string]
	room int
	// lacks is the reason that the callee gives when it has no room.
	lacks Reason
	// muted simulates a router whose confirmation of the concurrency limit does not arrive.
	muted bool
}

func newPool(t testing.TB, queue *callsettings.Queue) *pool {
	p := &pool{t: t, key: registry.ProcedureKey{Realm: "realm1", URI: "work"}, member: registry.NewMember("a.1", "a"), callers: map[string]*Caller{}}
	p.member.Up.Store(true)
	p.m = New(p, p.member, registry.New())
	p.m.SetTime(start)
	p.declare(queue)
	return p
}

func (p *pool) declare(queue *callsettings.Queue) {
	p.m.table.SetDeclared(map[registry.ProcedureKey]*registry.Declaration{p.key: {Invoke: registry.Random, Pool: callsettings.Pool{Queue: queue}}})
	if len(p.workers) > 0 {
		p.updateCallees(nil)
	}
}

func (p *pool) updateCallees(add *registry.Entry) {
	p.m.table.UpdateCallees(p.m.table.FindOrAdd(p.key), add, nil)
	p.m.CalleesChanged(p.key, p.m.now)
}

// register adds a callee that starts at its concurrency limit.
func (p *pool) register() {
	p.workers = append(p.workers, &worker{lacks: Limit})
	stamp := uint64(len(p.workers))
	p.updateCallees(&registry.Entry{Stamp: stamp, Session: wamp.ID(stamp), Invoke: registry.Random, Member: p.member})
}

func (p *pool) add(r *request) {
	if p.callers[r.flow] == nil {
		p.callers[r.flow] = &Caller{}
	}
	p.last++
	r.pool = p
	r.call = Call{Request: r, Caller: p.callers[r.flow], Position: p.last, Size: 1, Redelivery: r.lost}
	p.m.Add(&r.call, p.key)
}

// run advances the machine's clock by d. At each deadline, it runs a step and checks the invariants.
func (p *pool) run(d time.Duration) {
	end := p.m.now.Add(d)
	for {
		p.m.Step()
		if err := Check(p.m); err != nil {
			p.t.Fatal(err)
		}
		next, needed := p.m.Deadline()
		if !needed || next.After(end) {
			p.m.SetTime(end)
			return
		}
		p.m.SetTime(next)
	}
}

// report asks a callee's arbiter for a credit after the callee's state has changed, and passes the credit to the machine.
func (p *pool) report(index int) {
	p.m.ApplyCredit(p.key, uint64(index+1), p.workers[index].grant(p.m.now))
}

func (w *worker) grant(now time.Time) Credit {
	var why Reason
	if w.room == 0 {
		why = w.lacks
	}
	grants := w.Grant(w.room, why, now)
	if len(grants) == 0 {
		return Credit{}
	}
	return grants[0].Credit
}

func (p *pool) RequestCredit(_ wamp.ID, _ *registry.Member, stamp uint64, t CreditRequest) Credit {
	w := p.workers[stamp-1]
	if w.muted {
		t.Occupancy = 0
	}
	w.SetRequest("a", t, p.m.now)
	return w.grant(p.m.now)
}

func (p *pool) QueueOpened(q *Queue) wamp.ID                            { return p.m.table.Hold(q.Key) }
func (p *pool) QueueClosed(q *Queue)                                    { p.m.table.Release(q.ID) }
func (*pool) HoldBegan()                                                {}
func (*pool) HasOutgoingCalls(*registry.Entry) bool                     { return false }
func (*pool) TakeFormerOwner(*registry.Procedure) *registry.Member      { return nil }
func (*pool) TakesCallbacks(*registry.CalleeList, *registry.Entry) bool { return false }

// request is a fake Request that is sent only with a credit. Without a credit, it reports that the callees are at their limit.
type request struct {
	Request
	pool       *pool
	call       Call
	name, flow string
	timeout    time.Duration
	lost       bool
	// only is the stamp of the callee that the call's key selects, or 0 if the call has no key.
	only uint64
	// place tracks the running call after it was sent, if queue.share is Time.
	place *RunningCall
}

func (r *request) Send(creditFrom *registry.Entry) SendResult {
	switch {
	case len(r.pool.workers) == 0:
		return SendResult{Reason: NoCallee}
	case creditFrom == nil:
		return SendResult{Reason: Limit, Callee: r.SoleCallee(r.call.queue.callees)}
	}
	w := r.pool.workers[creditFrom.Stamp-1]
	if why := w.Admit("a", true, w.room); why != 0 {
		r.pool.t.Fatalf("%s has a credit and is returned with reason %d", r.name, why)
	}
	w.room--
	r.pool.events = append(r.pool.events, r.name)
	return SendResult{}
}

func (r *request) SoleCallee(list *registry.CalleeList) *registry.Entry {
	return list.FindAt(r.pool.member, r.only)
}

func (r *request) ReleaseAtEnd(p *RunningCall) { r.place = p }

func (r *request) Refuse(time.Duration) { r.pool.events = append(r.pool.events, "!"+r.name) }

func (r *request) Flow(v1alpha1.QueueFairness) FairnessGroup {
	return FairnessGroup{Value: r.flow}
}
func (r *request) Timeout() time.Duration                     { return r.timeout }
func (r *request) Resolve() registry.ProcedureKey             { return r.pool.key }
func (r *request) Class(*registry.CalleeList) Class           { return Class{Lost: r.lost} }
func (r *request) Keyed(*registry.CalleeList) bool            { return r.only != 0 }
func (*request) OwnerChoosesCallee(*registry.CalleeList) bool { return false }
func (*request) MaxHoldTime() time.Duration                   { return time.Hour }
func (*request) ChargeQueueMemory()                           {}
func (*request) Dequeued()                                    {}

func (*request) IsEligible(*registry.CalleeList, Class, *registry.Entry) bool { return true }
