package testproxy

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

const patience = time.Minute

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func listen(t *testing.T) net.Listener {
	listener := must.Value(net.Listen("tcp", "127.0.0.1:0"))
	must.Succeed(t, listener.(*net.TCPListener).SetDeadline(time.Now().Add(patience)))
	t.Cleanup(func() { _ = listener.Close() })
	return listener
}

// connect returns both ends of a new connection through the proxy.
func connect(t *testing.T, p *Proxy, target net.Listener) (client, server net.Conn) {
	client = must.Value(net.Dial("tcp", p.Address))
	server = must.Value(target.Accept())
	for _, conn := range []net.Conn{client, server} {
		must.Succeed(t, conn.SetDeadline(time.Now().Add(patience)))
		t.Cleanup(func() { _ = conn.Close() })
	}
	return client, server
}

// arrives sends a byte, and reports whether the proxy has forwarded it or dropped it.
func arrives(t *testing.T, p *Proxy, from, to net.Conn) (arrived bool) {
	dropped := p.Dropped.Load()
	must.Value(io.WriteString(from, "x"))
	testwait.Until(t, patience, "the byte to arrive or be dropped", func() bool {
		must.Succeed(t, to.SetReadDeadline(time.Now().Add(time.Millisecond)))
		n, _ := to.Read(make([]byte, 1))
		arrived = n == 1
		return arrived || p.Dropped.Load() > dropped
	})
	return arrived
}

func TestFaultsDropOnlyTheirDirections(t *testing.T) {
	for name, test := range map[string]struct {
		fault              func(*Proxy)
		toTarget, toClient bool
	}{
		"none":          {func(*Proxy) {}, true, true},
		"muted clients": {func(p *Proxy) { p.Mute(Clients) }, false, true},
		"muted targets": {func(p *Proxy) { p.Mute(Targets) }, true, false},
		"hold":          {(*Proxy).Hold, false, true},
		"cut":           {(*Proxy).Cut, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			target := listen(t)
			p := Start(t, target.Addr().String())
			client, server := connect(t, p, target)
			test.fault(p)
			if toTarget, toClient := arrives(t, p, client, server), arrives(t, p, server, client); toTarget != test.toTarget || toClient != test.toClient {
				t.Errorf("bytes reach the target: %t, and the client: %t; want %t and %t", toTarget, toClient, test.toTarget, test.toClient)
			}
		})
	}
}

func TestCutConnectionStaysCutAndOpen(t *testing.T) {
	target := listen(t)
	p := Start(t, target.Addr().String())
	p.Cut()
	client, server := connect(t, p, target)
	p.Restore()
	if newClient, newServer := connect(t, p, target); !arrives(t, p, newClient, newServer) {
		t.Error("a new connection is cut after Restore")
	}
	if arrives(t, p, client, server) {
		t.Error("the old connection works after Restore")
	}
	must.Succeed(t, client.Close())
	must.Succeed(t, server.SetReadDeadline(time.Now().Add(20*time.Millisecond)))
	if _, err := server.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the target read %v after the client closed, want silence", err)
	}
}

func TestSlowLineDeliversEverythingBeforeItsEnd(t *testing.T) {
	for name, slow := range map[string]func(*Proxy){
		"rate":    func(p *Proxy) { p.BytesPerSecond.Store(100_000) },
		"trickle": func(p *Proxy) { p.Trickle.Store(true) },
	} {
		target := listen(t)
		p := Start(t, target.Addr().String())
		slow(p)
		client, server := connect(t, p, target)
		began := time.Now()
		must.Value(client.Write(make([]byte, 3000)))
		must.Succeed(t, client.Close())
		if got, took := len(must.Value(io.ReadAll(server))), time.Since(began); got != 3000 || took < 30*time.Millisecond {
			t.Errorf("%s: %d bytes arrived in %v, want 3000 in at least 30ms", name, got, took)
		}
	}
}

func TestRefusalNamesItsPause(t *testing.T) {
	p := Start(t, listen(t).Addr().String())
	p.Refuse(2 * time.Second)
	response := must.Value(new(http.Transport).RoundTrip(must.Value(http.NewRequest(http.MethodGet, "http://"+p.Address, nil))))
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusServiceUnavailable || response.Header.Get("Retry-After") != "2" || len(p.Refusals()) != 1 {
		t.Errorf("got %s with %v after %d refusals, want one 503 with Retry-After: 2", response.Status, response.Header, len(p.Refusals()))
	}
}
