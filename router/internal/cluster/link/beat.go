package link

import (
	"encoding/binary"
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// kindBeat is the first byte of a heartbeat. Heartbeats are sent between the control messages.
const kindBeat byte = 0

// beatSize is the encoded size of a heartbeat: the kind byte and two timestamps.
const beatSize = 1 + 8 + 8

// cpuStarvedFlag is the additional byte in the heartbeat of a replica that is short of CPU.
const cpuStarvedFlag byte = 1

var errBeat = errors.New("heartbeat has a wrong length or a time in the future")

// beat is a heartbeat on the control connection of a link. Times are nanoseconds since the link
// came up at the sender, by the monotonic clock. They have no meaning for the other side, which
// only returns them.
type beat struct {
	sent uint64
	// echo returns the other side's timestamp from its latest heartbeat, which acknowledges that heartbeat. It is 0 if none
	// has arrived.
	echo uint64
	// cpuStarved announces that the next heartbeats may be late, because the sender is short of CPU.
	cpuStarved bool
}

// appendBeat encodes a heartbeat.
func appendBeat(dst []byte, b beat) []byte {
	dst = append(dst, kindBeat)
	dst = binary.BigEndian.AppendUint64(dst, b.sent)
	dst = binary.BigEndian.AppendUint64(dst, b.echo)
	if b.cpuStarved {
		dst = append(dst, cpuStarvedFlag)
	}
	return dst
}

// parseBeat decodes a heartbeat that appendBeat has encoded.
func parseBeat(b []byte) (beat, error) {
	slow := len(b) == beatSize+1 && b[beatSize] == cpuStarvedFlag
	if len(b) != beatSize && !slow || b[0] != kindBeat {
		return beat{}, errBeat
	}
	return beat{sent: binary.BigEndian.Uint64(b[1:]), echo: binary.BigEndian.Uint64(b[9:]), cpuStarved: slow}, nil
}

func isBeat(b []byte) bool { return len(b) > 0 && b[0] == kindBeat }

// clock returns the timestamp for an outgoing heartbeat: the nanoseconds since the link came up, and at least 1.
func (l *Link) clock() uint64 { return uint64(max(1, time.Since(l.UpSince))) }

// sendBeat sends a heartbeat, which echoes the latest heartbeat received. The calling goroutine writes it if possible, since
// the writer goroutine may have to wait for a CPU.
func (l *Link) sendBeat(via *backlog.Via, slow bool) error {
	defer via.Flush()
	l.control.urgent.Store(true)
	l.noteAnnouncement(slow)
	return l.control.append(via, beatSize+1, func(dst []byte) ([]byte, error) {
		return appendBeat(dst, beat{sent: l.clock(), echo: l.peerHeartbeatTime.Load(), cpuStarved: slow}), nil
	})
}

// onBeat handles a received heartbeat, on the goroutine that reads the control connection. Each heartbeat acknowledges one
// of this side's heartbeats. If that acknowledgement is new, the callback gets the time at which the acknowledged heartbeat
// was sent.
func (l *Link) onBeat(b []byte, confirmed func(sent time.Time)) error {
	x, err := parseBeat(b)
	if err != nil {
		return err
	}
	l.peerCPUStarved.Store(x.cpuStarved)
	l.peerHeartbeatTime.Store(max(l.peerHeartbeatTime.Load(), x.sent))
	switch {
	case x.echo > l.clock():
		return errBeat
	case x.echo > l.starvationNotice.confirmed.Load():
		l.starvationNotice.confirmed.Store(x.echo)
		confirmed(l.UpSince.Add(time.Duration(x.echo)))
	}
	return nil
}
