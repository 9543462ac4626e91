package waiting

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// standbyRequest is a call whose callee is the first one at a router that is not draining. Only the callee instanceStamp is busy.
type standbyRequest struct {
	request
	procedure registry.ProcedureKey
}

func (r *standbyRequest) Resolve() registry.ProcedureKey { return r.procedure }

func (r *standbyRequest) SoleCallee(list *registry.CalleeList) *registry.Entry {
	if e := list.Find(func(e *registry.Entry) bool { return !e.Member.Draining.Load() }); e != nil {
		return e
	}
	return &list.Entries[0]
}

func (r *standbyRequest) Send(*registry.Entry) SendResult {
	if callee := r.SoleCallee(r.call.queue.callees); callee.Stamp == instanceStamp {
		return SendResult{Reason: Busy, Callee: callee}
	}
	r.pool.events = append(r.pool.events, r.name)
	return SendResult{}
}

func TestCallBehindAnEarlierCallMovesToAStandbyWithinOnePoll(t *testing.T) {
	h := &handover{pool: newPool(t, nil), paused: true}
	h.m.router = h
	other := registry.NewMember("b.1", "b")
	other.Up.Store(true)
	h.m.table.Members.Store(h.member.Hash, h.member)
	h.m.table.Members.Store(other.Hash, other)
	register := func(key registry.ProcedureKey, stamp uint64, at *registry.Member) {
		h.m.table.UpdateCallees(h.m.table.FindOrAdd(key), &registry.Entry{Stamp: stamp, Session: wamp.ID(stamp), Invoke: registry.First, Member: at}, nil)
	}
	alone := registry.ProcedureKey{Realm: "realm1", URI: "alone"}
	withStandby := registry.ProcedureKey{Realm: "realm1", URI: "standby"}
	register(alone, instanceStamp, h.member)
	register(withStandby, instanceStamp, h.member)
	register(withStandby, instanceStamp+1, other)
	caller := &Caller{}
	for i, key := range []registry.ProcedureKey{alone, withStandby} {
		r := &standbyRequest{pool: h.pool, name: key.URI, procedure: key}
		r.call = Call{Request: r, Caller: caller, Position: uint64(i + 1), Size: 1}
		h.m.Add(&r.call, key)
		h.run(0)
	}
	if got := h.m.Find(withStandby).Len(ForEarlierCall); got != 1 {
		t.Fatalf("%d calls wait for an earlier call, want 1", got)
	}

	h.member.Draining.Store(true)
	h.run(PollInterval)
	if want := []string{"standby"}; !slices.Equal(h.events, want) {
		t.Errorf("the calls %q were sent, want %q", h.events, want)
	}
}
