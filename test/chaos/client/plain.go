package client

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Plain is a minimal connection without a queue or a goroutine, and with little memory. A write blocks while the router does not read.
// One goroutine may read while others write.
type Plain struct {
	net.Conn
	in   input
	pong func(frame []byte)
	mu   sync.Mutex
	out  []byte
}

// Open makes the handshake of RawSocket on a new connection.
func Open(nc net.Conn) (*Plain, error) { return open(nc, nc, 512) }

func open(nc net.Conn, r io.Reader, buffer int) (*Plain, error) {
	p := &Plain{Conn: nc, in: input{r: r, b: make([]byte, buffer)}}
	p.pong = func(frame []byte) {
		go func() { // Send the pong from a goroutine, so that a blocked write does not block the reader.
			p.mu.Lock()
			defer p.mu.Unlock()
			_, _ = p.Write(frame)
		}()
	}
	if _, err := nc.Write([]byte{magic, maxSize | messagePack, 0, 0}); err != nil {
		return nil, err
	}
	return p, p.in.handshake()
}

// Send writes the messages with a single write.
func (p *Plain) Send(messages ...*wamp.Message) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.out = p.out[:0]
	for _, m := range messages {
		p.out = appendFrame(p.out, m)
	}
	_, err := p.Write(p.out)
	return err
}

// Next reads the next message, which is valid until the next call.
func (p *Plain) Next(m *wamp.Message) error {
	for {
		kind, content, err := p.in.next()
		switch {
		case err != nil:
			return err
		case kind == messageFrame:
			return wamp.Decode(wamp.MessagePack, content, m)
		case kind == pingFrame:
			p.pong(pongTo(content))
		case kind != pongFrame:
			return errFrame
		}
	}
}

// Join joins a realm, with WAMP-CRA if there is a secret, and otherwise anonymously.
func (p *Plain) Join(realm, authID, secret string) error {
	features := map[string]any{"shared_registration": true, "pattern_based_registration": true, "pattern_based_subscription": true}
	_, err := p.join(realm, authID, secret, features)
	return err
}

func (p *Plain) join(realm, authID, secret string, features map[string]any) (wamp.ID, error) {
	details := map[string]any{"roles": map[string]any{
		"caller": map[string]any{}, "publisher": map[string]any{},
		"callee": map[string]any{"features": features}, "subscriber": map[string]any{"features": features},
	}}
	if secret != "" {
		details["authid"], details["authmethods"] = authID, []any{"wampcra"}
	}
	if err := p.Send(&wamp.Message{Type: wamp.Hello, URI: realm, Dict: wamp.MustDict(wamp.MessagePack, details)}); err != nil {
		return 0, err
	}
	var m wamp.Message
	if err := p.Next(&m); err != nil {
		return 0, err
	}
	if m.Type == wamp.Challenge {
		challenge, _ := m.Dict.Str("challenge")
		h := hmac.New(sha256.New, []byte(secret))
		h.Write([]byte(challenge))
		if err := p.Send(&wamp.Message{Type: wamp.Authenticate, Text: base64.StdEncoding.EncodeToString(h.Sum(nil))}); err != nil {
			return 0, err
		}
		if err := p.Next(&m); err != nil {
			return 0, err
		}
	}
	if m.Type != wamp.Welcome {
		return 0, fmt.Errorf("the router answered %s %s", m.Type, m.URI)
	}
	return m.ID, nil
}
