package httpserve

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

// singleConnListener accepts the one connection that the test puts into conns.
type singleConnListener struct{ conns chan net.Conn }

func (l singleConnListener) Accept() (net.Conn, error) {
	if c, ok := <-l.conns; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}
func (l singleConnListener) Close() error   { return nil }
func (l singleConnListener) Addr() net.Addr { return &net.TCPAddr{} }

// WriteAll completes for a slow client that keeps reading, and fails for a client that stops.
func TestSlowClient(t *testing.T) {
	for name, c := range map[string]struct {
		pause    time.Duration // how long the client pauses after each 32 KiB
		complete bool
	}{"reads slowly": {3 * time.Second, true}, "reads nothing": {time.Hour, false}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				text := bytes.Repeat([]byte("0123456789abcde\n"), 1<<16)
				wrote := make(chan error, 1)
				server := http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
					wrote <- WriteAll(w, text, 10*time.Second)
				})}
				here, there := net.Pipe()
				conns := make(chan net.Conn, 1)
				conns <- there
				go func() { _ = server.Serve(singleConnListener{conns}) }()
				if _, err := io.WriteString(here, "GET / HTTP/1.0\r\n\r\n"); err != nil {
					t.Fatal(err)
				}
				got, part := 0, make([]byte, 32<<10)
				for {
					n, err := io.ReadFull(here, part)
					got += n
					if err != nil {
						break
					}
					time.Sleep(c.pause)
				}
				if err := <-wrote; (err == nil) != c.complete || c.complete && got < len(text) {
					t.Errorf("%d of %d bytes were read and WriteAll returned %v, want complete = %v", got, len(text), err, c.complete)
				}
				_ = here.Close()
				close(conns)
				_ = server.Close()
			})
		})
	}
}
