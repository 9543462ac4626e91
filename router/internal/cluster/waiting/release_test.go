package waiting

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// instanceStamp is the stamp of each registration of the instance in a handover.
const instanceStamp = 1

// handover is a fake Router with one instance of a service, which takes over when paused becomes false.
type handover struct {
	*pool
	paused bool
	// readsLeft, if positive, is the read of the registry at which the pause ends. The registry changes without the queues' lock.
	readsLeft int
}

func (h *handover) readPause() bool {
	if h.readsLeft > 0 {
		h.readsLeft--
		h.paused = h.readsLeft > 0
	}
	return h.paused
}

func (h *handover) Paused(*registry.Procedure, *registry.CalleeList, *registry.Entry) bool {
	return h.readPause()
}

func (h *handover) RequestCredit(_ wamp.ID, _ *registry.Member, _ uint64, ask CreditRequest) Credit {
	if h.paused {
		return Credit{}
	}
	return Credit{Calls: ask.Calls}
}

func (h *handover) register(key registry.ProcedureKey, standing registry.Standing) {
	entry := &registry.Entry{Stamp: instanceStamp, Session: 1, Invoke: registry.First, Member: h.member}
	entry.SetStanding(standing.Encode(), nil)
	h.m.table.UpdateCallees(h.m.table.FindOrAdd(key), entry, nil)
}

// handoverRequest is a call of one of the service's procedures.
type handoverRequest struct {
	request
	handover  *handover
	procedure registry.ProcedureKey
}

func (r *handoverRequest) Resolve() registry.ProcedureKey { return r.procedure }

func (r *handoverRequest) Keyed(*registry.CalleeList) bool { return false }

func (r *handoverRequest) Send(creditFrom *registry.Entry) SendResult {
	q := r.call.queue
	callee := r.SoleCallee(q.callees)
	switch {
	case r.handover.readPause():
		return SendResult{Reason: Paused, Callee: callee}
	case creditFrom == nil && (q.BlockedReason(instanceStamp) != 0 || r.call.NeedsCredit()):
		return SendResult{Reason: Busy, Callee: callee}
	}
	r.pool.events = append(r.pool.events, r.name)
	return SendResult{}
}

// The new instance's credit can overtake its registry record. That record can arrive between any two reads of the registry, and
// the queues learn of it one after another.
func TestEarlyCreditKeepsTheOrderOfCallsThatAHandoverReleases(t *testing.T) {
	create := registry.ProcedureKey{Realm: "realm1", URI: "shop.create"}
	pay := registry.ProcedureKey{Realm: "realm1", URI: "shop.pay"}
	sent := []string{"create 1", "pay 1", "create 2", "pay 2"}
	for _, credited := range [][]registry.ProcedureKey{{pay}, {create}, {pay, create}, {create, pay}} {
		for reads := range 40 {
			h := &handover{pool: newPool(t, nil), paused: true}
			h.m.router = h
			h.register(registry.ServiceKey("realm1", "shop"), registry.Standing{Declared: true, Phase: registry.Claiming, Term: 1})
			h.register(create, registry.Standing{Declared: true, Service: "shop"})
			h.register(pay, registry.Standing{Declared: true, Service: "shop"})

			caller := &Caller{}
			for i, name := range sent {
				r := &handoverRequest{pool: h.pool, name: name, only: instanceStamp, handover: h, procedure: []registry.ProcedureKey{create, pay}[i%2]}
				r.call = Call{Request: r, Caller: caller, Position: uint64(i + 1), Size: 1}
				h.m.Add(&r.call, r.procedure)
				h.run(0)
			}
			h.readsLeft = reads
			for _, key := range credited {
				h.m.ApplyCredit(key, instanceStamp, Credit{Calls: 2})
				h.run(0)
			}

			h.readsLeft = 0
			h.paused = false
			for _, key := range []registry.ProcedureKey{pay, create} {
				h.m.CalleesChanged(key, h.m.now)
				h.run(0)
			}
			if !slices.Equal(h.events, sent) {
				t.Errorf("with credits for %v and the pause ending at read %d, the instance got the calls %q, want %q", credited, reads, h.events, sent)
			}
		}
	}
}
