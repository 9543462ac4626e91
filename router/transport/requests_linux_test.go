package transport

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

func TestResponseEndsWhenTheClientsHostIsGone(t *testing.T) {
	if os.Getenv("ROUTER_TEST_EMULATOR") != "" && socket.LacksTCPState() {
		t.Skip("the emulator returns only the first four bytes of TCP_INFO, so the server cannot see that acknowledgements are missing")
	}
	ended := make(chan struct{})
	stream := func(w http.ResponseWriter, r *Request) {
		defer close(ended)
		for r.Context().Err() == nil {
			r.CloseIfHostIsGone()
			_, _ = io.WriteString(w, ":\n\n")
			_ = http.NewResponseController(w).Flush()
			time.Sleep(20 * time.Millisecond)
		}
	}
	s := &Server{Handler: echo, Config: Config{KeepAlive: 50 * time.Millisecond}, Requests: func(string) RequestHandler { return stream }}
	nc := connect(t, startServer(t, s))
	write(t, nc, "GET /events HTTP/1.1\r\nHost: x\r\n\r\n")
	if _, err := io.ReadFull(nc, make([]byte, 250)); err != nil { // this takes longer than three times KeepAlive
		t.Fatalf("reading while the host is there: %v", err)
	}
	raw, err := nc.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	dropAll := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}
	_ = raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: 1, Filter: &dropAll})
	})
	if errors.Is(err, unix.EPERM) {
		t.Skip("this kernel allows filters on TCP sockets only with CAP_NET_ADMIN")
	} else if err != nil {
		t.Fatal(err)
	}
	mustReceive(t, ended)
	if s.Stats.Silences.Load() == 0 {
		t.Error("the connection is not counted as silent")
	}
}
