package testproxy

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"
)

// serve refuses or forwards a connection, and returns when it has ended. number is its position among the accepted ones.
func (p *Proxy) serve(client net.Conn, number int64) {
	defer func() { _ = client.Close() }()
	defer context.AfterFunc(p.ctx, func() { _ = client.Close() })()
	admittedBy, refusal := p.admission()
	if refusal != "" {
		p.sendRefusal(client, refusal)
		return
	}
	select {
	case <-admittedBy:
	case <-p.ctx.Done():
		return
	}
	target, err := p.dial()
	if err != nil {
		p.Failed.Add(1)
		return
	}
	defer func() { _ = target.Close() }()
	defer context.AfterFunc(p.ctx, func() { _ = target.Close() })()
	defer p.track(client)()
	p.Forwarded.Add(1)

	cut := func() bool { return number <= p.cutUpTo.Load() }
	held := func() bool {
		released, _ := p.admission()
		return released != admittedBy
	}
	var answering sync.WaitGroup
	answering.Go(func() {
		p.forward(target, client, Targets, cut)
		p.finish(target, client, cut())
	})
	p.forward(client, target, Clients, func() bool { return cut() || held() })
	p.finish(client, target, cut())
	answering.Wait()
}

func (p *Proxy) admission() (released chan struct{}, refusal string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.released, p.refusal
}

func (p *Proxy) sendRefusal(client net.Conn, refusal string) {
	if _, err := http.ReadRequest(bufio.NewReader(client)); err != nil {
		return
	}
	p.mu.Lock()
	p.refusedAt = append(p.refusedAt, time.Now())
	p.mu.Unlock()
	_, _ = io.WriteString(client, refusal)
}

// track makes a connection subject to Disconnect.
func (p *Proxy) track(client net.Conn) (untrack func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clients[client] = true
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.clients, client)
	}
}

// forward copies one direction of a connection until its sender ends it.
func (p *Proxy) forward(from, to net.Conn, sender Side, drops func() bool) {
	buffer := make([]byte, 32<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		size := n
		rate := p.BytesPerSecond.Load()
		trickles := sender == Clients && p.Trickle.Load()
		if trickles {
			size = 32
		} else if rate > 0 {
			size = 1000
		}
		for piece := range slices.Chunk(buffer[:n], size) {
			if rate > 0 {
				time.Sleep(time.Duration(len(piece)) * time.Second / time.Duration(rate))
			}
			if drops() || Side(p.muted.Load())&sender != 0 {
				p.Dropped.Add(int64(len(piece)))
			} else if _, err := to.Write(piece); err != nil {
				break // The other direction ends the connection, once it has delivered the receiver's last bytes.
			}
			if trickles {
				time.Sleep(3 * time.Millisecond)
			}
		}
	}
}

// finish passes the end of one direction on to its receiver, unless the connection is cut.
func (p *Proxy) finish(from, to net.Conn, cut bool) {
	switch {
	case cut:
		_ = from.Close()
	case p.HalfClose.Load():
		_ = to.(*net.TCPConn).CloseWrite()
	default:
		_ = to.Close()
	}
}

// Tunnel answers an HTTP CONNECT with a tunnel to target, and returns when either side has closed it. It answers with the status
// 502 if it cannot reach the target.
func Tunnel(w http.ResponseWriter, target string) error {
	server, err := net.Dial("tcp", target)
	if err != nil {
		w.WriteHeader(http.StatusBadGateway)
		return err
	}
	defer func() { _ = server.Close() }()
	client, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return err
	}
	_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
	go func() {
		_, _ = io.Copy(client, server)
		_ = client.Close()
	}()
	_, _ = io.Copy(server, client)
	return nil
}
