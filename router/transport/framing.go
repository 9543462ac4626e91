package transport

// frameKind is the type of a WebSocket or RawSocket frame.
type frameKind uint8

const (
	frameData frameKind = iota
	frameContinued
	framePing
	framePong
	frameClose
	frameDeflated // a compressed data frame; used only for sending
)

// frame is a parsed frame header.
type frame struct {
	kind   frameKind
	fin    bool // last frame of its message
	masked bool
	// deflated: the message is compressed (permessage-deflate).
	deflated bool
	mask     [4]byte
	header   int // size of the header in bytes
	length   int // bytes of payload
}

// framing parses and writes the frame headers of one transport.
type framing interface {
	// parse reads the frame header at the start of b into f. ok is false if b is too short. It returns a *ProtocolError if
	// the frame exceeds the size limit or violates the transport's protocol.
	parse(b []byte, most *sizeLimit, f *frame) (ok bool, err error)
	// headerSize returns the size of the header of a frame with n bytes of payload.
	headerSize(n int) int
	// writeHeader writes the header into the first bytes of b. The payload follows it, and is masked where
	// the transport requires that.
	writeHeader(b []byte, kind frameKind, payload int)
	// maxPayload returns the largest payload that the peer accepts.
	maxPayload() int
}
