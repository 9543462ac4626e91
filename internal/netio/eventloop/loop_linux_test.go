package eventloop_test

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/netio/eventloop"
	"github.com/wamp-operator/wamp-operator/internal/netio/eventloop/looptest"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(looptest.Main{M: m}) }

// waitTimeout is the longest wait for an expected event.
const waitTimeout = time.Minute

var stalls atomic.Uint64 // counts the stalls of all loops in this package's tests

func newLoop(t *testing.T) *eventloop.Loop {
	t.Helper()
	l, err := eventloop.New(&stalls)
	must.Succeed(t, err)
	t.Cleanup(l.Close)
	return l
}

func sockets(t *testing.T) (server, client *net.TCPConn) {
	t.Helper()
	ln, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must.Succeed(t, err)
	defer func() { _ = ln.Close() }()
	client, err = net.DialTCP("tcp", nil, ln.Addr().(*net.TCPAddr))
	must.Succeed(t, err)
	must.Succeed(t, client.SetDeadline(time.Now().Add(waitTimeout)))
	server, err = ln.AcceptTCP()
	must.Succeed(t, err)
	t.Cleanup(func() { _, _ = client.Close(), server.Close() })
	return server, client
}

func connect(t *testing.T, l *eventloop.Loop) (c *eventloop.Conn, peer *net.TCPConn) {
	t.Helper()
	server, peer := sockets(t)
	c, err := l.Adopt(server)
	must.Succeed(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c, peer
}

// echo is a connection's reader that writes its input back. It calls the optional hook named before ahead of each write.
type echo struct {
	conn   *eventloop.Conn
	via    backlog.Via
	before func(*backlog.Via)
	ended  chan error
}

func startEcho(c *eventloop.Conn, before func(*backlog.Via)) (ended chan error) {
	e := &echo{conn: c, before: before, ended: make(chan error, 1)}
	c.Start(e, eventloop.OnInput)
	return e.ended
}

func (e *echo) Via() *backlog.Via { return &e.via }

func (e *echo) Step() eventloop.NextStep {
	var b [8]byte
	n, err := e.conn.Read(b[:])
	if errors.Is(err, eventloop.ErrWouldBlock) {
		return eventloop.OnInput
	}
	if err != nil {
		e.ended <- err
		return eventloop.Never
	}
	if e.before != nil {
		e.before(&e.via)
	}
	_, _ = e.conn.Write(b[:n])
	return eventloop.AfterOthers
}

func send(t *testing.T, peer net.Conn, text string) {
	t.Helper()
	if _, err := io.WriteString(peer, text); err != nil {
		t.Error(err)
	}
}

func expect(t *testing.T, peer net.Conn, want string) {
	t.Helper()
	got := make([]byte, len(want))
	if n, err := io.ReadFull(peer, got); string(got) != want {
		t.Errorf("read %d bytes %.40q and %v, want %d bytes %.40q", n, got, err, len(want), want)
	}
}

func TestNoInputIsMissed(t *testing.T) {
	l := newLoop(t)
	var wg sync.WaitGroup
	for i := range 200 { // more connections than a single poll can report
		c, peer := connect(t, l)
		startEcho(c, []func(*backlog.Via){nil, (*backlog.Via).BeforeWait}[i%2])
		wg.Go(func() {
			for n := 1; n <= 26 && !t.Failed(); n++ {
				text := strings.Repeat("abcdefghijklmnopqrstuvwxyz"[:n], 1+n/8) // the longest texts take enough steps to count as floods
				send(t, peer, text)
				expect(t, peer, text)
			}
		})
	}
	wg.Wait()
}

func TestInputAndEndBeforeAdopt(t *testing.T) {
	server, peer := sockets(t)
	send(t, peer, "early")
	must.Succeed(t, peer.CloseWrite())
	c, err := newLoop(t).Adopt(server)
	must.Succeed(t, err)
	defer func() { _ = c.Close() }()
	testwait.Poll(t, waitTimeout, time.Millisecond, "the close to be noticed before any read", c.PeerClosed)
	ended := startEcho(c, nil)
	expect(t, peer, "early")
	if err := <-ended; !errors.Is(err, io.EOF) {
		t.Errorf("reading ended with %v, want io.EOF", err)
	}
}

// A step that blocks delays no other connection. If it has not called BeforeWait, the stall is counted and its stack is reported.
func TestStepThatWaits(t *testing.T) {
	for _, announced := range []bool{true, false} {
		l := newLoop(t)
		before := stalls.Load()
		waits, release := make(chan struct{}), make(chan struct{})
		slow, slowPeer := connect(t, l)
		startEcho(slow, func(via *backlog.Via) {
			if announced {
				via.BeforeWait()
			}
			close(waits)
			<-release
		})
		send(t, slowPeer, "slow")
		<-waits
		other, peer := connect(t, l)
		startEcho(other, nil)
		send(t, peer, "other")
		expect(t, peer, "other")
		if !announced {
			testwait.Poll(t, waitTimeout, time.Millisecond, "the stall to be counted", func() bool { return stalls.Load() > before })
			testwait.Poll(t, waitTimeout, time.Millisecond, "the blocked step to be reported", func() bool {
				return strings.Contains(strings.Join(looptest.TakeWaits(), ""), "TestStepThatWaits")
			})
		}
		close(release)
		expect(t, slowPeer, "slow")
	}
}

func TestWaitForInputEnds(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(*eventloop.Conn) error
		want error
	}{
		"close":           {(*eventloop.Conn).Close, net.ErrClosed},
		"past deadline":   {func(c *eventloop.Conn) error { return c.SetDeadline(time.Unix(1, 0)) }, os.ErrDeadlineExceeded},
		"future deadline": {func(c *eventloop.Conn) error { return c.SetDeadline(time.Now().Add(time.Millisecond)) }, os.ErrDeadlineExceeded},
	} {
		l := newLoop(t)
		conn, peer := connect(t, l)
		l.Close() // a closed loop must still serve its open connections
		ended := startEcho(conn, nil)
		send(t, peer, "x")
		expect(t, peer, "x")
		must.Succeed(t, c.end(conn))
		conn.AwaitInput()
		if err := <-ended; !errors.Is(err, c.want) {
			t.Errorf("%s: reading ended with %v, want %v", name, err, c.want)
		}
	}
}

func TestPendingOutputIsWritten(t *testing.T) {
	c, peer := connect(t, newLoop(t))
	var sent bytes.Buffer
	for i := 0; !c.Pending(); i++ {
		_, err := io.MultiWriter(c, &sent).Write(bytes.Repeat([]byte{byte(i)}, 10_000))
		must.Succeed(t, err)
	}
	expect(t, peer, sent.String())
	must.Succeed(t, c.AwaitWritten())
}

func TestPendingOutputIsBounded(t *testing.T) {
	c, _ := connect(t, newLoop(t))
	for range 10_000 {
		if _, err := c.Write(make([]byte, 16<<10)); err != nil {
			return
		}
	}
	t.Error("160 MiB were accepted for a peer that reads nothing")
}

func TestClosedLoopLeavesConnectionUsable(t *testing.T) {
	l := newLoop(t)
	l.Close()
	server, peer := sockets(t)
	if _, err := l.Adopt(server); !errors.Is(err, net.ErrClosed) {
		t.Fatalf("Adopt returned %v, want net.ErrClosed", err)
	}
	send(t, server, "open")
	expect(t, peer, "open")
}

func TestSolo(t *testing.T) {
	c, peer := connect(t, newLoop(t))
	if c.Detach(false) || !c.Detach(true) {
		t.Fatal("want a new loop to detach a connection only if it has large messages")
	}
	waits, result := make(chan struct{}, 100), make(chan bool)
	go func() {
		for range 2 {
			result <- c.ReadDetached(func(uintptr) bool {
				n, _ := c.Read(make([]byte, 8))
				waits <- struct{}{}
				return n > 0
			})
		}
	}()
	<-waits
	send(t, peer, "solo")
	if !<-result {
		t.Error("the input was not read")
	}
	must.Succeed(t, c.SetReadDeadline(time.Time{}))
	if <-result {
		t.Error("a deadline did not end the wait")
	}
	startEcho(c, nil)
	for range 100 {
		send(t, peer, "loop")
		expect(t, peer, "loop")
	}
	if !c.Detach(true) {
		t.Fatal("the connection cannot be detached a second time")
	}
	must.Succeed(t, c.Close())
	if _, err := peer.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("the second descriptor kept the socket open: %v", err)
	}
}

// sendAroundUrgentByte sends "ab", a byte of TCP urgent data, and "cd". The kernel ends a read at the urgent byte.
func sendAroundUrgentByte(t *testing.T, peer *net.TCPConn) {
	t.Helper()
	raw, err := peer.SyscallConn()
	must.Succeed(t, err)
	must.Succeed(t, raw.Control(func(fd uintptr) { must.Succeed(t, syscall.Sendmsg(int(fd), []byte("ab!"), nil, nil, syscall.MSG_OOB)) }))
	send(t, peer, "cd")
}

// awaitEvents waits until the loop has handled all earlier socket events. It closes another connection and waits for the loop to
// notice.
func awaitEvents(t *testing.T, l *eventloop.Loop) {
	t.Helper()
	other, otherPeer := connect(t, l)
	must.Succeed(t, otherPeer.Close())
	testwait.Poll(t, waitTimeout, time.Millisecond, "the loop to handle earlier events", other.PeerClosed)
}

func TestInputBehindUrgentData(t *testing.T) {
	server, peer := sockets(t)
	sendAroundUrgentByte(t, peer)
	l := newLoop(t)
	c, err := l.Adopt(server)
	must.Succeed(t, err)
	defer func() { _ = c.Close() }()
	awaitEvents(t, l)
	startEcho(c, nil)
	expect(t, peer, "abcd")
}

// No input is lost around TCP urgent data, although the loop gets no events for a detached connection. The connection may return to
// the loop before, at or after the urgent byte.
func TestInputBehindUrgentDataOfSoloConnection(t *testing.T) {
	for name, test := range map[string]struct {
		sentAfterReattach bool
		readDetached      int // the number of bytes to read while the connection is detached
	}{
		"all input is read while detached":    {readDetached: 4},
		"reattached at the urgent byte":       {readDetached: 2},
		"reattached before any input is read": {},
		"input is sent after reattaching":     {sentAfterReattach: true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLoop(t)
			c, peer := connect(t, l)
			if !c.Detach(true) {
				t.Fatal("Detach(true) = false, want true")
			}
			defer time.AfterFunc(waitTimeout, c.Reattach).Stop()
			if test.sentAfterReattach {
				c.Reattach()
			}
			sendAroundUrgentByte(t, peer)
			awaitEvents(t, l)
			var got []byte
			read := func(uintptr) bool {
				b := make([]byte, 8)
				n, _ := c.Read(b)
				got = append(got, b[:n]...)
				return n > 0
			}
			for len(got) < test.readDetached {
				if !c.ReadDetached(read) {
					t.Fatalf("no input followed %q", got)
				}
			}
			if want := "abcd"[:test.readDetached]; string(got) != want {
				t.Fatalf("read %q while detached, want %q", got, want)
			}
			c.Reattach()
			awaitEvents(t, l)
			startEcho(c, nil)
			expect(t, peer, "abcd"[test.readDetached:])
			send(t, peer, "next")
			expect(t, peer, "next")
		})
	}
}
