package link

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/timegrid"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

const (
	// HeartbeatInterval is the interval between heartbeats. They are most of the traffic between idle replicas. With half
	// the interval, each replica in a cluster of nine would send more than 10 kB/s.
	HeartbeatInterval = 200 * time.Millisecond
	// SilentAfter is how long a link may be silent before new calls avoid it. By then two heartbeats
	// are missing.
	SilentAfter = 500 * time.Millisecond
	// CheckInterval is how often a link checks whether the other router has fallen silent.
	CheckInterval = 50 * time.Millisecond
	// maxBatch is the maximum number of control messages in one call of Handler.Messages, since other work waits meanwhile.
	maxBatch = 256
)

// Link connects this replica with another one. It has one connection for the control protocol and
// one for calls. If either breaks, both are closed.
type Link struct {
	To                member.ID
	Replica           string
	id                uint64 // a random number that identifies the link at both routers
	RelayedBy         string // the replica that relays the link, or relayed it at first
	control           *stream
	calls             *stream
	UpSince           time.Time
	lastReceived      atomic.Int64        // when data last arrived, in nanoseconds since the link came up
	peerHeartbeatTime atomic.Uint64       // the timestamp in the other side's latest heartbeat
	peerCPUStarved    atomic.Bool         // true if the other side has announced a lack of CPU
	starvationNotice  starvationNotice    // whether the other router knows that this one is short of CPU
	starvation        *starvationDetector // detects a lack of CPU here; shared by the links of a Mesh
	// paddings records the routers whose handshakes are padded, to test whether the network path to them drops large
	// packets. The links of a Mesh share it.
	paddings        *handshakePaddings
	largePingDue    atomic.Bool   // true if a ping should test the path for large packets
	movedStreams    atomic.Int32  // how many relayed connections were replaced by direct ones
	handlingControl atomic.Bool   // control messages are being handled, so later data is not read yet
	Done            chan struct{} // closed when the link is broken
	Ended           chan struct{} // closed when Run returns
	once            sync.Once
	reason          error
	// lifeline is the latest lifeline to the other router, or nil if that router accepts none.
	lifeline atomic.Pointer[lifeline]
}

// FromConns returns a link over connections whose handshake is complete.
func FromConns(to member.ID, replica string, control, calls net.Conn) *Link {
	return newLink(to, replica, newStream(control, maxControl), newStream(calls, maxFrame))
}

func newLink(to member.ID, replica string, control, calls *stream) *Link {
	l := &Link{To: to, Replica: replica, control: control, calls: calls, UpSince: time.Now(), Done: make(chan struct{}), Ended: make(chan struct{})}
	l.starvation = &starvationDetector{}
	l.paddings = &handshakePaddings{}
	l.noteReceived()
	control.in.onReceive, calls.in.onReceive = l.noteReceived, l.noteReceived
	return l
}

// Version returns the protocol version that both sides use.
func (l *Link) Version() int { return l.control.protocol }

// Direct reports whether no relay is between the two replicas.
func (l *Link) Direct() bool { return l.RelayedBy == "" || l.movedStreams.Load() == 2 }

// switchToDirect replaces one of the link's relayed connections by a direct one.
func (l *Link) switchToDirect(calls bool, to *stream) error {
	s := l.control
	if calls {
		s = l.calls
	}
	if err := s.switchTo(to); err != nil {
		return err
	}
	l.movedStreams.Add(1)
	return nil
}

// noteReceived records the current time as the other router's last sign of life.
func (l *Link) noteReceived() { l.lastReceived.Store(int64(time.Since(l.UpSince))) }

// Handler handles the events of a link. Different functions are called by different goroutines, but
// each one by one goroutine at a time.
type Handler struct {
	// Messages handles the control messages of one read, or a part of them. Frame handles a frame
	// for calls. The slices are valid only during the call. An error breaks the link.
	Messages func([][]byte) error
	Frame    func(b []byte, via *backlog.Via) error
	// Silent is called with true when nothing has arrived for SilentAfter (longer if Timeout is raised), and with false when
	// data arrives again.
	Silent func(bool)
	// Confirmed is called when the other side has confirmed everything that was sent until this time.
	Confirmed func(sent time.Time)
	// Throttled reports whether a CPU limit holds this replica back. It may be nil, and must not block.
	Throttled func() bool
	// Timeout is how long the other side may be silent before the link is closed. The minimum is member.BreakAfter.
	Timeout time.Duration
	// Grid aligns the link's checks with other periodic work.
	Grid timegrid.Grid
	// Ping sends a frame that the other side answers. If large is true, the frame and its answer are larger than one packet.
	// Ping must not block. If it is nil, dead connections are not detected.
	Ping func(via *backlog.Via, large bool)
}

// Close closes the link. Run returns the error that was passed to the first call of Close.
func (l *Link) Close(why error) {
	l.once.Do(func() {
		l.reason = why
		l.control.close()
		l.calls.close()
		close(l.Done)
	})
}

// Reason returns why the link was closed. It may only be called after the channel Done is closed.
func (l *Link) Reason() error { return l.reason }

// SendFrame appends a frame of about size bytes to the connection for calls. If via is not nil, the
// write may wait until it is flushed. SendFrame never blocks. It reports false if the link is
// closed.
func (l *Link) SendFrame(via *backlog.Via, size int, encode func(dst []byte) ([]byte, error)) bool {
	return l.calls.append(via, size, encode) == nil
}

// Full reports whether too many bytes are waiting to be sent on the connection for calls.
func (l *Link) Full() bool { return l.calls.full() }

// FullFor is like Full for a frame of about size bytes. Much larger frames do not fill the link for a small one.
func (l *Link) FullFor(size int) bool { return l.calls.fullFor(size) }

// WaitRoom blocks until the link is no longer full, or is closed.
func (l *Link) WaitRoom(ctx context.Context) error { return l.calls.waitNotFull(ctx) }

// QueueControl buffers a control message. Its first byte must not be 0, which marks a heartbeat. The caller must call
// FlushControl after its last message.
func (l *Link) QueueControl(encode func(dst []byte) ([]byte, error)) {
	if err := l.control.queue(0, encode); err != nil {
		l.Close(err)
	}
}

// FlushControl sends the queued control messages. If now is true, the calling goroutine writes as much as it can without
// blocking. The link's writer goroutine sends the rest. FlushControl never blocks.
func (l *Link) FlushControl(now bool) { l.control.Flush(now) }

// Run serves the link until it breaks. It returns after all of its goroutines have ended.
func (l *Link) Run(user Handler) error {
	defer close(l.Ended)
	defer l.control.in.release()
	defer l.calls.in.release()
	var wg sync.WaitGroup
	serve := func(f func() error) {
		wg.Go(func() { l.Close(f()) })
	}
	serve(l.control.write)
	serve(l.calls.write)
	serve(func() error {
		// The batch holds messages of a single read only, because the next read overwrites them.
		var batch [][]byte
		for {
			b, err := l.control.in.next()
			if err != nil {
				return err
			}
			moved := len(b) == 0
			beat := isBeat(b)
			if !beat && !moved {
				batch = append(batch, b)
			}
			// Answering a heartbeat acknowledges all messages that arrived before it, so handle those messages first.
			if len(batch) > 0 && (beat || len(batch) == maxBatch || !l.control.in.buffered()) {
				l.handlingControl.Store(true)
				if err := user.Messages(batch); err != nil {
					return err
				}
				l.noteReceived()
				l.handlingControl.Store(false)
				clear(batch)
				batch = batch[:0]
			}
			if moved {
				if err := l.control.switchReader(); err != nil {
					return err
				}
			}
			if beat {
				if err := l.onBeat(b, user.Confirmed); err != nil {
					return err
				}
			}
		}
	})
	serve(func() error {
		via := &l.calls.in.via
		via.SetLinkReader()
		defer via.Flush()
		for {
			b, err := l.calls.in.next()
			if err != nil {
				return err
			}
			if len(b) == 0 {
				if err := l.calls.switchReader(); err != nil {
					return err
				}
				continue
			}
			// A goroutine that reads many messages at once normally leaves the resulting writes to the writer goroutines.
			// This reader deliberately omits via.Received, so that it does these writes itself. They go to many client
			// connections, and waking a writer goroutine for each costs more than the writes.
			if err := user.Frame(b, via); err != nil {
				return err
			}
		}
	})
	// Call user.Silent on its own goroutine: it may wait for a lock, which must not delay heartbeats.
	silences := make(chan bool, 1)
	wg.Go(func() {
		for silent := range silences {
			user.Silent(silent)
		}
	})
	wg.Go(func() {
		defer close(silences)
		err := l.monitor(&user, silences)
		l.paddings.noteLinkError(l, err) // before Close, so that the next handshake can already test for dropped large packets
		l.Close(err)
	})
	wg.Wait()
	return l.reason
}
