package calls

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
)

// pipe is a link that keeps one encoded frame.
type pipe struct {
	idle.Link
	encoded []byte
	parsed  wire.Frame
	// onSend, if set, is called for each frame.
	onSend func()
}

func (*pipe) Version() int { return member.CurrentProtocol }

func (p *pipe) Send(f *wire.Frame) bool {
	if p.onSend != nil {
		p.onSend()
	}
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

// answeringCallee is a callee that answers each call at once.
type answeringCallee struct {
	plainCallee
	answer Answer
}

func (c *answeringCallee) Deliver(d *Delivery) error {
	d.Caller.Answer(&c.answer)
	return nil
}

// countingCaller is a caller that counts its results.
type countingCaller struct {
	plainCaller
	results int
}

func (c *countingCaller) Answer(a *Answer) {
	if a.Error == "" {
		c.results++
	}
}

// linkedRouter returns a router, its member entry for the router named other, and its link to that router.
func linkedRouter(name, other string) (*Router, *registry.Member, *pipe) {
	self := registry.NewMember(member.ID(name), name)
	self.Up.Store(true)
	p := &pipe{}
	var link registry.Link = p
	to := registry.NewMember(member.ID(other), other)
	to.Up.Store(true)
	to.Link.Store(&link)
	return New(self, registry.New(), newRefusingLink(0), func(func(Callee, Caller)) {}), to, p
}
