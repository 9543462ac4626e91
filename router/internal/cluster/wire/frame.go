package wire

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Message is one of the types of this package that can be sent.
type Message interface {
	// Frame returns the message in the layout that all kinds share.
	Frame() Frame
}

// Frame is a message of any kind, in the layout in which it is encoded. Its fields are named for their most common use.
type Frame struct {
	// Via batches the writes of the goroutine that sends or has received the frame, if that goroutine reads a connection. It
	// may be nil, and is not encoded.
	Via  *backlog.Via
	Kind Kind

	reason    waiting.Reason
	bits      uint8 // boolean fields of the message; Append adds bitNamed if procedure has a name
	flags     uint8
	timeout   uint32
	number    uint64
	origin    uint64
	procedure Procedure
	stamp     uint64
	epoch     uint64
	seq       uint64
	realm     string
	text      string
	details   wamp.Dict
	options   wamp.Dict
	skips     SkippedCallees
	payload   wamp.Payload
}

// The values of Frame.bits. Each kind of frame gives the first three its own meaning.
const (
	bitFirst = 1 << iota
	bitSecond
	bitThird
	bitNamed
)

// bit returns b if set is true, and 0 otherwise.
func bit(b uint8, set bool) uint8 {
	if set {
		return b
	}
	return 0
}

func (f *Frame) has(b uint8) bool { return f.bits&b != 0 }

// Frame implements Message, so that a frame can be forwarded as it is.
func (f Frame) Frame() Frame { return f }

// Copy returns a deep copy of the frame, so that another goroutine can use it later. It omits Via, which belongs to the
// current goroutine.
func (f *Frame) Copy() *Frame {
	c := *f
	c.Via = nil
	c.procedure.cached = nil
	c.procedure.Name.Realm = strings.Clone(f.procedure.Name.Realm)
	c.procedure.Name.URI = strings.Clone(f.procedure.Name.URI)
	c.realm = strings.Clone(f.realm)
	c.text = strings.Clone(f.text)
	c.details = f.details.Clone()
	c.options = f.options.Clone()
	c.skips = bytes.Clone(f.skips)
	c.payload = f.payload.Clone()
	return &c
}

// ContentSize returns the size of the details and the payload.
func (f *Frame) ContentSize() int { return len(f.details.Raw) + f.payload.Size() }

// String describes the frame for a trace.
func (f *Frame) String() string {
	return fmt.Sprintf("%v %d, reason %d, epoch %d seq %d stamp %d %s", f.Kind, f.number, f.reason, f.epoch, f.seq, f.stamp, f.text)
}

// boolToUint returns 1 for true and 0 for false.
func boolToUint(set bool) uint64 { return uint64(bit(1, set)) }
