package transport

import (
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// An idle connection uses little memory, because a whole session has a budget of 12 KiB. The measurement includes the test's own end
// of each connection, about 1.5 KiB.
func TestIdleConnectionIsSmall(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	if raceDetector() {
		t.Skip("the race detector takes memory of its own")
	}
	const n, limit = 3000, 12 << 10
	for _, scheme := range []string{"ws", "tcp"} {
		address, conns := startAcceptingServer(t, &Server{})
		open := func() Conn {
			if scheme == "ws" {
				upgraded(t, address, "wamp.2.msgpack")
			} else {
				rawPeer(t, address)
			}
			return mustReceive(t, conns)
		}
		open()
		before := inUse()
		var idle []*conn
		for range n {
			// Send one message, so that a buffer has been used.
			c := open()
			if err := c.SendEncoded([]byte("hello")); err != nil {
				t.Fatal(err)
			}
			idle = append(idle, c.(*conn))
		}
		testwait.Poll(t, 20*time.Second, 10*time.Millisecond, "all idle writers to exit", func() bool {
			return !slices.ContainsFunc(idle, (*conn).writing)
		})
		each := (inUse() - before) / n
		for range 20 { // use the lowest of several measurements, because handshake goroutines may still be ending
			each = min(each, (inUse()-before)/n)
		}
		t.Logf("%s: %d bytes", scheme, each)
		if each > limit {
			t.Errorf("an idle %s connection takes %d bytes, more than %d", scheme, each, limit)
		}
	}
}

// writing reports whether the connection has a writer goroutine.
func (cn *conn) writing() bool {
	cn.out.mu.Lock()
	defer cn.out.mu.Unlock()
	return cn.out.writer != writerAbsent
}

// inUse returns the memory of the heap and the stacks after garbage collection.
func inUse() int {
	for range 3 {
		runtime.GC()
	}
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc + m.StackInuse)
}

func raceDetector() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}
