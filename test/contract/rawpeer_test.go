package contract

import (
	"encoding/binary"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// rawPeer is a session over RawSocket that sends payloads byte for byte, also those that the Go client would not encode.
type rawPeer struct {
	t      *testing.T
	conn   net.Conn
	format wamp.Format
	lastID wamp.ID
}

func (f *fixture) rawPeer(format wamp.Format) *rawPeer {
	f.t.Helper()
	conn, err := net.Dial("tcp", f.replicas[0].Address)
	must.Succeed(f.t, err)
	f.t.Cleanup(func() { _ = conn.Close() })
	p := &rawPeer{t: f.t, conn: conn, format: format}
	_, err = conn.Write([]byte{0x7f, 0xf0 | byte(format), 0, 0})
	must.Succeed(f.t, err)
	p.read(4)
	roles := map[string]any{"caller": map[string]any{}, "callee": map[string]any{}, "publisher": map[string]any{}}
	p.send(wamp.Message{Type: wamp.Hello, URI: "realm1", Dict: wamp.MustDict(format, map[string]any{"roles": roles})})
	p.expect(wamp.Welcome)
	return p
}

// request sends a message with a new request id.
func (p *rawPeer) request(m wamp.Message) {
	p.t.Helper()
	p.lastID++
	m.Request = p.lastID
	p.send(m)
}

func (p *rawPeer) send(m wamp.Message) {
	p.t.Helper()
	frame := wamp.Append(make([]byte, 4), p.format, &m)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	_, err := p.conn.Write(frame)
	must.Succeed(p.t, err)
}

// expect returns the next message, which must have one of the types. It skips pings.
func (p *rawPeer) expect(types ...wamp.MessageType) wamp.Message {
	p.t.Helper()
	for {
		header := p.read(4)
		body := p.read(binary.BigEndian.Uint32(header) & 0xffffff)
		if header[0] != 0 {
			continue
		}
		var m wamp.Message
		must.Succeed(p.t, wamp.Decode(p.format, body, &m))
		if !slices.Contains(types, m.Type) {
			p.t.Fatalf("received the message %.300q, want one of the types %v", body, types)
		}
		return m
	}
}

func (p *rawPeer) read(size uint32) []byte {
	p.t.Helper()
	must.Succeed(p.t, p.conn.SetReadDeadline(time.Now().Add(patience)))
	data := make([]byte, size)
	_, err := io.ReadFull(p.conn, data)
	must.Succeed(p.t, err)
	return data
}
