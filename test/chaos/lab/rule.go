package lab

import (
	"math/rand/v2"
	"time"
)

// Rule describes the faults for the packets from one replica to another. The zero Rule delivers each packet at once.
type Rule struct {
	// Drop drops all packets.
	Drop bool
	// Loss is the fraction of packets that are dropped, from 0 to 1. Duplicate is the fraction that are delivered twice.
	Loss, Duplicate float64
	// Delay is the latency of each packet, and Jitter is the maximum random latency that is added to it.
	Delay, Jitter time.Duration
	// Reorder lets a packet with less jitter overtake others.
	Reorder bool
	// MaxSize, if not 0, silently drops all packets above this size in bytes, as a wrong MTU does.
	MaxSize int
	// Rate, unless it is 0, is how many bytes pass in a second. A packet that would wait longer than maxBacklog is lost.
	Rate int
	// Forget drops the packets of one connection. Reset turns the packets of one connection into TCP resets.
	Forget, Reset Connection
}

// maxBacklog is the longest time that a packet may queue on a line with a Rate.
const maxBacklog = 50 * time.Millisecond

// filters reports whether a packet is lost because of its size or its connection.
func (r *Rule) filters(packet []byte) bool {
	return r.MaxSize > 0 && len(packet) > r.MaxSize || r.Forget.carries(packet)
}

// copies randomly decides how many times a packet is delivered.
func (r *Rule) copies(random *rand.Rand) int {
	switch {
	case r.Drop, r.Loss > 0 && random.Float64() < r.Loss:
		return 0
	case r.Duplicate > 0 && random.Float64() < r.Duplicate:
		return 2
	}
	return 1
}

// latency returns a packet's delay, with random jitter.
func (r *Rule) latency(random *rand.Rand) time.Duration {
	if r.Jitter <= 0 {
		return r.Delay
	}
	return r.Delay + time.Duration(random.Int64N(int64(r.Jitter)+1))
}
