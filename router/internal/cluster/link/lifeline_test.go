package link

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// watchedRouter is the router a.1, which the test plays with real sockets, and the mesh of b.1 that has a link to it.
type watchedRouter struct {
	t        *testing.T
	tls      *tls.Config
	listener net.Listener
	mesh     *Mesh
	link     *Link
	// proxy, if set, is the address from which connections seem to arrive.
	proxy string
}

func newWatchedRouter(t *testing.T, config *tls.Config, protocol int) *watchedRouter {
	own, err := net.Listen("tcp", "127.0.0.1:0")
	must.Succeed(t, err)
	r := &watchedRouter{t: t, tls: config}
	r.listener, err = net.Listen("tcp", "127.0.0.1:0")
	must.Succeed(t, err)
	t.Cleanup(func() { _ = r.listener.Close() })
	links := make(chan *Link)
	h := Hello{Least: protocol, Most: protocol, From: "b.1"}
	r.mesh = NewMesh(h, own, config, tcp{}, slog.New(slog.DiscardHandler), func(l *Link) {
		links <- l
		<-l.Done
	}, nil)
	t.Cleanup(r.mesh.Close)
	r.mesh.Connect("a.1", "a", r.listener.Addr().String())
	h.From, h.To = "a.1", "b.1"
	for _, h.Calls = range []bool{false, true} {
		s, err := dialStream(t.Context(), tcp{}, own.Addr().String(), config, paddedHello{Hello: h})
		must.Succeed(t, err)
		t.Cleanup(s.close)
	}
	r.link = <-links
	return r
}

// acceptLifeline answers the handshake of the next lifeline, and returns its socket.
func (r *watchedRouter) acceptLifeline() *net.TCPConn {
	must.Succeed(r.t, r.listener.(*net.TCPListener).SetDeadline(time.Now().Add(time.Minute)))
	bare, err := r.listener.Accept()
	must.Succeed(r.t, err)
	r.t.Cleanup(func() { _ = bare.Close() })
	conn := bare
	if r.tls != nil {
		conn = tls.Server(bare, r.tls)
	}
	s := newStream(conn, maxControl)
	must.Succeed(r.t, readHandshake(s, &paddedHello{}))
	must.Succeed(r.t, s.accept(helloReply{Protocol: member.LifelineProtocol, Source: cmp.Or(r.proxy, bare.RemoteAddr().String())}))
	return bare.(*net.TCPConn)
}

func TestMemberHasExitedOnlyIfItsLifelineAndItsPortAreClosed(t *testing.T) {
	keys, err := NewKeyring([][]byte{[]byte("0123456789abcdef")}, "test")
	must.Succeed(t, err)
	reset := func(conn *net.TCPConn) {
		_ = conn.SetLinger(0)
		_ = conn.Close()
	}
	for name, c := range map[string]struct {
		fault func(*watchedRouter)
		want  bool
	}{
		"the process exits": {func(r *watchedRouter) {
			_ = r.acceptLifeline().Close()
			_ = r.listener.Close()
		}, true},
		"the process exits after a firewall has reset an earlier lifeline": {func(r *watchedRouter) {
			reset(r.acceptLifeline())
			_ = r.acceptLifeline().Close()
			_ = r.listener.Close()
		}, true},
		"a firewall resets and refuses connections": {func(r *watchedRouter) {
			reset(r.acceptLifeline())
			_ = r.listener.Close()
		}, false},
		"a firewall does so after a proxy has closed an earlier lifeline": {func(r *watchedRouter) {
			_ = r.acceptLifeline().Close()
			reset(r.acceptLifeline())
			_ = r.listener.Close()
		}, false},
		"a firewall refuses connections, and leaves the idle one alone": {func(r *watchedRouter) {
			r.acceptLifeline()
			_ = r.listener.Close()
		}, false},
		"a proxy in front of the router exits": {func(r *watchedRouter) {
			r.proxy = "127.0.0.1:1"
			_ = r.acceptLifeline().Close()
			_ = r.listener.Close()
		}, false},
		"a proxy closes the lifeline": {func(r *watchedRouter) { _ = r.acceptLifeline().Close() }, false},
	} {
		for _, config := range []*tls.Config{nil, keys.TLS()} {
			t.Run(fmt.Sprintf("%s/TLS=%t", name, config != nil), func(t *testing.T) {
				t.Parallel()
				r := newWatchedRouter(t, config, member.LifelineProtocol)
				c.fault(r)
				r.link.Close(ErrClosed)
				if got := r.mesh.HasExited("a.1"); got != c.want {
					t.Errorf("HasExited = %t, want %t", got, c.want)
				}
			})
		}
	}
}

func TestMemberWithoutLifelinesNeverCountsAsExited(t *testing.T) {
	r := newWatchedRouter(t, nil, member.LifelineProtocol-1)
	_ = r.listener.Close()
	r.link.Close(ErrClosed)
	if r.mesh.HasExited("a.1") {
		t.Error("HasExited = true, want false")
	}
}
