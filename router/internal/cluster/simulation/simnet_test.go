package simulation

import (
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/core"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// The simulation runs the state machines and call paths of several members on one clock that jumps from event to event. A seed
// determines how the network delays, drops and breaks. One goroutine runs everything, so a seed replays the same run.

// simNet is the clock and the network. The members are in simnode_test.go, their links in simlinks_test.go, and gossip in
// simgossip_test.go.
type simNet struct {
	random *rand.Rand
	now    time.Time
	queue  simQueue
	seq    uint64
	nodes  []*simNode
	failed error
	// bubble is nil unless the routers run dealers.
	bubble *simBubble
	// tracing records the events in trace. That is expensive, so a seed runs without tracing first, and is repeated with it after a
	// failure.
	tracing bool
	trace   []string
	logger  *slog.Logger

	// These settings apply to members that start: the cluster size for Majority mode, the maximum clock skew, and the
	// declarations.
	quorum  int
	skew    time.Duration
	declare map[registry.ProcedureKey]registry.Declaration
	// drawLinkTimeout, unless it is nil, returns the linkTimeout of a member that starts.
	drawLinkTimeout func() time.Duration
	// lateNotice is how much longer than after a clean cut, with the default linkTimeout, a broken link may stay in use.
	lateNotice time.Duration
	// redialEvery, if it is not 0, is the time between the connection attempts of a member whose packets are dropped.
	redialEvery time.Duration
	// keepsDeadConnections makes members keep a link as long as one of its connections works.
	keepsDeadConnections bool
	// tickEvery is the interval between the ticks of a member's state machine.
	tickEvery time.Duration
	// loses is the number of list changes per million that are dropped although their link is up. TCP does not do that, but the lists
	// must still recover.
	loses int
	// maxQueued, if it is not 0, limits the number of scheduled events. It ends a message storm before the process runs out of memory.
	maxQueued int
	// checksElection checks the invariants of the election after each step.
	checksElection bool
	// countsFailure selects the failures that count. If it is nil, all count.
	countsFailure func(failure string) bool

	cuts      map[simWay]int // number of faults that drop the packets of each path
	together  map[simWay]int // counts how often two members became able to reach each other again
	parts     map[simWay][]simPart
	sent      func(l *simLink, f *wire.Frame)
	arriving  func(l *simLink, f *wire.Frame)
	starting  func(*simNode)
	ownership int // number of slots that owners have taken
	// heldRecords counts the steps that held records back for a batch. gathered counts the steps after which waiting requests were
	// admitted.
	heldRecords, gathered int
	devices               int // the number of sessions that connectDevice has opened
}

// simEpoch is when each simulation begins.
var simEpoch = time.Unix(1_700_000_000, 0)

// simWay is the directed network path from one member to another.
type simWay struct{ from, to *simNode }

func newSimNet(seed uint64) *simNet {
	return &simNet{
		random: rand.New(rand.NewPCG(seed, 0)), now: simEpoch, tickEvery: core.TickInterval,
		logger: slog.New(slog.NewTextHandler(io.Discard, &slog.HandlerOptions{Level: slog.LevelError + 1})), cuts: map[simWay]int{}, together: map[simWay]int{}, parts: map[simWay][]simPart{},
	}
}

func (s *simNet) fail(format string, args ...any) {
	if s.failed == nil && (s.countsFailure == nil || s.countsFailure(fmt.Sprintf(format, args...))) {
		s.failed = fmt.Errorf("after %v: %w", s.now.Sub(simEpoch), fmt.Errorf(format, args...))
		s.note("FAILED: %v", s.failed)
	}
}

func (s *simNet) note(format string, args ...any) {
	if s.tracing {
		s.trace = append(s.trace, fmt.Sprintf("%.6f ", s.now.Sub(simEpoch).Seconds())+fmt.Sprintf(format, args...))
	}
}

func (s *simNet) at(t time.Time, f func()) {
	s.seq++
	s.queue.push(simEvent{t.UnixNano(), s.seq, f})
}

func (s *simNet) after(d time.Duration, f func()) { s.at(s.now.Add(d), f) }

func (s *simNet) randomDuration(a, b time.Duration) time.Duration {
	return a + time.Duration(s.random.Int64N(int64(b-a)))
}

// oneIn returns true with a probability of 1/n.
func (s *simNet) oneIn(n int) bool { return s.random.IntN(n) == 0 }

// run processes events up to the given time, or up to the first failure.
func (s *simNet) run(until time.Time) {
	end := until.UnixNano()
	for s.failed == nil && len(s.queue) > 0 && s.queue[0].at < end {
		if s.maxQueued > 0 && len(s.queue) > s.maxQueued {
			s.fail("a message storm has scheduled %d events, want at most %d", len(s.queue), s.maxQueued)
		}
		e := s.queue.pop()
		if s.bubble == nil {
			s.now = time.Unix(0, e.at)
			e.do()
			continue
		}
		s.now = time.Unix(0, max(e.at, s.now.UnixNano()+1)) // distinct times make the dealer's timers fire one at a time
		e.do()
		s.bubble.afterEvent()
	}
	s.now = maxTime(s.now, until)
}

// simEvent is a scheduled action. Events with the same time run in the order in which they were scheduled.
type simEvent struct {
	at  int64
	seq uint64
	do  func()
}

// simQueue is a heap of events.
type simQueue []simEvent

func (q simQueue) less(i, j int) bool {
	return q[i].at < q[j].at || q[i].at == q[j].at && q[i].seq < q[j].seq
}

func (q *simQueue) push(e simEvent) {
	*q = append(*q, e)
	h := *q
	for i := len(h) - 1; i > 0; {
		up := (i - 1) / 2
		if !h.less(i, up) {
			break
		}
		h[i], h[up] = h[up], h[i]
		i = up
	}
}

func (q *simQueue) pop() simEvent {
	h := *q
	first := h[0]
	last := len(h) - 1
	h[0] = h[last]
	h[last] = simEvent{}
	h = h[:last]
	*q = h
	for i := 0; ; {
		least := i
		for down := 2*i + 1; down <= 2*i+2 && down < last; down++ {
			if h.less(down, least) {
				least = down
			}
		}
		if least == i {
			return first
		}
		h[i], h[least] = h[least], h[i]
		i = least
	}
}
