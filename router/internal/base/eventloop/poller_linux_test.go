package eventloop

import (
	"net"
	"testing"
	"time"
)

// The poller reports no input for a detached socket. Each such event would wake the loop's thread in addition to the reader's.
func TestInputOfDetachedSocketIsNoEvent(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(err)
	defer func() { _ = listener.Close() }()
	peer, err := net.Dial("tcp", listener.Addr().String())
	must(err)
	defer peer.Close()
	server, err := listener.AcceptTCP()
	must(err)
	defer func() { _ = server.Close() }()
	fd, err := duplicate(server)
	must(err)
	defer closeSocket(fd)
	p, err := newPoller()
	must(err)
	defer p.close()

	const id = 1
	must(p.add(fd, id))
	s := p.detach(fd, id)
	defer s.file.Close()
	p.poll(false) // discard the initial event that reports the socket as writable
	_, err = peer.Write([]byte("ab"))
	must(err)
	must(s.file.SetReadDeadline(time.Now().Add(time.Minute)))
	_, err = s.file.Read(make([]byte, 1))
	must(err)
	if events := p.poll(false); len(events) > 0 {
		t.Errorf("the input of a detached socket caused the events %+v, want none", events)
	}
	p.attach(fd, id)
	if events := p.poll(false); len(events) != 1 || !events[0].readable {
		t.Errorf("a socket with unread input was attached, and caused the events %+v, want one readable event", events)
	}
}
