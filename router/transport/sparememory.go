package transport

import (
	"errors"
	"sync/atomic"
	"time"
)

// A connection takes most of its memory only after it was accepted, so a storm of connections could outrun Server.SpareMemory.
// The server therefore sets memory aside for each connection that is still opening: in its handshake, or not logged in yet.

const (
	// openingReserve is the memory that is set aside for each opening connection.
	openingReserve = 64 << 10
	// openingPatience is how long after its last admission the server lets a new connection wait for opening ones. A longer
	// pause means that those are stuck.
	openingPatience = time.Second
	// memoryPerRefusal is how large Config.Memory must be for each TLS client that is sent a refusal for lack of memory.
	memoryPerRefusal = 768 << 10
	// overMemoryPause is the time between two new connections while Server.OverMemory reports true.
	overMemoryPause = 5 * time.Millisecond
	// openingPollInterval is how often a waiting connection rechecks the spare memory.
	openingPollInterval = 2 * time.Millisecond
)

// openingMark counts one connection in Stats.opening while it is set.
type openingMark struct{ isSet atomic.Bool }

func (m *openingMark) set(stats *Stats) {
	if !m.isSet.Swap(true) {
		stats.opening.Add(1)
	}
}

func (m *openingMark) clear(stats *Stats) {
	if m.isSet.Swap(false) {
		stats.opening.Add(-1)
	}
}

// awaitSpareMemory reports whether there is memory for a new connection. If the memory is only set aside for opening
// connections, it waits for them. Further connections then wait in the listener's backlog, where they cost the process nothing.
func (s *Server) awaitSpareMemory() bool {
	if s.SpareMemory == nil {
		return true
	}
	for {
		spare := s.SpareMemory()
		if spare > s.Stats.opening.Load()*openingReserve {
			s.admittedAt.Store(monotonic())
			return true
		}
		if spare <= 0 || monotonic()-s.admittedAt.Load() >= int64(openingPatience) {
			s.Stats.RefusedNoMemory.Add(1)
			return false
		}
		time.Sleep(openingPollInterval)
	}
}

// concurrentRefusals returns how many connections may be sent the refusal why at once. Their TLS handshakes would exceed a small
// container that is already full.
func (s *Server) concurrentRefusals(why error) int64 {
	memory := s.cfg.Memory.Limit()
	if s.tls == nil || memory == 0 || !errors.Is(why, errMemoryLimit) {
		return maxConcurrentRefusals
	}
	return min(memory/memoryPerRefusal+1, maxConcurrentRefusals)
}
