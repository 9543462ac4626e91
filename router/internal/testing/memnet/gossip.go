package memnet

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// transport implements memberlist.Transport for one host.
type transport struct {
	host    *Host
	streams *listener
	packets chan *memberlist.Packet
	once    sync.Once
}

func newTransport(h *Host, l *listener) *transport {
	t := &transport{host: h, streams: l, packets: make(chan *memberlist.Packet, 1024)}
	h.net.mu.Lock()
	h.udp = t
	h.net.mu.Unlock()
	return t
}

func (t *transport) FinalAdvertiseAddr(configured string, _ int) (net.IP, int, error) {
	if ip := net.ParseIP(configured).To4(); ip != nil {
		return ip, t.streams.port, nil
	}
	return net.ParseIP(t.host.ip).To4(), t.streams.port, nil
}

// WriteTo sends a packet, which may be lost, arrive late, or twice.
func (t *transport) WriteTo(b []byte, address string) (time.Time, error) {
	n := t.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	n.packets++
	to, port := n.at(address)
	if to == nil || t.host.gone || t.host.paused || n.Chance(n.loss) || n.path(t.host, to).drops(len(b)) || n.path(t.host, to).blocks(port) {
		n.lost++
		return time.Now(), nil
	}
	t.send(to, append([]byte(nil), b...))
	if n.Chance(n.twice) {
		t.send(to, append([]byte(nil), b...))
	}
	return time.Now(), nil
}

func (t *transport) send(to *Host, b []byte) {
	n := t.host.net
	after := n.transit() + n.path(t.host, to).Delay
	if n.Chance(n.late) {
		after += n.upTo(time.Second)
	}
	time.AfterFunc(after, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		if to.paused && len(to.parked) < 200 {
			to.parked = append(to.parked, func() { t.arrive(to, b) })
			return
		}
		if n.passes(t.host, to) {
			t.arrive(to, b)
		}
	})
}

func (t *transport) arrive(to *Host, b []byte) {
	if to.gone || to.udp == nil {
		return
	}
	p := &memberlist.Packet{Buf: b, From: t.host.address(t.streams.port), Timestamp: time.Now()}
	select {
	case to.udp.packets <- p:
	default: // Drop the packet, as a host does when its receive buffer is full.
	}
}

func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packets }

func (t *transport) StreamCh() <-chan net.Conn { return t.streams.conns }

func (t *transport) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return t.host.connect(ctx, address)
}

func (t *transport) Shutdown() error {
	t.once.Do(func() {
		t.host.net.mu.Lock()
		t.host.udp = nil
		t.host.net.mu.Unlock()
		_ = t.streams.Close()
	})
	return nil
}
