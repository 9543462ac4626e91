package budget

import (
	"math"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"sync"
)

// This file bounds how many large messages a router encodes at once. Encoding briefly needs several times the size
// of a message in memory. Waiting for a permit is faster than allocating that memory for all messages at once.

const (
	// LargeMessageSize is the smallest size, in bytes, at which encoding a message needs a permit.
	LargeMessageSize = 256 << 10
	// memoryPerPermit is how much memory the process must have for each large message that it encodes concurrently.
	memoryPerPermit = 128 << 20
)

// Semaphore limits how many large messages are processed at once. It has one permit for each processor, or fewer if the
// process has little memory. A goroutine must not wait for other goroutines while it holds a permit. The zero value is ready
// to use.
type Semaphore struct {
	once    sync.Once
	permits Permits
}

// Take waits for a permit if bytes is at least LargeMessageSize. Call done to release it.
func (s *Semaphore) Take(bytes int) (done func()) {
	if bytes < LargeMessageSize {
		return func() {}
	}
	s.once.Do(func() { s.permits = make(Permits, permitCount(runtime.GOMAXPROCS(0), debug.SetMemoryLimit(-1))) })
	return s.permits.Acquire().Unlock
}

// Permits is a semaphore with one mutex for each permit. It uses mutexes because the whole process shares it, which
// testing/synctest does not allow for a channel or a sync.Cond.
type Permits []sync.Mutex

// Acquire locks and returns a free permit. If none is free, it waits for a randomly chosen one.
func (p Permits) Acquire() *sync.Mutex {
	for i := range p {
		if p[i].TryLock() {
			return &p[i]
		}
	}
	permit := &p[rand.IntN(len(p))]
	permit.Lock()
	return permit
}

func permitCount(processors int, memory int64) int {
	if memory == math.MaxInt64 { // the process has no memory limit
		return processors
	}
	return int(max(1, min(int64(processors), memory/memoryPerPermit)))
}
