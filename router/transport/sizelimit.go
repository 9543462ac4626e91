package transport

import (
	"bytes"
	"compress/flate"
	"errors"
	"io"
	"math"

	"github.com/gobwas/ws"
)

// sizeLimit is the maximum size of a received message, with the name of the option that sets it. A connection has a small
// limit until its session is open, so that unauthenticated clients cannot fill the memory. After that, MaxMessage applies.
type sizeLimit struct {
	bytes int
	name  string
}

// exceeded returns the error for a message of n bytes.
func (l *sizeLimit) exceeded(n uint64) error {
	return protocolError(CloseTooBig, "a message of %d bytes is above the limit of %d (%s)", n, l.bytes, l.name)
}

// noteOversized adds the first bytes of an oversized message to the read error, so that the dealer can find the call that
// the message answers. It adds none for a batch, whose first message need not be the large one.
func (cn *conn) noteOversized() {
	in := &cn.in
	broken, ownError := errors.AsType[*ProtocolError](in.err)
	if !ownError || broken.Oversized != nil {
		return
	}
	head, deflated := in.fragments, in.deflated
	if !in.inFragmentedMessage {
		head, deflated = cn.beginningOfFrame()
	}
	switch {
	case cn.packing != nil && cn.packing.batch != unbatched:
		head = nil
	case deflated:
		head, _ = io.ReadAll(io.LimitReader(flate.NewReaderDict(bytes.NewReader(head), cn.packing.deflate.window), oversizeHeadSize))
	}
	attachOversizedPrefix(in.err, head)
}

// beginningOfFrame returns the part of the next frame's payload that has arrived, unmasked.
func (cn *conn) beginningOfFrame() (payload []byte, deflated bool) {
	arrived := cn.in.buf[cn.in.r:cn.in.w]
	var f frame
	_, _ = cn.framing.parse(arrived, &sizeLimit{bytes: math.MaxInt}, &f) // f is filled even if RawSocket refuses the length
	if f.header == 0 {
		return nil, false
	}
	payload = arrived[f.header:]
	if f.masked {
		ws.Cipher(payload, f.mask, 0)
	}
	return payload, f.deflated
}

// setSizes computes the size limits for messages that are received before and after the session opens.
func (c *Config) setSizes() {
	c.sessionLimit = sizeLimit{c.MaxMessage, "limits.messageSize"}
	c.handshakeLimit = c.sessionLimit
	if c.HandshakeSize > 0 && c.HandshakeSize < c.MaxMessage {
		c.handshakeLimit = sizeLimit{c.HandshakeSize, "limits.handshakeSize until a session is open"}
	}
}
