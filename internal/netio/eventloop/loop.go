package eventloop

import (
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// Reader handles the input of one connection. Its method Step is never called concurrently.
type Reader interface {
	// Via returns the backlog.Via that batches the writes of Step.
	Via() *backlog.Via
	// Step handles a bounded amount of input.
	Step() NextStep
}

// NextStep says when the loop should call a Reader's Step again.
type NextStep uint8

const (
	// Never means that Step is not called again.
	Never NextStep = iota
	// OnInput requests a call of Reader.Step as soon as Conn.Read would not return ErrWouldBlock.
	OnInput
	// AfterOthers requests a call of Reader.Step after other connections have been served, because the reader has input left.
	AfterOthers
)

// stallCheckInterval is how often a busy event loop is checked for a blocked call of Reader.Step.
const stallCheckInterval = 10 * time.Millisecond

// Loop reads many connections with one epoll instance. Its methods may be called from any goroutine.
type Loop struct {
	poller   *poller
	watchdog *time.Timer
	stalls   *atomic.Uint64
	// quietPasses counts the consecutive passes of the event loop that served at most one connection. detachedConns counts
	// the connections that wait for input in Go's poller instead of the loop. See detach.go.
	quietPasses, detachedConns atomic.Int32
	floodReaders               floodReaders

	mu     sync.Mutex // locked after Conn.mu
	conns  map[uint64]*Conn
	lastID uint64
	schedule
	flushes             []backlog.Flusher // the connections to flush at the end of the pass
	runners             int
	polling             bool   // a goroutine is using the poller
	asleep              bool   // the polling goroutine is blocked, and must be woken for other work
	progress            uint64 // counts calls of Reader.Step, flushes and polls, so that a stall can be detected
	progressAtLastCheck uint64 // progress at the last check of the watchdog
	watchdogRunning     bool   // the watchdog timer is running
	closing             bool
	ended               bool
}

// New starts a loop. It returns errors.ErrUnsupported on systems other than Linux. The loop increments stalls whenever it
// makes no progress for stallCheckInterval.
func New(stalls *atomic.Uint64) (*Loop, error) {
	p, err := newPoller()
	if err != nil {
		return nil, err
	}
	l := &Loop{poller: p, stalls: stalls, conns: map[uint64]*Conn{}, watchdogRunning: true}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.watchdog = time.AfterFunc(stallCheckInterval, l.checkStall)
	l.addRunner()
	return l, nil
}

// Adopt moves the socket of nc to the loop and closes nc, which must not be in use. After an error nc is
// unchanged.
func (l *Loop) Adopt(nc *net.TCPConn) (*Conn, error) {
	fd, err := duplicate(nc)
	if err != nil {
		return nil, err
	}
	c := &Conn{loop: l, fd: fd, local: nc.LocalAddr(), remote: nc.RemoteAddr(), readable: true}
	c.input.L = &c.mu
	if !l.add(c) {
		closeSocket(fd)
		return nil, net.ErrClosed
	}
	if err := l.poller.add(fd, c.id); err != nil {
		_ = c.Close()
		return nil, err
	}
	_ = nc.Close()
	return c, nil
}

func (l *Loop) add(c *Conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closing {
		return false
	}
	l.lastID++
	c.id = l.lastID
	l.conns[c.id] = c
	return true
}

func (l *Loop) remove(c *Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.conns, c.id)
	if l.closing {
		l.wake()
	}
}

// Close ends the loop as soon as its connections are closed. It returns at once.
func (l *Loop) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closing = true
	l.wake()
}

// enqueue queues an open connection for a call of Reader.Step.
func (l *Loop) enqueue(c *Conn, next NextStep) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.push(c, next)
	l.wake()
}

// wake interrupts the loop's wait for epoll events. Called with mu held.
func (l *Loop) wake() {
	if l.asleep {
		l.asleep = false
		l.poller.wake()
	}
}

// addRunner starts another goroutine that runs the loop. Called with mu held.
func (l *Loop) addRunner() {
	l.runners++
	go (&runner{Loop: l}).run()
}

// startWatchdog starts the timer that detects a stalled loop, unless it is running. Called with mu held.
func (l *Loop) startWatchdog() {
	if !l.watchdogRunning {
		l.watchdogRunning = true
		l.watchdog.Reset(stallCheckInterval)
	}
}

// checkStall starts another goroutine for the loop if the loop is busy but has made no progress since the last check.
func (l *Loop) checkStall() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.watchdogRunning = false
	still := l.progress == l.progressAtLastCheck
	if l.ended || still && l.polling {
		return
	}
	if still {
		l.stalls.Add(1)
		l.addRunner()
	}
	l.progressAtLastCheck = l.progress
	l.startWatchdog()
}
