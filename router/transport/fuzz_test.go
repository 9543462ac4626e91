package transport

import (
	"bytes"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// scriptedConn is a connection that returns prepared input, at most chunk bytes per read.
type scriptedConn struct {
	net.Conn // stays nil, because only the methods below are called
	input    *bytes.Reader
	chunk    int
}

func (s *scriptedConn) Read(b []byte) (int, error)       { return s.input.Read(b[:min(len(b), s.chunk)]) }
func (s *scriptedConn) Write(b []byte) (int, error)      { return len(b), nil }
func (s *scriptedConn) Close() error                     { return nil }
func (s *scriptedConn) SetReadDeadline(time.Time) error  { return nil }
func (s *scriptedConn) SetWriteDeadline(time.Time) error { return nil }

// replay returns all messages that are read from input, and the error that ends the reading.
func replay(t testing.TB, l connParams, limit int, input []byte, chunk int) (messages []string, err error) {
	cfg := Config{MaxMessage: limit}.withDefaults()
	l.nc, l.format = &scriptedConn{input: bytes.NewReader(input), chunk: chunk}, wamp.JSON
	p := newConn(l, cfg, new(Stats), newWatcher(time.Second))
	defer func() { p.Close(); <-p.done }()
	for {
		b, err := p.ReadMessage()
		if err != nil {
			var pe *ProtocolError
			if !errors.As(err, &pe) && !errors.As(err, new(*CloseError)) && err != io.EOF && !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Fatalf("unexpected error %v", err)
			}
			return messages, err
		}
		if len(b) > limit {
			t.Fatalf("a message of %d bytes passes a limit of %d", len(b), limit)
		}
		messages = append(messages, string(b))
	}
}

// FuzzFrames checks that the chunking of the input does not change the messages, that none exceeds the limit, and that reading ends
// with a known error. It covers RawSocket, long-poll, and WebSocket with and without compression and batching.
func FuzzFrames(f *testing.F) {
	const limit = 2048
	webSocket := func(k batching, d *deflater) connParams {
		return connParams{kind: WebSocket, framing: newWSFraming(wamp.JSON, false, d != nil), packing: newPacking(k, d)}
	}
	z := &Compression{Level: 1, MinSize: 1}
	ways := []func() connParams{
		func() connParams {
			return connParams{kind: RawSocket, framing: newRawFraming(rawLengthCode(limit), 15)}
		},
		func() connParams { return webSocket(unbatched, nil) },
		func() connParams { return webSocket(unbatched, &deflater{cfg: z}) },
		func() connParams { return webSocket(unbatched, &deflater{cfg: z, inputTakeover: true}) },
		func() connParams { return webSocket(batchLines, nil) },
		func() connParams { return webSocket(batchLengths, nil) },
		func() connParams { return webSocket(batchLengths, &deflater{cfg: z, inputTakeover: true}) },
		func() connParams { return connParams{kind: LongPoll, framing: &pollFraming{}} },
	}
	f.Add([]byte("\x00\x00\x00\x02[]\x01\x00\x00\x01x\x02\x00\x00\x00"), uint8(0))
	f.Add([]byte("\x00\x00\x00\x02["), uint8(0))
	f.Add([]byte("\x00\xff\xff\xff["), uint8(0))
	f.Add([]byte("\x08\x00\x00\x00["), uint8(0))
	f.Add([]byte(masked(0x81, "[1]")+masked(0x01, "[")+masked(0x89, "p")+masked(0x80, "]")+masked(0x88, "\x03\xe8bye")), uint8(1))
	f.Add([]byte(masked(0x81, strings.Repeat("x", 300))), uint8(1))
	f.Add([]byte("\x81\xff\xff\xff\xff\xff\xff\xff\xff\xff\x00\x00\x00\x00"), uint8(1))
	f.Add([]byte(masked(0xc1, deflated(f, "[1]"))+masked(0x41, deflated(f, "[1]")[:2])+masked(0x80, deflated(f, "[1]")[2:])), uint8(3))
	f.Add([]byte(masked(0x81, "[1]\x1e[2]\x18")), uint8(4))
	f.Add([]byte(masked(0x81, "\x00\x00\x00\x01a\x00\x00\x00\x00")), uint8(5))
	f.Add([]byte(masked(0xc1, deflated(f, "\x00\x00\x00\x01a"))), uint8(6))
	f.Fuzz(func(t *testing.T, input []byte, way uint8) {
		line := ways[int(way)%len(ways)]
		whole, err := replay(t, line(), limit, input, len(input)+1)
		for _, chunk := range []int{1, 7, 600} {
			parts, partsErr := replay(t, line(), limit, input, chunk)
			if strings.Join(parts, "|") != strings.Join(whole, "|") || partsErr.Error() != err.Error() {
				t.Fatalf("read %d bytes at a time: %q, %v; at once: %q, %v", chunk, parts, partsErr, whole, err)
			}
		}
	})
}

// FuzzSplit checks that the messages of an accepted batch can be joined into the same batch again.
func FuzzSplit(f *testing.F) {
	f.Add([]byte("[1]\x1e[2]\x1e"), false)
	f.Add([]byte("\x00\x00\x00\x01a\x00\x00\x00\x00"), true)
	f.Add([]byte("\xff\xff\xff\xffa"), true)
	f.Fuzz(func(t *testing.T, batch []byte, binary bool) {
		k := batchLines
		if binary {
			k = batchLengths
		}
		var again []byte
		for rest := batch; len(rest) > 0; {
			message, left, sep, err := k.split(rest)
			if err != nil {
				return
			}
			start := len(again)
			again = k.close(append(k.open(again), message...), start, sep)
			rest = left
		}
		if !bytes.Equal(again, batch) {
			t.Fatalf("the batch %q becomes %q after splitting and joining", batch, again)
		}
	})
}

// FuzzFirstBytes checks that the server answers or closes a new connection for any input, and keeps serving.
func FuzzFirstBytes(f *testing.F) {
	for _, s := range []string{"", "\x7f\xf1\x00\x00", "\x7f\x00\x00\x00", "GET / HTTP/1.1\r\nHost: x\r\n\r\n", upgradeRequest + "\r\n", upgradeRequest + "Sec-WebSocket-Protocol: wamp.2.json\r\n\r\n"} {
		f.Add([]byte(s), []byte("\x00\x00\x00\x02[]"))
	}
	s := &Server{Handler: echo, Config: Config{HandshakeTimeout: 100 * time.Millisecond}}
	address := startServer(f, s)
	f.Fuzz(func(t *testing.T, first, then []byte) {
		nc := connect(t, address)
		_, _ = nc.Write(first)
		_, _ = nc.Write(then)
		_ = nc.(*net.TCPConn).CloseWrite()
		_, _ = io.Copy(io.Discard, nc)
		_ = nc.Close()
	})
}
