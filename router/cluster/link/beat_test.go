package link

import (
	"bytes"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
)

// Heartbeats tell a replica up to which time its peer has heard it. That time does not advance while the replica's own messages are
// lost. An owner in Majority mode relies on this.
func TestBeatsTellWhatWasHeard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var deaf atomic.Bool
		here, there := linkPair(func(c net.Conn) net.Conn { return &deafConn{Conn: c, deaf: &deaf} })
		var heard atomic.Int64
		var wg sync.WaitGroup
		wg.Go(func() { _ = here.Run(quiet(func(sent time.Time) { heard.Store(sent.UnixNano()) })) })
		wg.Go(func() { _ = there.Run(quiet(func(time.Time) {})) })
		for range 20 {
			time.Sleep(3 * HeartbeatInterval)
			if age := time.Now().UnixNano() - heard.Load(); age < 0 || age > int64(2*HeartbeatInterval) {
				t.Fatalf("what came back was sent %v ago", time.Duration(age))
			}
		}
		deaf.Store(true)
		cut := time.Now().UnixNano()
		time.Sleep(member.BreakAfter - HeartbeatInterval)
		if late := heard.Load() - cut; late > 0 {
			t.Errorf("what was sent %v after the cut counts as heard", time.Duration(late))
		}
		if here.isClosed() {
			t.Error("the side that hears gave up first")
		}
		time.Sleep(2 * HeartbeatInterval)
		if !there.isClosed() {
			t.Error("the side that hears nothing keeps the link")
		}
		wg.Wait()
	})
}

// A malformed heartbeat ends the link, because the peer does not follow the protocol.
func TestBeatRefused(t *testing.T) {
	for name, b := range map[string][]byte{
		"short":          appendBeat(nil, beat{sent: 1})[:beatSize-1],
		"long":           append(appendBeat(nil, beat{sent: 1}), 0),
		"of the future":  appendBeat(nil, beat{sent: 1, echo: 1 << 62}),
		"another kind":   append([]byte{1}, make([]byte, beatSize-1)...),
		"nothing at all": {},
	} {
		l := &Link{UpSince: time.Now()}
		if l.onBeat(b, func(time.Time) { t.Errorf("%s: it was taken", name) }) == nil {
			t.Errorf("%s: not refused", name)
		}
	}
}

func FuzzBeat(f *testing.F) {
	f.Add(appendBeat(nil, beat{sent: 1, echo: 2}))
	f.Add([]byte{0})
	f.Fuzz(func(t *testing.T, b []byte) {
		x, err := parseBeat(b)
		if err == nil && !bytes.Equal(appendBeat(nil, x), b) {
			t.Fatalf("%x was read as %+v", b, x)
		}
	})
}

// linkPair returns both ends of a link. wrap is applied to the connections of there, for example to drop their input.
func linkPair(wrap func(net.Conn) net.Conn) (here, there *Link) {
	a, b := net.Pipe()
	c, d := net.Pipe()
	return newLink("b.1", "b", newStream(a, maxControl), newStream(c, maxFrame)),
		newLink("a.1", "a", newStream(wrap(b), maxControl), newStream(wrap(d), maxFrame))
}

func quiet(heardUp func(time.Time)) Handler {
	return Handler{Messages: func([][]byte) error { return nil }, Frame: func([]byte, *backlog.Via) error { return nil }, Silent: func(bool) {}, Confirmed: heardUp}
}

func (l *Link) isClosed() bool {
	select {
	case <-l.Done:
		return true
	default:
		return false
	}
}

// deafConn discards all input while deaf is set.
type deafConn struct {
	net.Conn
	deaf *atomic.Bool
}

func (c *deafConn) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		if err != nil || !c.deaf.Load() {
			return n, err
		}
	}
}
