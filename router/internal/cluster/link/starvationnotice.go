package link

import (
	"sync/atomic"
	"time"
)

// starvationNotice tracks whether the other side has learned that this replica is short of CPU. Its fields are heartbeat
// timestamps (Link.clock).
type starvationNotice struct {
	// announced is the time since which all heartbeats have announced that this router is short of CPU, or 0. It is reset
	// before the first heartbeat without that flag is sent.
	announced atomic.Uint64
	// confirmed is the timestamp of the latest heartbeat that the other side has echoed.
	confirmed atomic.Uint64
}

// noteAnnouncement records whether the next heartbeat tells the other router that this one is short of CPU (slow), and so
// asks for a longer link timeout. The request is recorded only for a direct link whose TCP state can be read, because the
// other router grants it only while it sees this host's TCP acknowledgements; see [Link.silence].
func (l *Link) noteAnnouncement(slow bool) {
	heeded := false
	if slow && l.Direct() {
		_, heeded = l.control.tcpState()
	}
	if !heeded {
		l.starvationNotice.announced.Store(0)
		return
	}
	l.starvationNotice.announced.CompareAndSwap(0, l.clock())
}

// PatientUntil returns until when the other router keeps the link open even if this process sends no heartbeat, provided
// that the network works. That grace period applies once the other router has acknowledged that this one is short of CPU.
// Otherwise the result is the zero time.
func (l *Link) PatientUntil() time.Time {
	select {
	case <-l.Done:
		return time.Time{}
	default:
	}
	confirmed := l.starvationNotice.confirmed.Load()
	announced := l.starvationNotice.announced.Load()
	if announced == 0 || confirmed < announced {
		return time.Time{}
	}
	return l.UpSince.Add(time.Duration(confirmed) + slowGracePeriod)
}
