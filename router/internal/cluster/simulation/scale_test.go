package simulation

import (
	"cmp"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/core"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A large cluster forms, registers procedures, loses a tenth of its members at once, and settles again.
// Each phase must end within a bound of simulated time that is the same for every cluster size.
func TestClusterWithManyMembersRecoversInTimeAfterATenthOfItsRoutersFail(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	members := testrun.ByLevel(30, 30, 100)
	lost, procedures := members/10, 20*members
	began := time.Now()
	s := newLargeCluster(1)
	for i := range members {
		s.after(time.Duration(i)*2*time.Second/time.Duration(members), func() { s.start(fmt.Sprintf("r%d", i)) })
	}
	s.run(2 * time.Second)
	start := s.now
	s.await(t, 5*time.Second, "own all slots once", s.settled)
	t.Logf("%d members: settled %v after the last started, %d messages, %d MB", members, s.now.Sub(start), s.messages, s.bytes>>20)

	confirmed := 0
	start = s.now
	for i := range procedures {
		n := s.nodes[s.random.IntN(len(s.nodes))]
		k := registry.RecordKey{Realm: "realm1", URI: fmt.Sprintf("com.example.p%d", i%(procedures/2)), Session: wamp.ID(i + 1)}
		n.step(func(m *control.Machine) {
			registerCallee(m, k, registry.RoundRobin, idle.Callee{}, func(_ wamp.ID, err error) {
				if err != nil {
					t.Errorf("registering %s: %v", k.URI, err)
				}
				confirmed++
			})
		})
	}
	s.await(t, 2*time.Second, "confirm all registrations", func() bool { return confirmed == procedures })
	t.Logf("%d registrations confirmed after %v, %d messages", procedures, s.now.Sub(start), s.messages)

	start = s.now
	for range lost {
		s.crash(s.nodes[s.random.IntN(len(s.nodes))])
	}
	s.await(t, 5*time.Second, "own all slots once, with the lists of those that live", func() bool { return s.settled() && s.listsAgree() })
	kept := 0
	for _, n := range s.nodes {
		kept += len(n.m.Table.AppendRegistrations(nil, n.m.Self))
	}
	if seen := s.nodes[0].calleeCount(); seen != kept {
		t.Errorf("the first member lists %d callees, want %d", seen, kept)
	}
	t.Logf("settled %v after the loss of %d, %d messages, %d MB; %v in all", s.now.Sub(start), lost, s.messages, s.bytes>>20, time.Since(began))
}

// largeCluster is a cluster of state machines on one clock. Its network only delays messages, so it scales to many more members than
// simNet.
type largeCluster struct {
	random   *rand.Rand
	now      time.Time
	queue    simQueue
	seq      uint64
	nodes    []*largeClusterNode
	messages int
	bytes    int
}

type largeClusterNode struct {
	s     *largeCluster
	id    member.ID
	m     *control.Machine
	dead  bool
	links map[member.ID]*largeClusterNode
}

func newLargeCluster(seed uint64) *largeCluster {
	return &largeCluster{random: rand.New(rand.NewPCG(seed, 0)), now: time.Unix(1_700_000_000, 0)}
}

func (s *largeCluster) after(d time.Duration, f func()) {
	s.seq++
	s.queue.push(simEvent{s.now.Add(d).UnixNano(), s.seq, f})
}

func (s *largeCluster) randomDuration(d time.Duration) time.Duration {
	return time.Duration(s.random.Int64N(int64(d)))
}

func (s *largeCluster) run(d time.Duration) {
	until := s.now.Add(d)
	for len(s.queue) > 0 && s.queue[0].at < until.UnixNano() {
		e := s.queue.pop()
		s.now = time.Unix(0, e.at)
		e.do()
	}
	s.now = until
}

func (s *largeCluster) await(t *testing.T, most time.Duration, what string, so func() bool) {
	t.Helper()
	for end := s.now.Add(most); !so(); s.run(10 * time.Millisecond) {
		if !s.now.Before(end) {
			t.Fatalf("%d members do not %s within %v", len(s.nodes), what, most)
		}
	}
}

func (s *largeCluster) start(name string) {
	self := registry.NewMember(member.ID(name+".1"), name)
	n := &largeClusterNode{s: s, id: self.ID, links: map[member.ID]*largeClusterNode{}}
	n.m = control.New(self, registry.New(), slog.New(slog.DiscardHandler), s.random.Int64N)
	for _, other := range s.nodes {
		for _, pair := range [][2]*largeClusterNode{{n, other}, {other, n}} {
			pair[0].later(s.randomDuration(30*time.Millisecond), func() {
				pair[0].step(func(m *control.Machine) { m.MemberJoined(pair[1].id, string(pair[1].id)) })
			})
		}
		s.after(30*time.Millisecond+s.randomDuration(50*time.Millisecond), func() { s.connect(n, other) })
	}
	s.nodes = append(s.nodes, n)
	n.later(100*time.Millisecond+s.randomDuration(50*time.Millisecond), func() { n.step((*control.Machine).AllowReady) })
	var tick func()
	tick = func() {
		n.step((*control.Machine).Tick)
		n.later(core.TickInterval, tick)
	}
	n.later(s.randomDuration(core.TickInterval), tick)
}

func (s *largeCluster) connect(a, b *largeClusterNode) {
	if a.dead || b.dead {
		return
	}
	a.links[b.id], b.links[a.id] = b, a
	a.step(func(m *control.Machine) { m.LinkUp(b.id, string(b.id)) })
	b.step(func(m *control.Machine) { m.LinkUp(a.id, string(a.id)) })
}

// crash stops a node. Its peers notice the broken links at once, and gossip reports its death more than a second later.
func (s *largeCluster) crash(n *largeClusterNode) {
	n.dead = true
	s.nodes = slices.DeleteFunc(s.nodes, func(o *largeClusterNode) bool { return o == n })
	for _, o := range s.nodes {
		delete(o.links, n.id)
		o.later(s.randomDuration(5*time.Millisecond), func() { o.step(func(m *control.Machine) { m.LinkDown(n.id) }) })
		o.later(1200*time.Millisecond+s.randomDuration(700*time.Millisecond), func() { o.step(func(m *control.Machine) { m.MemberLeft(n.id) }) })
	}
}

func (n *largeClusterNode) later(d time.Duration, f func()) {
	n.s.after(d, func() {
		if !n.dead {
			f()
		}
	})
}

// step mirrors Node.step. The messages of one step to one member arrive together after half a millisecond, behind all earlier ones.
func (n *largeClusterNode) step(f func(*control.Machine)) {
	n.m.SetTime(n.s.now)
	f(n.m)
	for {
		out := n.m.TakeOutput()
		for _, f := range out.Transfers {
			n.later(0, func() {
				f.AddRegistrations(n.m.Table, n.m.Self)
				n.step(func(m *control.Machine) { m.FinishTransfer(f) })
			})
		}
		slices.SortStableFunc(out.Messages, func(a, b control.Envelope) int { return cmp.Compare(a.To.ID, b.To.ID) })
		for i := 0; i < len(out.Messages); {
			to := n.links[out.Messages[i].To.ID]
			var wire [][]byte
			for id := out.Messages[i].To.ID; i < len(out.Messages) && out.Messages[i].To.ID == id; i++ {
				b, err := control.Append(nil, out.Messages[i].Message)
				if err != nil {
					panic(err)
				}
				wire = append(wire, b)
				n.s.bytes += len(b)
			}
			if n.s.messages += len(wire); to != nil {
				to.later(500*time.Microsecond, func() { to.receive(n, wire) })
			}
		}
		for _, done := range out.Callbacks {
			done()
		}
		if len(out.Fences) == 0 {
			return
		}
		for _, fence := range out.Fences {
			n.later(time.Millisecond, func() { n.step(func(m *control.Machine) { m.FenceDone(fence) }) })
		}
	}
}

func (n *largeClusterNode) receive(from *largeClusterNode, wire [][]byte) {
	var msgs []control.Message
	for _, b := range wire {
		m, err := control.Parse(b)
		if err != nil {
			panic(err)
		}
		msgs = append(msgs, m)
	}
	for len(msgs) > 0 {
		n.step(func(m *control.Machine) { msgs = m.Receive(from.id, msgs) })
	}
}

// settled reports whether every member owns the slots that it should, and every slot has exactly one owner.
func (s *largeCluster) settled() bool {
	owners := make([]int, registry.SlotCount)
	for _, n := range s.nodes {
		if !n.m.Settled() {
			return false
		}
		for i := range owners {
			if n.m.Table.Slots[i].Active.Load() != 0 {
				owners[i]++
			}
		}
	}
	return !slices.ContainsFunc(owners, func(n int) bool { return n != 1 })
}

// listsAgree reports whether all members have the same lists, and each peer without a link is marked as gone.
func (s *largeCluster) listsAgree() bool {
	return !slices.ContainsFunc(s.nodes, func(n *largeClusterNode) bool {
		return n.m.ListHash() != s.nodes[0].m.ListHash() || slices.ContainsFunc(n.m.Peers, func(p *control.Peer) bool { return !p.Linked && !p.Gone })
	})
}

func (n *largeClusterNode) calleeCount() int {
	callees := 0
	n.m.Table.Procedures.Each(func(_ wamp.ID, p *registry.Procedure) { callees += len(p.Callees().Entries) })
	return callees
}

// BenchmarkList100k measures the time and memory that a replica needs to receive a whole list of 100,000 registrations.
func BenchmarkList100k(b *testing.B) {
	const count = 100_000
	f := &control.WholeList{Version: count}
	for i := range count {
		f.Records = append(f.Records, registry.Record{
			Key:   registry.RecordKey{Realm: "realm1", URI: fmt.Sprintf("com.example.building.device%06d.read", i), Session: wamp.ID(i/10 + 1)},
			Stamp: uint64(1_700_000_000_000_000 + i), Invoke: registry.RoundRobin,
		})
	}
	wire, err := control.Append(nil, f)
	if err != nil {
		b.Fatal(err)
	}
	b.Run("encode", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, err := control.Append(wire[:0], f); err != nil {
				b.Fatal(err)
			}
		}
		b.ReportMetric(float64(len(wire))/count, "B/registration")
	})
	b.Run("decode", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, err := control.Parse(wire); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("apply", func(b *testing.B) {
		b.ReportAllocs()
		var kept *control.Machine
		before := heapInUse()
		for b.Loop() {
			kept = machineWithList(b, wire)
		}
		b.ReportMetric(float64(heapInUse()-before)/count, "heap-B/registration")
		if n := kept.Table.ProcedureCount.Load(); n != count {
			b.Fatalf("ProcedureCount = %d, want %d", n, count)
		}
	})
}

// machineWithList returns a state machine that has received the encoded list from another member.
func machineWithList(b *testing.B, wire []byte) *control.Machine {
	m := control.New(registry.NewMember("a.1", "a"), registry.New(), slog.New(slog.DiscardHandler), rand.Int64N)
	m.SetTime(time.Now())
	m.LinkUp("b.1", "b")
	msg, err := control.Parse(wire)
	if err != nil {
		b.Fatal(err)
	}
	for msgs := []control.Message{&control.Greet{State: control.Ready}, msg}; len(msgs) > 0; {
		msgs = m.Receive("b.1", msgs)
	}
	m.TakeOutput()
	return m
}

func heapInUse() uint64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}
