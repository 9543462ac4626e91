package eventloop

import (
	"net"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// The poller reports no input for a detached socket. Each such event would wake the loop's thread in addition to the reader's.
func TestInputOfDetachedSocketIsNoEvent(t *testing.T) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must.Succeed(t, err)
	defer func() { _ = listener.Close() }()
	peer, err := net.Dial("tcp", listener.Addr().String())
	must.Succeed(t, err)
	defer peer.Close()
	server, err := listener.AcceptTCP()
	must.Succeed(t, err)
	defer func() { _ = server.Close() }()
	fd, err := duplicate(server)
	must.Succeed(t, err)
	defer closeSocket(fd)
	p, err := newPoller()
	must.Succeed(t, err)
	defer p.close()

	const id = 1
	must.Succeed(t, p.add(fd, id))
	s := p.detach(fd, id)
	defer s.file.Close()
	p.poll(false) // discard the initial event that reports the socket as writable
	_, err = peer.Write([]byte("ab"))
	must.Succeed(t, err)
	must.Succeed(t, s.file.SetReadDeadline(time.Now().Add(time.Minute)))
	_, err = s.file.Read(make([]byte, 1))
	must.Succeed(t, err)
	if events := p.poll(false); len(events) > 0 {
		t.Errorf("the input of a detached socket caused the events %+v, want none", events)
	}
	p.attach(fd, id)
	if events := p.poll(false); len(events) != 1 || !events[0].readable {
		t.Errorf("a socket with unread input was attached, and caused the events %+v, want one readable event", events)
	}
}
