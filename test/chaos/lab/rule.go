package lab

import (
	"math/rand/v2"
	"time"
)

// Rule is what becomes of the packets from one replica to another. The zero Rule delivers each at once.
type Rule struct {
	// Drop loses all.
	Drop bool
	// Loss is the part of the packets that is lost, 0 to 1; Duplicate the part that comes twice.
	Loss, Duplicate float64
	// Delay is how long a packet is under way, and Jitter how much longer at most.
	Delay, Jitter time.Duration
	// Reorder lets a packet with less jitter overtake others.
	Reorder bool
	// MaxSize, unless it is 0, loses each packet of more bytes without telling its sender, as a wrong MTU does.
	MaxSize int
	// Rate, unless it is 0, is how many bytes pass in a second. A packet that would wait longer than maxBacklog is lost.
	Rate int
	// Forget loses the packets of one connection, and Reset turns those of one into resets.
	Forget, Reset Connection
}

// maxBacklog is the buffer of a line with a Rate.
const maxBacklog = 50 * time.Millisecond

// filters reports whether a packet is lost because of its size or its connection.
func (r *Rule) filters(packet []byte) bool {
	return r.MaxSize > 0 && len(packet) > r.MaxSize || r.Forget.carries(packet)
}

// copies draws how often a packet is delivered.
func (r *Rule) copies(random *rand.Rand) int {
	switch {
	case r.Drop, r.Loss > 0 && random.Float64() < r.Loss:
		return 0
	case r.Duplicate > 0 && random.Float64() < r.Duplicate:
		return 2
	}
	return 1
}

// latency draws how long a packet is under way.
func (r *Rule) latency(random *rand.Rand) time.Duration {
	if r.Jitter <= 0 {
		return r.Delay
	}
	return r.Delay + time.Duration(random.Int64N(int64(r.Jitter)+1))
}
