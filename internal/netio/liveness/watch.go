package liveness

import (
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

// Conn is the part of a client's connection that liveness checks use. No method blocks.
type Conn interface {
	// Attach sets the handle through which the connection reports its traffic to the liveness monitor; nil removes it. The
	// method Watch returns that handle.
	Attach(*Watch)
	Watch() *Watch
	// TCPState returns the kernel's state of the TCP connection, or false if that is not available.
	TCPState() (socket.TCPState, bool)
	// ProbeEvery sets the interval of TCP keep-alive. 0 restores the default.
	ProbeEvery(time.Duration)
	// Queued reports whether output has not reached the kernel yet.
	Queued() bool
	// Reading reports whether the router is waiting for input on the connection. It is false while back-pressure pauses
	// reading.
	Reading() bool
	// SetRawSocketPings sets whether the client is pinged if it uses RawSocket.
	SetRawSocketPings(bool)
	// CanPing reports whether the client is known to answer pings.
	CanPing() bool
	Ping()
	// BeginRoundTrip queues a ping behind all output, so that its pong shows that the client has read that output. If the
	// client cannot be pinged, the round trip never ends.
	BeginRoundTrip()
	// OpenRoundTrips returns how many of these pings the client has not answered.
	OpenRoundTrips() int
	// Drop ends the connection of a silent client.
	Drop(why string)
}

// Callee is the session whose connection the Monitor checks for liveness. Its methods are called by one goroutine at a time.
type Callee interface {
	// Limits returns the limits on silence that apply to the callee's registrations.
	Limits() Limits
	// SetUnreachable is called when the callee becomes unreachable, and when it answers again.
	SetUnreachable(bool)
	// HasRival reports whether another callee has registered one of the callee's procedures.
	HasRival() bool
	// GiveWay lets other callees take the callee's place. It is called when s changes, and regularly while s is not zero,
	// since such callees may arrive later. It reports whether a standby can take over only after the session has ended.
	GiveWay(s Silence) (blocksStandby bool)
	// HasUnansweredCall reports whether the callee has an unanswered call.
	HasUnansweredCall() bool
	// HasResendableCall reports whether the callee has an unanswered call that may be sent to another callee if this one becomes
	// unreachable.
	HasResendableCall() bool
	// ResendCallsElsewhere sends the callee's unanswered calls to other callees, as far as that is allowed. It is called at every check
	// while the callee is unreachable.
	ResendCallsElsewhere()
}

// Limits says how long a callee may be unreachable or unresponsive before its session is ended. 0 means no limit.
type Limits struct {
	Unreachable, Unresponsive time.Duration
	// Probed is true if the host of an idle callee is probed even without a limit. A failure is then known before the next
	// call, which can go to a standby. Probed never ends a session.
	Probed bool
}

// Min returns the stricter value of each limit.
func (l Limits) Min(o Limits) Limits {
	return Limits{
		Unreachable:  stricter(l.Unreachable, o.Unreachable),
		Unresponsive: stricter(l.Unresponsive, o.Unresponsive),
		Probed:       l.Probed || o.Probed,
	}
}

// endSession reports whether some silence ends the session.
func (l Limits) endSession() bool { return l.Unreachable != 0 || l.Unresponsive != 0 }

func stricter(a, b time.Duration) time.Duration {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// Watch is the handle through which a callee's connection notifies the Monitor of its traffic. Its methods may be called
// from any goroutine, and on nil.
type Watch struct {
	monitor        *Monitor
	conn           Conn
	callee         Callee
	state          atomic.Uint32
	hasNewInput    atomic.Bool // true if input has arrived since the last check
	suspicionLevel atomic.Uint32
	onResponse     atomic.Pointer[waiter]
	limitsChanged  atomic.Bool
	// mayHaveRival is set by NoteRival, and cleared when Callee.HasRival denies it.
	mayHaveRival atomic.Bool
	// pingedAt is when the unanswered ping was sent, in Unix nanoseconds, or 0. See PingedAt.
	pingedAt atomic.Int64
	// hostReachable is the callback of a ProbeHost that no check has seen yet.
	hostReachable atomic.Pointer[func()]
	dropped       atomic.Bool // true once the Monitor ends the connection
}

// The states of a Watch.
const (
	watchIdle    = iota // the monitor is not checking the callee
	watchChecked        // Wake was not called since the last check began
	watchWoken
)

// waiter is a node in the linked list of callbacks that WhenResponsive has registered.
type waiter struct {
	f    func()
	next *waiter
}

// Wake makes the Monitor check the callee until all output is acknowledged. It is called after output was queued.
func (w *Watch) Wake() {
	if w != nil && w.state.Load() != watchWoken && w.state.Swap(watchWoken) == watchIdle {
		w.monitor.add(w)
	}
}

// NoteLimitsChanged makes the Monitor read the callee's Limits again.
func (w *Watch) NoteLimitsChanged() {
	if w != nil {
		w.limitsChanged.Store(true)
		w.Wake()
	}
}

// PingedAt returns when the Monitor sent a ping that the callee has not answered, or the zero time. Time in which the router
// did not read the connection postpones the result.
func (w *Watch) PingedAt() time.Time {
	if w == nil {
		return time.Time{}
	}
	at := w.pingedAt.Load()
	if at == 0 {
		return time.Time{}
	}
	return time.Unix(0, at)
}

// Input records that bytes have arrived.
func (w *Watch) Input() {
	if w == nil {
		return
	}
	if !w.hasNewInput.Load() {
		w.hasNewInput.Store(true)
	}
	if w.onResponse.Load() != nil {
		for next := w.onResponse.Swap(nil); next != nil; next = next.next {
			go next.f()
		}
	}
}

// WhenResponsive pings the callee and calls f at its next input, which may never come. It calls f at
// once for a callee that cannot be pinged.
func (w *Watch) WhenResponsive(f func()) {
	if w == nil || !w.conn.CanPing() {
		f()
		return
	}
	first := &waiter{f, w.onResponse.Load()}
	for !w.onResponse.CompareAndSwap(first.next, first) {
		first.next = w.onResponse.Load()
	}
	w.conn.Ping()
}
