package socket

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
)

// overTLS runs a test with the two ends of a TLS connection whose handshake is complete.
func overTLS(t *testing.T, test func(t *testing.T, s *Socket, there *tls.Conn)) {
	cert := testcert.SelfSigned(&x509.Certificate{})
	config := &tls.Config{Certificates: []tls.Certificate{cert.TLS()}, InsecureSkipVerify: true}
	onNetworks(t, []string{"tcp", "unix"}, func(t *testing.T, plain *Socket, there net.Conn) {
		server := tls.Server(WrapForTLS(plain.conn), config)
		client := tls.Client(there, config)
		done := make(chan error)
		go func() { done <- client.Handshake() }()
		if err := errors.Join(server.Handshake(), <-done); err != nil {
			t.Fatal(err)
		}
		test(t, New(server), client)
	})
}

// fill tries to write more data than the socket buffers can hold. It returns the data and the number of bytes written.
func fill(t *testing.T, s *Socket) (data []byte, written int) {
	t.Helper()
	data = make([]byte, 24<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	for range 100 {
		written += s.TryWrite(data[written:])
	}
	if written == 0 || written == len(data) {
		t.Fatalf("%d of %d bytes were written to a peer that does not read, want a partial write", written, len(data))
	}
	return data, written
}

func TestRecordOfTLSItselfFollowsPendingRecords(t *testing.T) {
	onNetworks(t, []string{"tcp", "unix"}, func(t *testing.T, plain *Socket, there net.Conn) {
		// Simulate a socket that has room again while the rest of an earlier record is still pending.
		records := &recordConn{Conn: plain.conn, sock: plain, nonblocking: true, pending: []byte("data, ")}
		_, err := records.Write([]byte("alert"))
		if err := errors.Join(err, records.flush()); err != nil {
			t.Fatal(err)
		}
		const want = "data, alert"
		got := make([]byte, len(want))
		if _, err := io.ReadFull(there, got); err != nil || string(got) != want {
			t.Errorf("the peer read %q, %v; want %q", got, err, want)
		}
	})
}

func TestPartialWritesOfTLSLoseNothing(t *testing.T) {
	overTLS(t, func(t *testing.T, s *Socket, there *tls.Conn) {
		data, written := fill(t, s)
		received := make(chan []byte, 1)
		go func() {
			all, _ := io.ReadAll(there)
			received <- all
		}()
		random := rand.New(rand.NewPCG(1, 1))
		for written < len(data) {
			size := 1 + random.IntN(1<<random.IntN(21))
			next := data[written:min(written+size, len(data))]
			if random.IntN(4) > 0 {
				written += s.TryWrite(next)
				continue
			}
			n, err := s.Write(next)
			if err != nil || n != len(next) {
				t.Fatalf("wrote %d of %d bytes: %v", n, len(next), err)
			}
			written += n
		}
		_ = s.conn.Close()
		if all := <-received; !bytes.Equal(all, data) {
			t.Errorf("the %d bytes that arrived differ from the %d that were written", len(all), len(data))
		}
	})
}

func TestWrittenBytesOfTLSArriveWithoutAnotherWrite(t *testing.T) {
	overTLS(t, func(t *testing.T, s *Socket, there *tls.Conn) {
		data, written := fill(t, s)
		_ = s.tls.records.Close()
		all, _ := io.ReadAll(there)
		if !bytes.HasPrefix(all, data[:written]) {
			t.Errorf("%d bytes counted as written, and %d arrived", written, len(all))
		}
	})
}

func TestPendingRecordsAreBounded(t *testing.T) {
	overTLS(t, func(t *testing.T, s *Socket, _ *tls.Conn) {
		fill(t, s)
		records := s.tls.records
		if n := len(records.pending); n > encryptChunk+encryptChunk/50 {
			t.Errorf("%d bytes are pending, more than the records of one write", n)
		}
		var err error
		for i := 0; i < maxPending && err == nil; i++ {
			_, err = records.Write(make([]byte, 27)) // simulate the record with which TLS answers a KeyUpdate
		}
		if !errors.Is(err, errPending) || len(records.pending) > maxPending {
			t.Errorf("%d bytes are pending, and the error is %v, want at most maxPending and errPending", len(records.pending), err)
		}
	})
}

func TestCloseEndsABlockedWriteOfTLS(t *testing.T) {
	overTLS(t, func(t *testing.T, s *Socket, _ *tls.Conn) {
		data, written := fill(t, s)
		ended := make(chan error)
		go func() {
			_, err := s.Write(data[written:])
			ended <- err
		}()
		if err := s.conn.Close(); err != nil {
			t.Errorf("Close waited for the peer: %v", err)
		}
		if err := <-ended; err == nil {
			t.Error("the blocked write succeeded, want an error after Close")
		}
	})
}
