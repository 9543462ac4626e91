package lab

import (
	"bytes"
	"container/heap"
	"io"
	"math/rand/v2"
	"sync"
	"time"
)

// lineRoom is how many bytes may be in flight from one replica to another. Further packets are dropped.
const lineRoom = 64 << 20

// line carries the packets from one replica to another.
type line struct {
	to io.Writer

	mu      sync.Mutex
	rule    Rule
	random  *rand.Rand
	waiting packets
	held    int       // total size of the queued packets
	last    time.Time // delivery time of the most recently queued packet
	sent    uint64    // packet counter; orders the packets that have the same delivery time
	timer   *time.Timer
	closed  bool
	// busyUntil is when the line will have transmitted all earlier packets at the rule's Rate.
	busyUntil time.Time
	// carried is nil unless Switch.Connections counts the bytes of each connection.
	carried map[Connection]int
}

func newLine(to io.Writer, random *rand.Rand) *line { return &line{to: to, random: random} }

func (l *line) set(r Rule) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rule = r
}

// send applies the line's rule to a packet. The caller may reuse the bytes after send returns. Packets that the receiver does not accept
// are lost.
func (l *line) send(packet []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.carried != nil {
		l.carried[connectionOf(packet)] += len(packet)
	}
	if l.rule.filters(packet) {
		return
	}
	if l.rule.Reset.carries(packet) {
		packet = asReset(packet)
	}
	backlog, fits := l.occupy(len(packet))
	if !fits {
		return
	}
	for range l.rule.copies(l.random) {
		latency := backlog + l.rule.latency(l.random)
		switch {
		case l.closed:
			return
		case latency == 0 && len(l.waiting) == 0:
			_, _ = l.to.Write(packet)
		case l.held+len(packet) <= lineRoom:
			l.queue(packet, time.Now().Add(latency))
		}
	}
}

// occupy returns how long a packet takes at the rule's Rate, and reports whether the buffer has room for it.
func (l *line) occupy(size int) (time.Duration, bool) {
	if l.rule.Rate == 0 {
		return 0, true
	}
	now := time.Now()
	backlog := max(l.busyUntil.Sub(now), 0)
	if backlog > maxBacklog {
		return 0, false
	}
	backlog += time.Duration(size) * time.Second / time.Duration(l.rule.Rate)
	l.busyUntil = now.Add(backlog)
	return backlog, true
}

func (l *line) queue(content []byte, due time.Time) {
	if due.Before(l.last) && !l.rule.Reorder {
		due = l.last
	}
	l.last = due
	l.sent++
	heap.Push(&l.waiting, packet{due: due, number: l.sent, content: bytes.Clone(content)})
	l.held += len(content)
	if l.waiting[0].number == l.sent {
		l.arm()
	}
}

// arm wakes deliver when the next packet is due.
func (l *line) arm() {
	wait := time.Until(l.waiting[0].due)
	if l.timer == nil {
		l.timer = time.AfterFunc(wait, l.deliver)
		return
	}
	l.timer.Reset(wait)
}

// deliver writes the packets that are due. Packets that were in flight when the line was cut are dropped.
func (l *line) deliver() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for now := time.Now(); len(l.waiting) > 0 && !l.waiting[0].due.After(now); {
		p := heap.Pop(&l.waiting).(packet)
		l.held -= len(p.content)
		if !l.rule.Drop && !l.closed {
			_, _ = l.to.Write(p.content)
		}
	}
	if len(l.waiting) > 0 {
		l.arm()
	}
}

func (l *line) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed, l.waiting, l.held = true, nil, 0
	if l.timer != nil {
		l.timer.Stop()
	}
}

type packet struct {
	due     time.Time
	number  uint64
	content []byte
}

// packets is a min-heap of packets, ordered by delivery time.
type packets []packet

func (p packets) Len() int      { return len(p) }
func (p packets) Swap(i, j int) { p[i], p[j] = p[j], p[i] }
func (p *packets) Push(x any)   { *p = append(*p, x.(packet)) }

func (p packets) Less(i, j int) bool {
	if p[i].due.Equal(p[j].due) {
		return p[i].number < p[j].number
	}
	return p[i].due.Before(p[j].due)
}

func (p *packets) Pop() any {
	old := *p
	last := old[len(old)-1]
	old[len(old)-1] = packet{}
	*p = old[:len(old)-1]
	return last
}
