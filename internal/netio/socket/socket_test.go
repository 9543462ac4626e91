package socket

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// onAllNetworks runs test with both ends of a TCP connection, a Unix socket and a pipe.
func onAllNetworks(t *testing.T, test func(t *testing.T, s *Socket, there net.Conn)) {
	onNetworks(t, []string{"tcp", "unix", "pipe"}, test)
}

// onNetworks runs test with both ends of a connection on each of the given networks.
func onNetworks(t *testing.T, networks []string, test func(t *testing.T, s *Socket, there net.Conn)) {
	for _, network := range networks {
		t.Run(network, func(t *testing.T) {
			var here, there net.Conn
			if network == "pipe" {
				here, there = net.Pipe()
			} else {
				address := "127.0.0.1:0"
				if network == "unix" {
					address = filepath.Join(t.TempDir(), "s")
				}
				l, err := net.Listen(network, address)
				if err != nil {
					t.Fatal(err)
				}
				if there, err = net.Dial(network, l.Addr().String()); err != nil {
					t.Fatal(err)
				}
				if here, err = l.Accept(); err != nil {
					t.Fatal(err)
				}
				_ = l.Close()
			}
			t.Cleanup(func() { _, _ = here.Close(), there.Close() })
			s := New(here)
			if s.Direct() != (network != "pipe") {
				t.Errorf("%s: Direct() = %v, want false only for a pipe", network, s.Direct())
			}
			test(t, s, there)
		})
	}
}

// Written data arrives complete and in order, also when a slow peer causes partial writes.
func TestPartialWrites(t *testing.T) {
	onAllNetworks(t, func(t *testing.T, s *Socket, there net.Conn) {
		want := bytes.Repeat([]byte("0123456789abcde"), 1<<20)
		go func() {
			if n, err := s.Write(want); n != len(want) || err != nil {
				t.Errorf("Write() = %d, %v, want %d, nil", n, err, len(want))
			}
			_ = s.conn.Close()
		}()
		time.Sleep(10 * time.Millisecond) // let the writer fill the socket's buffer and block
		got, err := io.ReadAll(there)
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("read %d bytes, %v, want the %d bytes that were written", len(got), err, len(want))
		}
	})
}

// TryWrite writes as much as fits, and does not block.
func TestTryWriteDoesNotWait(t *testing.T) {
	onAllNetworks(t, func(t *testing.T, s *Socket, there net.Conn) {
		chunk := make([]byte, 64<<10)
		total := 0
		for {
			n := s.TryWrite(chunk)
			if total += n; n < len(chunk) {
				break
			}
			if total > 256<<20 {
				t.Fatal("TryWrite accepted 256 MiB for a peer that does not read")
			}
		}
		if s.Direct() == (total == 0) {
			t.Fatalf("TryWrite accepted %d bytes, want some for a direct socket and none for a pipe", total)
		}
		if n := s.TryWrite(chunk); n == len(chunk) {
			t.Error("TryWrite wrote a whole chunk to a full connection")
		}
	})
}

// Read blocks until data arrives, and reports the end of the stream as net.Conn does.
func TestReadWaits(t *testing.T) {
	onAllNetworks(t, func(t *testing.T, s *Socket, there net.Conn) {
		go func() {
			for range 3 {
				time.Sleep(5 * time.Millisecond)
				_, _ = there.Write([]byte("hello"))
			}
			_ = there.Close()
		}()
		got, err := io.ReadAll(s)
		if string(got) != "hellohellohello" || err != nil {
			t.Errorf("read %q, %v, want hello three times", got, err)
		}
		if n, err := s.Read(nil); n != 0 || s.Direct() && err != nil {
			t.Errorf("Read(nil) = %d, %v, want 0, nil", n, err)
		}
	})
}

// A deadline interrupts blocked reads and writes.
func TestDeadlines(t *testing.T) {
	onAllNetworks(t, func(t *testing.T, s *Socket, there net.Conn) {
		_ = s.conn.SetDeadline(time.Now().Add(20 * time.Millisecond))
		if _, err := s.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("Read() = %v, want ErrDeadlineExceeded", err)
		}
		if n := s.TryWrite([]byte("x")); n != 0 {
			t.Error("TryWrite wrote after the deadline")
		}
		_ = s.conn.SetDeadline(time.Now().Add(20 * time.Millisecond))
		if _, err := s.Write(make([]byte, 64<<20)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("Write() = %v, want ErrDeadlineExceeded", err)
		}
	})
}

// Close ends a blocked read, and later operations fail.
func TestClose(t *testing.T) {
	onAllNetworks(t, func(t *testing.T, s *Socket, there net.Conn) {
		failed := make(chan error)
		go func() {
			_, err := s.Read(make([]byte, 1))
			failed <- err
		}()
		time.Sleep(10 * time.Millisecond)
		_ = s.conn.Close()
		if err := <-failed; !errors.Is(err, net.ErrClosed) && !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("the blocked Read returned %v, want an error about the closed connection", err)
		}
		if _, err := s.Read(make([]byte, 1)); err == nil || err == io.EOF {
			t.Errorf("Read() after Close = %v, want an error other than EOF", err)
		}
		if n := s.TryWrite([]byte("x")); n != 0 {
			t.Error("TryWrite wrote after Close")
		}
		if _, err := s.Write([]byte("x")); err == nil {
			t.Error("Write succeeded after Close")
		}
	})
}

// A reset by the peer causes the same errors as with net.Conn.
func TestReset(t *testing.T) {
	onNetworks(t, []string{"tcp"}, func(t *testing.T, s *Socket, there net.Conn) {
		tcp := there.(*net.TCPConn)
		_ = tcp.SetLinger(0)
		_ = tcp.Close()
		if _, err := s.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("Read() = %v, want ECONNRESET", err)
		}
		for deadline := time.Now().Add(time.Minute); ; {
			if _, err := s.Write([]byte("x")); err != nil {
				break
			}
			if time.Now().After(deadline) {
				t.Fatal("Write still succeeds a minute after the reset")
			}
		}
	})
}

// Neither a read nor a write allocates.
func TestNoAllocation(t *testing.T) {
	onNetworks(t, []string{"tcp", "unix"}, func(t *testing.T, s *Socket, there net.Conn) {
		b := make([]byte, 16)
		if n := testing.AllocsPerRun(100, func() {
			_, _ = there.Write(b)
			_, _ = s.Read(b)
			_, _ = s.Write(b)
			_, _ = there.Read(b)
		}); n > 0 {
			t.Errorf("reading and writing made %.0f allocations, want 0", n)
		}
	})
}
