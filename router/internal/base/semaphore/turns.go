// Package semaphore bounds how many large messages a router encodes at once. Encoding takes several times the
// size of a message for a short time. Waiting costs less time than the memory of all of them at once.
package semaphore

import (
	"math"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"sync"
)

const (
	// Large is the size in bytes from which on a message has to wait.
	Large = 256 << 10
	// each is how much memory the process must have for each concurrent message.
	each = 128 << 20
)

// Turns admits as many messages at once as there are processors, or fewer when the process has
// little memory. A goroutine must not wait for others while it is admitted. The zero value is ready
// to use.
type Turns struct {
	once  sync.Once
	taken Places
}

// Take waits to be admitted when bytes is large. Call done afterwards.
func (t *Turns) Take(bytes int) (done func()) {
	if bytes < Large {
		return func() {}
	}
	t.once.Do(func() { t.taken = make(Places, places(runtime.GOMAXPROCS(0), debug.SetMemoryLimit(-1))) })
	return t.taken.Acquire().Unlock
}

// Places is a semaphore with a mutex for each place. It is shared by the whole process, which testing/synctest
// does not allow for a channel or a sync.Cond.
type Places []sync.Mutex

// Acquire locks a free place, or waits for any one.
func (s Places) Acquire() *sync.Mutex {
	for i := range s {
		if s[i].TryLock() {
			return &s[i]
		}
	}
	place := &s[rand.IntN(len(s))]
	place.Lock()
	return place
}

func places(processors int, memory int64) int {
	if memory == math.MaxInt64 { // not limited
		return processors
	}
	return int(max(1, min(int64(processors), memory/each)))
}
