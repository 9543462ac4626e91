package link

import (
	"log/slog"
	"net"
	"testing"
	"time"
)

// encryptedStreams returns both ends of a control connection, made as between routers that have a key.
func encryptedStreams(t *testing.T) (dialed, accepted *stream) {
	t.Helper()
	keys, err := NewKeyring([][]byte{[]byte("0123456789abcdef")}, "test")
	if err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	self := Hello{Least: leastTested, Most: mostTested, Cluster: "test", From: "b.1"}
	mesh := NewMesh(self, ln, keys.TLS(), tcp{}, slog.New(slog.DiscardHandler), func(*Link) {}, nil)
	t.Cleanup(mesh.Close)
	h := Hello{Least: leastTested, Most: mostTested, Cluster: "test", From: "a.1", To: "b.1", Link: 1}
	dialed, err = dialStream(t.Context(), tcp{}, ln.Addr().String(), keys.TLS(), paddedHello{Hello: h})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(dialed.close)
	accepted = mesh.takeUnpaired(&h)
	t.Cleanup(accepted.close)
	if err := accepted.conn.SetDeadline(time.Time{}); err != nil {
		t.Fatal(err)
	}
	return dialed, accepted
}

func TestFlushOfAnEncryptedLinkNeedsNoWriter(t *testing.T) {
	dialed, accepted := encryptedStreams(t)
	for from, to := range map[*stream]*stream{dialed: accepted, accepted: dialed} {
		from.writerIdle = true
		if err := from.queue(4, func(dst []byte) ([]byte, error) { return append(dst, "call"...), nil }); err != nil {
			t.Fatal(err)
		}
		from.Flush(true)
		if len(from.wake) > 0 {
			t.Fatal("Flush woke the writer goroutine, want a direct write")
		}
		if frame, err := to.in.next(); string(frame) != "call" {
			t.Errorf("received %q, %v; want the frame \"call\"", frame, err)
		}
	}
}
