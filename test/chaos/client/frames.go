package client

import (
	"errors"
	"fmt"
	"io"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These constants are defined in the WAMP advanced profile, section "RawSocket Transport".
const (
	magic       = 0x7f
	maxSize     = 0xf0 // announces a maximum message size of 16 MiB
	messagePack = 0x02

	headerSize   = 4
	messageFrame = 0
	pingFrame    = 1
	pongFrame    = 2
)

// appendFrame appends a message with its header.
func appendFrame(dst []byte, m *wamp.Message) []byte {
	start := len(dst)
	dst = wamp.Append(append(dst, messageFrame, 0, 0, 0), wamp.MessagePack, m)
	putSize(dst[start:])
	return dst
}

// pongTo returns the answer to a ping.
func pongTo(content []byte) []byte {
	frame := append([]byte{pongFrame, 0, 0, 0}, content...)
	putSize(frame)
	return frame
}

func putSize(frame []byte) {
	n := len(frame) - headerSize
	frame[1], frame[2], frame[3] = byte(n>>16), byte(n>>8), byte(n)
}

// input reads frames from a connection through a buffer, so that one read can deliver many frames.
type input struct {
	r          io.Reader
	b          []byte
	start, end int
}

// need reads until n bytes are buffered.
func (in *input) need(n int) error {
	if in.start == in.end {
		in.start, in.end = 0, 0
	}
	if in.start+n > len(in.b) {
		b := in.b
		if n > len(b) {
			b = make([]byte, 2*n)
		}
		in.end = copy(b, in.b[in.start:in.end])
		in.b, in.start = b, 0
	}
	for in.end-in.start < n {
		got, err := in.r.Read(in.b[in.end:])
		in.end += got
		if err != nil && in.end-in.start < n {
			return err
		}
	}
	return nil
}

func (in *input) take(n int) []byte {
	b := in.b[in.start : in.start+n]
	in.start += n
	return b
}

// next returns the next frame. Its content is valid until the next call.
func (in *input) next() (kind byte, content []byte, err error) {
	if err := in.need(headerSize); err != nil {
		return 0, nil, err
	}
	header := in.b[in.start:]
	n := int(header[1])<<16 | int(header[2])<<8 | int(header[3])
	if err := in.need(headerSize + n); err != nil {
		return 0, nil, err
	}
	frame := in.take(headerSize + n)
	return frame[0], frame[headerSize:], nil
}

func (in *input) handshake() error {
	if err := in.need(headerSize); err != nil {
		return err
	}
	if answer := in.take(headerSize); answer[0] != magic || answer[1]&0x0f != messagePack {
		return fmt.Errorf("the router answered the RawSocket handshake with %x", answer)
	}
	return nil
}

var errFrame = errors.New("the router sent a frame of no kind that RawSocket knows")
