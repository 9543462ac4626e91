package limits_test

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// floodPatience is how long a client waits for a router that does not read from it.
	floodPatience = 500 * time.Millisecond
	floodPiece    = 256 << 10
)

// flooder is a client that follows a plan, whatever the router answers.
type flooder struct {
	net.Conn
	format wamp.Format
	web    bool
	tag    string
	// given and invoked are the latest IDs from the router, so that some requests refer to something that exists.
	given, invoked atomic.Uint64
	request        uint64
	sent           *atomic.Int64 // sent counts the bytes that all clients have sent.
	got            func(m *wamp.Message)
}

// wave is a number of clients that flood a router at the same time.
type wave struct {
	address string
	end     time.Time
	sending sync.WaitGroup
	sent    atomic.Int64 // sent counts the bytes that the clients have sent.

	mu  sync.Mutex
	got map[string]int // got counts the router's messages by type and reason.
}

// flood carries out a plan until it is done, the router ends the connection, or the wave is over.
func (w *wave) flood(p *plan, encoded *bodies, f wamp.Format, web bool, tag string, r *rand.Rand) {
	sent := sync.OnceFunc(w.sending.Done)
	defer sent()
	nc, err := net.DialTimeout("tcp", w.address, time.Until(w.end))
	if err != nil {
		return
	}
	c := &flooder{Conn: nc, format: f, web: web, tag: tag, sent: &w.sent, got: w.count}
	c.given.Store(1)
	c.invoked.Store(1)
	defer nc.Close()
	defer time.AfterFunc(time.Until(w.end), func() { _ = nc.Close() }).Stop()
	if p.deaf {
		_ = nc.(*net.TCPConn).SetReadBuffer(4 << 10) // A small buffer keeps the kernel from absorbing much data for this client.
	} else {
		read := make(chan struct{})
		go func() { defer close(read); c.read() }()
		defer func() { _ = nc.Close(); <-read }()
	}
	if c.open() != nil {
		return
	}
	if err := c.send(p, encoded, r); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		return
	}
	sent()
	if p.stays > 0 { // Stay connected, so that the router holds the data of all clients at once.
		w.sending.Wait()
		time.Sleep(min(p.stays, time.Until(w.end)))
	}
	if r.IntN(2) == 0 {
		_ = nc.(*net.TCPConn).SetLinger(0) // Close with a TCP reset.
	}
}

func (w *wave) count(m *wamp.Message) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.got[strings.TrimSpace(m.Type.String()+" "+m.URI)]++
}

// open sends the transport's handshake.
func (c *flooder) open() error {
	opening := string([]byte{0x7f, 0xf0 | byte(c.format), 0, 0})
	if c.web {
		opening = strings.Replace(suite.UpgradeToJSON, "wamp.2.json", "wamp.2."+c.format.String(), 1)
	}
	_, err := io.WriteString(c, opening)
	return err
}

func (c *flooder) send(p *plan, encoded *bodies, r *rand.Rand) error {
	hello := body{kind: wamp.Hello, uri: "realm1", dict: encoded.hello}
	if !p.misplacedHello {
		if err := c.write(hello.message(c.format, 0, 0, ""), p.cut && len(p.steps) == 0); err != nil {
			return err
		}
	}
	for i := range p.steps {
		s, b := &p.steps[i], &encoded.steps[i]
		for n := range s.count {
			tag := ""
			if !s.same {
				tag = fmt.Sprint(c.tag, "x", i, "x", n)
			}
			last := i == len(p.steps)-1 && n == s.count-1
			if err := c.write(b.message(c.format, c.id(s.kind, r), c.given.Load(), tag), p.cut && last); err != nil {
				return err
			}
			if p.misplacedHello && r.IntN(10) == 0 {
				if err := c.write(hello.message(c.format, 0, 0, ""), false); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// id returns the request ID for a message: a new one for a request, or an existing one for an answer or CANCEL.
func (c *flooder) id(kind wamp.MessageType, r *rand.Rand) uint64 {
	switch kind {
	case wamp.Yield, wamp.Error:
		return c.invoked.Load()
	case wamp.Cancel:
		return 1 + r.Uint64N(c.request+1)
	}
	c.request++
	return c.request
}

// write sends a message, or only its first nine tenths if cut is true. It fails if the router reads nothing for floodPatience.
func (c *flooder) write(parts net.Buffers, cut bool) error {
	all := append(net.Buffers{frame(c.format, c.web, size(parts))}, parts...)
	left := size(all)
	if cut {
		left = left * 9 / 10
	}
	if left < floodPiece {
		_ = c.SetWriteDeadline(time.Now().Add(floodPatience))
		n, err := c.Write(slices.Concat(all...)[:left])
		c.sent.Add(int64(n))
		return err
	}
	for _, part := range all {
		for piece := range slices.Chunk(part[:min(left, len(part))], floodPiece) {
			_ = c.SetWriteDeadline(time.Now().Add(floodPatience))
			n, err := c.Write(piece)
			c.sent.Add(int64(n))
			if err != nil {
				return err
			}
			left -= len(piece)
		}
	}
	return nil
}

// read consumes all messages from the router, and records their IDs.
func (c *flooder) read() {
	in := bufio.NewReader(c.Conn)
	if c.web {
		for line := "-"; line != "\r\n"; {
			var err error
			if line, err = in.ReadString('\n'); err != nil {
				return
			}
		}
	} else if _, err := in.Discard(4); err != nil {
		return
	}
	for {
		n, err := c.length(in)
		if err != nil {
			return
		}
		if n > 4<<10 {
			if _, err := io.CopyN(io.Discard, in, int64(n)); err != nil {
				return
			}
			continue
		}
		frame := make([]byte, n)
		if _, err := io.ReadFull(in, frame); err != nil {
			return
		}
		var m wamp.Message
		if wamp.Decode(c.format, frame, &m) != nil {
			continue
		}
		c.got(&m)
		switch m.Type {
		case wamp.Registered, wamp.Subscribed:
			c.given.Store(uint64(m.ID))
		case wamp.Invocation:
			c.invoked.Store(uint64(m.Request))
		}
	}
}

// length reads a frame header and returns the length of the payload.
func (c *flooder) length(in *bufio.Reader) (int, error) {
	var b [8]byte
	if !c.web {
		_, err := io.ReadFull(in, b[:4])
		return int(binary.BigEndian.Uint32(b[:]) & 0xffffff), err
	}
	if _, err := io.ReadFull(in, b[:2]); err != nil {
		return 0, err
	}
	switch n := int(b[1]); n {
	case 126:
		_, err := io.ReadFull(in, b[:2])
		return int(binary.BigEndian.Uint16(b[:])), err
	case 127:
		_, err := io.ReadFull(in, b[:])
		return int(binary.BigEndian.Uint64(b[:])), err
	default:
		return n, nil
	}
}
