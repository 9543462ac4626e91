package transport

import (
	"encoding/binary"
	"math"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// checkEcho sends n numbered calls, and checks that their results come back in order.
func checkEcho(t *testing.T, c Conn, n int, text func(i int) string) {
	t.Helper()
	f := c.Format()
	for i := range n {
		p := wamp.MustPayload(f, []any{text(i)}, nil)
		if err := c.Send(&wamp.Message{Type: wamp.Call, Request: wamp.ID(i + 1), URI: "a.b", Payload: p}); err != nil {
			t.Fatal(err)
		}
	}
	for i := range n {
		b, err := c.ReadMessage()
		if err != nil {
			t.Fatal(err)
		}
		var m wamp.Message
		if err := wamp.Decode(f, b, &m); err != nil {
			t.Fatal(err)
		}
		args, _, err := m.Payload.Decode()
		if err != nil || m.Request != wamp.ID(i+1) || args[0] != text(i) {
			t.Fatalf("message %d: request %d, %v, want request %d with its original text", i, m.Request, err, i+1)
		}
	}
}

// Batching delivers every message in order, whatever the sizes of the batches and the messages.
func TestBatchedEcho(t *testing.T) {
	for _, f := range wamp.Formats {
		t.Run(f.String(), func(t *testing.T) {
			address := startServer(t, &Server{Handler: echo})
			c := dial(t, &Dialer{Batched: true}, "ws://"+address, f)
			if got := c.Info().Subprotocol; got != "wamp.2."+f.String()+".batched" {
				t.Errorf("Subprotocol = %q, want the batched form of %v", got, f)
			}
			checkEcho(t, c, 500, func(i int) string { return strings.Repeat("x", i*i%3000) })
			sizes := []int{0, 50, 60, 70, 120, 126, 127, 30_000, 33_000, 65_400, 65_536, 70_000, 1 << 20, 3}
			checkEcho(t, c, len(sizes), func(i int) string { return strings.Repeat("y", sizes[i]) })
		})
	}
}

// Messages that are queued at the same time are sent in one WebSocket message.
func TestBatchesAreFilled(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{})
	nc := upgraded(t, address, "wamp.2.json.batched")
	p := mustReceive(t, conns).(*conn)
	p.out.mu.Lock() // hold the lock, so that nothing is written until all messages are queued
	for i := range 3 {
		start := p.addToBatch(10)
		p.out.buf.Last = append(p.out.buf.Last, "[67,"+string(rune('1'+i))+"]"...)
		p.out.buf.Last = p.packing.batch.close(p.out.buf.Last, start, separator)
	}
	p.wakeAndUnlock(nil, p.out.buf.Len())
	expect(t, nc, "\x81\x15[67,1]\x1e[67,2]\x1e[67,3]\x1e")
}

// A malformed batch closes the connection. Both separators that clients use in JSON batches are accepted, and
// replies use the client's.
func TestBatchRules(t *testing.T) {
	length := func(n uint32, b string) string { return string(binary.BigEndian.AppendUint32(nil, n)) + b }
	for what, c := range map[string]struct {
		subprotocol string
		batch       string
		want        []string
		code        CloseCode
	}{
		"JSON with the standard separator":   {"wamp.2.json.batched", "[1]\x1e[2]\x1e", []string{"[1]", "[2]"}, 0},
		"JSON with Autobahn's separator":     {"wamp.2.json.batched", "[1]\x18[2]\x18", []string{"[1]", "[2]"}, 0},
		"JSON without a final separator":     {"wamp.2.json.batched", "[1]\x1e[2]", []string{"[1]"}, CloseInvalidData},
		"empty JSON batch":                   {"wamp.2.json.batched", "", nil, CloseInvalidData},
		"length-prefixed messages":           {"wamp.2.cbor.batched", length(1, "a") + length(0, "") + length(2, "bc"), []string{"a", "", "bc"}, 0},
		"length beyond the end of the batch": {"wamp.2.msgpack.batched", length(1, "a") + length(9, "b"), []string{"a"}, CloseInvalidData},
		"truncated length prefix":            {"wamp.2.msgpack.batched", length(1, "a") + "\x00\x00", []string{"a"}, CloseInvalidData},
		"maximum length prefix":              {"wamp.2.msgpack.batched", length(1<<32-1, ""), nil, CloseInvalidData},
		"empty binary batch":                 {"wamp.2.cbor.batched", "", nil, CloseInvalidData},
	} {
		t.Run(what, func(t *testing.T) {
			address, messages, failed := startRecordingServer(t, &Server{})
			nc := upgraded(t, address, c.subprotocol)
			first := byte(0x82)
			if strings.Contains(c.subprotocol, "json") {
				first = 0x81
			}
			write(t, nc, masked(first, c.batch))
			for _, want := range c.want {
				if got := mustReceive(t, messages); got != want {
					t.Errorf("read %q, want %q", got, want)
				}
			}
			if c.code == 0 {
				return
			}
			if pe, ok := mustReceive(t, failed).(*ProtocolError); !ok || pe.Code != c.code {
				t.Errorf("protocol error = %v, want the close code %d", pe, c.code)
			}
		})
	}
}

func TestBatchAnswersWithTheSeparatorOfTheClient(t *testing.T) {
	address := startServer(t, &Server{Handler: echo})
	for _, sep := range []string{"\x1e", "\x18"} {
		nc := upgraded(t, address, "wamp.2.json.batched")
		write(t, nc, masked(0x81, `[48,1,{},"a"]`+sep))
		expect(t, nc, "\x81\x0a[50,1,{}]"+sep)
	}
}

func TestMessagesOfABatchAreNotListed(t *testing.T) {
	const count = 100_000
	batch := []byte(strings.Repeat("\x1e", count))
	messages := 0
	countMessages := func() {
		messages = 0
		for range batchLines.messages(batch) {
			messages++
		}
	}
	// AllocsPerRun also counts what other goroutines allocate, so take the least of several results.
	allocations := math.Inf(1)
	for range 5 {
		allocations = min(allocations, testing.AllocsPerRun(1, countMessages))
	}
	if err := batchLines.check(batch); err != nil || messages != count || allocations > 10 {
		t.Errorf("got %d messages with %v allocations and the error %v, want %d with next to none", messages, allocations, err, count)
	}
}
