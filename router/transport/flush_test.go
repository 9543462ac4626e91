package transport

import (
	"bytes"
	"encoding/binary"
	"io"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// published returns a message of about n bytes.
func published(request wamp.ID, n int) *wamp.Message {
	return &wamp.Message{Type: wamp.Published, Request: request, ID: 1, Payload: wamp.MustPayload(wamp.JSON, []any{strings.Repeat("x", n)}, nil)}
}

// framed returns m as a RawSocket frame.
func framed(m *wamp.Message) []byte {
	b := wamp.Append(nil, wamp.JSON, m)
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...)
}

// At a flush, the reading goroutine writes the output itself if it has received only one message. After several messages, it starts
// the writer goroutine instead. Nothing is written before the flush.
func TestReaderWritesWhatOneMessageCaused(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{})
	nc := rawPeer(t, address)
	p := mustReceive(t, conns).(*conn)
	for received := 1; received <= 2; received++ {
		var via backlog.Via
		for range received {
			via.Received()
		}
		var want []byte
		for i := range 3 {
			m := published(wamp.ID(i+1), 10)
			if err := p.SendVia(&via, m); err != nil {
				t.Fatal(err)
			}
			want = append(want, framed(m)...)
		}
		if p.writing() {
			t.Error("a writer goroutine runs before the flush")
		}
		via.Flush()
		if p.writing() != (received > 1) {
			t.Errorf("after %d received messages: writing() = %v, want %v", received, p.writing(), received > 1)
		}
		got := make([]byte, len(want))
		if _, err := io.ReadFull(nc, got); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("read %q, %v, want %q", got, err, want)
		}
	}
}

// If the socket is full during a flush, the writer goroutine writes the rest, in order.
func TestFlushOfAPeerThatDoesNotRead(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{Config: Config{HardLimit: 256 << 20}})
	nc := rawPeer(t, address)
	p := mustReceive(t, conns).(*conn)
	var via backlog.Via
	var want []byte
	for i := range 100 {
		m := published(wamp.ID(i+1), 200<<10)
		if err := p.SendVia(&via, m); err != nil {
			t.Fatal(err)
		}
		want = append(want, framed(m)...)
		if i%10 == 9 {
			via.Flush()
		}
	}
	got := make([]byte, len(want))
	if _, err := io.ReadFull(nc, got); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("the received bytes differ from the sent bytes (error: %v)", err)
	}
	if queued := p.out.queued.Load(); queued != 0 {
		t.Errorf("%d bytes wait at the end, want 0", queued)
	}
}

// A connection that is closed before the flush still writes its queued messages.
func TestCloseBeforeFlush(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{})
	nc := rawPeer(t, address)
	p := mustReceive(t, conns).(*conn)
	var via backlog.Via
	m := published(1, 10)
	if err := p.SendVia(&via, m); err != nil {
		t.Fatal(err)
	}
	p.Close()
	via.Flush()
	got := make([]byte, len(framed(m)))
	if _, err := io.ReadFull(nc, got); err != nil || !bytes.Equal(got, framed(m)) {
		t.Fatalf("read %q, %v, want the queued message", got, err)
	}
	expectEnd(t, nc)
	mustReceive(t, p.Done())
}

// No message is lost or reordered when flushes, direct sends and stops of the idle writer run concurrently.
func TestManySendersAndFlushes(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{})
	nc := rawPeer(t, address)
	p := mustReceive(t, conns).(*conn)
	const senders, each = 4, 3000
	var sending sync.WaitGroup
	for s := range senders {
		sending.Go(func() {
			var v backlog.Via
			via := &v
			if s == 0 {
				via = nil
			}
			for i := range each {
				if err := p.SendVia(via, &wamp.Message{Type: wamp.Published, Request: wamp.ID(s + 1), ID: wamp.ID(i + 1)}); err != nil {
					t.Error(err)
					return
				}
				if via != nil && i%(s+1) == 0 {
					via.Flush()
				}
				if i%100 == 0 {
					p.stopIdleWriter()
				}
			}
			v.Flush()
		})
	}
	var last [senders + 1]wamp.ID
	var m wamp.Message
	for range senders * each {
		var head [4]byte
		if _, err := io.ReadFull(nc, head[:]); err != nil {
			t.Fatal(err)
		}
		b := make([]byte, binary.BigEndian.Uint32(head[:]))
		if _, err := io.ReadFull(nc, b); err != nil {
			t.Fatal(err)
		}
		if err := wamp.Decode(wamp.JSON, b, &m); err != nil {
			t.Fatal(err)
		}
		if m.ID != last[m.Request]+1 {
			t.Fatalf("sender %d: message %d after %d, want consecutive numbers", m.Request, m.ID, last[m.Request])
		}
		last[m.Request] = m.ID
	}
	sending.Wait()
}
