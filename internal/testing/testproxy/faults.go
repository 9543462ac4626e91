package testproxy

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// Cut silently drops the traffic of all existing and new connections. Neither side sees when the other one closes.
func (p *Proxy) Cut() { p.cutUpTo.Store(math.MaxInt64) }

// Restore makes new connections work again. Connections that were cut stay cut.
func (p *Proxy) Restore() { p.cutUpTo.Store(p.Accepted.Load()) }

// Side is a set of senders.
type Side int32

// The sides of the proxy's connections.
const (
	Neither Side = iota
	Clients
	Targets
	Both = Clients | Targets
)

// Mute drops what a side sends, until the next call. Unlike with Cut, each side still sees when the other one closes.
func (p *Proxy) Mute(side Side) { p.muted.Store(int32(side)) }

// Hold drops whatever connected clients send from now on, and makes new connections wait until Release is called.
func (p *Proxy) Hold() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.released = make(chan struct{})
}

// Release forwards the connections that have waited since Hold, and new ones.
func (p *Proxy) Release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.released)
}

// Refuse answers the HTTP request of each new connection with the status 503, and with Retry-After unless retryAfter is 0.
func (p *Proxy) Refuse(retryAfter time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refusal = "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nContent-Length: 0\r\n"
	if retryAfter > 0 {
		p.refusal += fmt.Sprintf("Retry-After: %.0f\r\n", retryAfter.Seconds())
	}
	p.refusal += "\r\n"
}

// Admit ends Refuse.
func (p *Proxy) Admit() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refusal = ""
}

// Refusals returns the arrival time of each refused request.
func (p *Proxy) Refusals() []time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.refusedAt)
}

// Disconnect closes the connections that have reached a target.
func (p *Proxy) Disconnect() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for client := range p.clients {
		_ = client.Close()
	}
}
