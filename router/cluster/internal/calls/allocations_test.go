//go:build !race

// With the race detector, a sync.Pool drops some of its values.

package calls

import (
	"context"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/protocol"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// pipe is a link that keeps one encoded frame.
type pipe struct {
	encoded []byte
	parsed  wire.Frame
}

func (*pipe) Version() int { return protocol.Current }

func (*pipe) Full() bool { return false }

func (*pipe) WaitRoom(context.Context) error { return nil }

func (p *pipe) Send(f *wire.Frame) bool {
	p.encoded = wire.Append(p.encoded[:0], f)
	return true
}

// flush passes the frame to a router.
func (p *pipe) flush(t *testing.T, from *registry.Member, to *Router) {
	if err := wire.Parse(p.encoded, &p.parsed); err != nil {
		t.Fatal(err)
	}
	to.Receive(from, &p.parsed)
}

// answering is a callee that answers each call at once.
type answering struct {
	Callee
	answer Answer
}

func (c *answering) Deliver(d *Delivery) error {
	d.Caller.Answer(&c.answer)
	return nil
}

// counting is a caller that counts its results.
type counting struct {
	plainCaller
	results int
}

func (c *counting) Answer(a *Answer) {
	if a.Error == "" {
		c.results++
	}
}

// linkedRouter returns a router, and the member and the link that it has for another one.
func linkedRouter(name, other string) (*Router, *registry.Member, *pipe) {
	self := registry.NewMember(member.ID(name), name)
	self.Up.Store(true)
	p := &pipe{}
	var link registry.Link = p
	to := registry.NewMember(member.ID(other), other)
	to.Up.Store(true)
	to.Link.Store(&link)
	return New(self, registry.New(), newRefusing(0), func(func(Callee, Caller)) {}), to, p
}

func TestAllocationsOfACallThatDoesNotWait(t *testing.T) {
	a, bAtA, toB := linkedRouter("a", "b")
	b, aAtB, toA := linkedRouter("b", "a")
	key := registry.ProcedureKey{Realm: "realm1", URI: "com.example.add"}
	a.table.UpdateCallees(a.table.FindOrAdd(key), &registry.Entry{Stamp: 1, Member: bAtA}, nil)
	b.table.UpdateCallees(b.table.FindOrAdd(key), &registry.Entry{Stamp: 1, Member: b.self, Handle: &answering{}}, nil)
	caller := &counting{}
	call := &Call{URI: key.URI, Caller: caller, Payload: wamp.Payload{Args: []byte("[1,2]")}}
	const runs = 1000
	check := func(name string, want float64, makeCall func()) {
		call.Order = &Order{}
		caller.results = 0
		if got := testing.AllocsPerRun(runs, makeCall); got > want || caller.results != runs+1 {
			t.Errorf("%s: %v allocations, want %v; %d results", name, got, want, caller.results)
		}
	}
	check("callee at the same router", 0, func() { b.Call(key.Realm, call) })
	check("callee at another router", 1, func() { // the remoteCaller
		a.Call(key.Realm, call)
		toB.flush(t, aAtB, b)
		toA.flush(t, bAtA, a)
	})
}
