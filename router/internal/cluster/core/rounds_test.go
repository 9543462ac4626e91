package core

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
)

// roundNet is a simulated network of three routers, in which each message takes one round. Only the test advances its
// clock.
type roundNet struct {
	t       *testing.T
	now     time.Time
	rounds  int
	routers []*roundRouter
	links   []*roundLink
	later   []func() // background work and frames, for the next round
}

// roundRouter is one router of a roundNet: a Core and the Driver that runs it.
type roundRouter struct {
	*Core
	net       *roundNet
	callbacks []func()
	// wanted lists the kinds of meta events to record, and events lists the events that were recorded.
	wanted, events []control.MetaKind
	// stalled is true while the router reads no messages.
	stalled bool
}

// roundLink is one direction of a link.
type roundLink struct {
	idle.Link
	from, to *roundRouter
	// flushed is the number of leading messages that have been flushed.
	messages []control.Message
	flushed  int
	// changes counts the messages with list changes that were sent on the link.
	changes int
}

func newRoundNet(t *testing.T) *roundNet {
	net := &roundNet{t: t, now: time.Now()}
	for i := range 3 {
		r := &roundRouter{net: net}
		replica := fmt.Sprint("r", i)
		r.Core = New(Config{
			Self: registry.NewMember(member.ID(replica+".1"), replica), Table: registry.New(), Driver: r,
			Logger: slog.New(slog.DiscardHandler), Random: rand.New(rand.NewPCG(1, uint64(i))).Int64N,
		})
		r.Machine.WantsEvent = func(_ string, kind control.MetaKind) bool { return slices.Contains(r.wanted, kind) }
		net.routers = append(net.routers, r)
	}
	for _, from := range net.routers {
		for _, to := range net.routers {
			if from != to {
				l := &roundLink{from: from, to: to}
				net.links = append(net.links, l)
				from.Step(func(m *control.Machine) { m.MemberJoined(to.Self.ID, to.Self.Replica) })
				from.LinkUp(to.Self.ID, to.Self.Replica, l)
			}
		}
		from.Step((*control.Machine).AllowReady)
	}
	for range 20 {
		net.tick()
		net.run(20)
	}
	for _, r := range net.routers {
		if !r.Machine.Settled() {
			t.Fatalf("%s has not settled", r.Self.ID)
		}
	}
	net.takeChanges()
	return net
}

// tick advances the clock by TickInterval, and runs a tick on every router.
func (net *roundNet) tick() {
	net.now = net.now.Add(TickInterval)
	for _, r := range net.routers {
		r.Step((*control.Machine).Tick)
	}
}

// run simulates the given number of rounds. In each, the routers admit the due requests, and then receive the messages
// in flight.
func (net *roundNet) run(rounds int) {
	for range rounds {
		for _, r := range net.routers {
			r.admitDue()
		}
		net.rounds++
		deliveries := net.later
		net.later = nil
		for _, l := range net.links {
			if !l.to.stalled {
				arrived := l.messages[:l.flushed]
				l.messages = l.messages[l.flushed:]
				l.flushed = 0
				deliveries = append(deliveries, func() { l.to.ReceiveMessages(l.from.Self.ID, arrived) })
			}
		}
		for _, deliver := range deliveries {
			deliver()
		}
	}
}

// takeChanges returns how many changes were sent on the busiest link since the last call.
func (net *roundNet) takeChanges() (most int) {
	for _, l := range net.links {
		most = max(most, l.changes)
		l.changes = 0
	}
	return most
}

// admitDue mirrors the goroutine of a node: it admits requests if the request queue has signaled.
func (r *roundRouter) admitDue() {
	select {
	case <-r.Submitted():
		for r.Admit() {
		}
	default:
	}
}

func (r *roundRouter) Now() time.Time                  { return r.net.now }
func (r *roundRouter) ReadTime(*backlog.Via) time.Time { return r.Now() }

func (*roundRouter) AfterFunc(time.Duration, func()) {}
func (r *roundRouter) Go(f func())                   { r.net.later = append(r.net.later, f) }

func (r *roundRouter) Output(out control.Output) {
	r.callbacks = append(r.callbacks, out.Callbacks...)
	for _, e := range out.MetaEvents {
		r.events = append(r.events, e.Kind)
	}
}

func (r *roundRouter) AfterStep(control.Output) {
	callbacks := r.callbacks
	r.callbacks = nil
	for _, callback := range callbacks {
		callback()
	}
}

func (*roundLink) Version() int { return member.CurrentProtocol }

func (l *roundLink) Send(f *wire.Frame) bool {
	own := f.Copy()
	l.from.Go(func() { l.to.ReceiveFrame(l.to.Machine.Peer(l.from.Self.ID).Member, own) })
	return true
}

func (*roundLink) PushList([]byte) *control.PushedList { return nil }

func (l *roundLink) SendMessage(m control.Message) {
	encoded, err := control.Append(nil, m)
	if err == nil {
		m, err = control.Parse(encoded)
	}
	if err != nil {
		l.from.net.t.Fatal(err)
	}
	switch m := m.(type) {
	case *control.WholeList:
		m.Compare(l.to.Table, l.to.Machine.Peer(l.from.Self.ID).Member)
	case *control.RecordsChange:
		l.changes++
	}
	l.messages = append(l.messages, m)
}

func (l *roundLink) FlushControl(bool) {
	if !l.from.mu.TryLock() {
		l.from.net.t.Fatal("a step writes to a link while it holds the lock")
	}
	l.from.mu.Unlock()
	l.flushed = len(l.messages)
}
