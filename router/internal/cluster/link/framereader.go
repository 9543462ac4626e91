package link

import (
	"encoding/binary"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

const (
	// readBufferMin is the initial size of the read buffer. readBufferMax is its size after a larger
	// frame has arrived. Frames that fit are returned without a copy.
	readBufferMin = 64 << 10
	readBufferMax = 256 << 10
)

// frameReader reads the frames of a stream.
type frameReader struct {
	conn      io.Reader
	max       uint32      // largest frame, in bytes
	onReceive func()      // called after each read that returned data; may be nil
	via       backlog.Via // collects the writes that the reading goroutine defers
	buf       []byte
	r, w      int    // buf[r:w] has arrived and was not returned yet
	large     []byte // for frames that are larger than buf
	// reads is incremented when a read begins and when it ends, so it is odd while the reader waits for data.
	reads atomic.Uint64
}

// next returns the next frame. It is valid until the next call.
func (in *frameReader) next() ([]byte, error) {
	if in.buf == nil {
		in.buf = make([]byte, readBufferMin)
	}
	for in.w-in.r < 4 {
		if err := in.fill(); err != nil {
			return nil, err
		}
	}
	size := binary.BigEndian.Uint32(in.buf[in.r:])
	if size > in.max {
		return nil, fmt.Errorf("frame of %d bytes, at most %d are allowed", size, in.max)
	}
	n := int(size)
	if 4+n > readBufferMax {
		in.r += 4
		return in.readLarge(n)
	}
	if 4+n > len(in.buf) {
		b := make([]byte, readBufferMax)
		in.r, in.w, in.buf = 0, copy(b, in.buf[in.r:in.w]), b
	}
	for in.w-in.r < 4+n {
		if err := in.fill(); err != nil {
			return nil, err
		}
	}
	frame := in.buf[in.r+4 : in.r+4+n : in.r+4+n]
	in.r += 4 + n
	return frame, nil
}

// release frees the buffers after reading has ended, because a registry.Member keeps a reference to its last link.
func (in *frameReader) release() {
	in.buf = nil
	in.large = nil
	in.r = 0
	in.w = 0
}

// buffered reports whether next can return a frame without reading.
func (in *frameReader) buffered() bool {
	waiting := in.w - in.r
	return waiting >= 4 && uint64(waiting) >= 4+uint64(binary.BigEndian.Uint32(in.buf[in.r:]))
}

// fill reads once. Remaining data is moved to the front if less than half of the buffer is free
// behind it.
func (in *frameReader) fill() error {
	switch {
	case in.r == in.w:
		in.r, in.w = 0, 0
	case in.w > len(in.buf)/2:
		in.w = copy(in.buf, in.buf[in.r:in.w])
		in.r = 0
	}
	n, err := in.read(in.buf[in.w:])
	in.w += n
	return err
}

func (in *frameReader) read(b []byte) (int, error) {
	in.via.Flush()
	in.reads.Add(1)
	n, err := in.conn.Read(b)
	in.reads.Add(1)
	if n == 0 {
		return 0, err
	}
	if in.onReceive != nil {
		in.onReceive()
	}
	return n, nil // the next read returns the error again
}

// readLarge reads a frame that is larger than the buffer. Memory grows with the data that arrives,
// not with the announced size. It is reused for the next frame unless it is very large.
func (in *frameReader) readLarge(n int) ([]byte, error) {
	b := in.large
	if in.large = nil; b == nil {
		b = make([]byte, 0, 2*readBufferMax)
	}
	b = append(b[:0], in.buf[in.r:in.w]...)
	in.r, in.w = 0, 0
	for len(b) < n {
		if len(b) == cap(b) {
			b = append(make([]byte, 0, 2*len(b)), b...)
		}
		got, err := in.read(b[len(b):min(n, cap(b))])
		if err != nil {
			return nil, err
		}
		b = b[:len(b)+got]
	}
	if cap(b) <= 1<<20 {
		in.large = b
	}
	return b, nil
}
