package waiting

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// pausedPool has one paused callee, whose session makes all calls.
type pausedPool struct {
	*pool
	takesOwnCalls bool
	// routed counts how often any call was routed.
	routed int
}

func (p *pausedPool) TakesOwnCalls(*registry.Procedure, *registry.CalleeList, *registry.Entry) bool {
	return p.takesOwnCalls
}

func (*pausedPool) Paused(*registry.Procedure, *registry.CalleeList, *registry.Entry) bool {
	return true
}

// ownRequest is a call that a paused callee makes to itself.
type ownRequest struct {
	request
	paused *pausedPool
}

func (r *ownRequest) Send(*registry.Entry) SendResult {
	r.paused.routed++
	return SendResult{Reason: Paused, Callee: r.SoleCallee(r.call.queue.callees)}
}

func (r *ownRequest) SendToOwnSession(*registry.Entry) (own, sent bool) {
	if r.paused.takesOwnCalls {
		r.pool.events = append(r.pool.events, r.name)
	}
	return true, r.paused.takesOwnCalls
}

func TestOwnCallsAreRoutedOnceUntilTheirCalleeTakesThem(t *testing.T) {
	p := &pausedPool{pool: newPool(t, nil)}
	p.m.router = p
	p.workers = []*worker{{lacks: Paused}}
	local := struct{ registry.CalleeHandle }{}
	p.updateCallees(&registry.Entry{Stamp: 1, Session: 1, Invoke: registry.Random, Member: p.member, Handle: local})
	var names []string
	call := func() {
		r := &ownRequest{name: strconv.Itoa(len(names)), only: 1, paused: p}
		names = append(names, r.name)
		p.add(&r.request)
		r.call.Request = r
	}
	for range 100 {
		call()
	}
	p.run(5 * time.Second)
	if p.routed != len(names) {
		t.Errorf("%d calls were routed %d times, want once each", len(names), p.routed)
	}

	p.takesOwnCalls = true
	call()
	p.run(2 * PollInterval)
	if !slices.Equal(p.events, names) {
		t.Errorf("the callee got the calls %v, want all in order", p.events)
	}
}
