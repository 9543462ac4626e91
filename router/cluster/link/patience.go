package link

import (
	"sync/atomic"
	"time"
)

// patience tracks whether the other side knows that this replica is slow. Its times are those of heartbeats.
type patience struct {
	// announced is the time from which on all heartbeats have announced that this replica is slow, or 0. It is reset before a
	// heartbeat withdraws the announcement.
	announced atomic.Uint64
	// confirmed is the latest heartbeat that the other side has confirmed.
	confirmed atomic.Uint64
}

// noteAnnouncement records a heartbeat that is about to be sent. The other side heeds the announcement only if it sees the
// acknowledgements of this replica's kernel; see [Link.silence].
func (l *Link) noteAnnouncement(slow bool) {
	heeded := false
	if slow && l.Direct() {
		_, heeded = l.control.tcpState()
	}
	if !heeded {
		l.patience.announced.Store(0)
		return
	}
	l.patience.announced.CompareAndSwap(0, l.clock())
}

// PatientUntil returns until when the other side keeps the link even if this process does not run, provided that the network
// works. It returns the zero time unless that side has confirmed a heartbeat which announced that this replica is slow.
func (l *Link) PatientUntil() time.Time {
	select {
	case <-l.Done:
		return time.Time{}
	default:
	}
	confirmed := l.patience.confirmed.Load()
	announced := l.patience.announced.Load()
	if announced == 0 || confirmed < announced {
		return time.Time{}
	}
	return l.UpSince.Add(time.Duration(confirmed) + slowPatience)
}
