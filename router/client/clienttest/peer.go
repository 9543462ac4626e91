package clienttest

import (
	"encoding/binary"
	"io"
	"net"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The types of RawSocket's frames (WAMP advanced profile, "RawSocket Transport").
const (
	messageFrame = 0
	pingFrame    = 1
	pongFrame    = 2
)

// peer is the router's end of a connection.
type peer struct {
	conn net.Conn
	// isTest is true for the session that acts for the test, and false for the sessions of the service under test.
	isTest bool
	// instance is the instance name from HELLO's authextra. It is empty for the test's own session.
	instance string
	format   wamp.Format
	// writing tracks the goroutines that write to conn, so that the test's cleanup can wait for them.
	writing *sync.WaitGroup

	mu sync.Mutex
	// output buffers the bytes to write, so that the router never blocks. It is non-nil exactly while a flush goroutine
	// runs.
	output []byte
}

// serve passes each message to handle, until the connection ends.
func (p *peer) serve(handle func(*peer, *wamp.Message)) {
	defer p.conn.Close()
	var head [4]byte
	if _, err := io.ReadFull(p.conn, head[:]); err != nil {
		return
	}
	p.format = wamp.Format(head[1] & 0x0f)
	// Echo the RawSocket handshake, which accepts the client's serialization and size limit.
	p.write(head[:])
	for {
		if _, err := io.ReadFull(p.conn, head[:]); err != nil {
			return
		}
		body := make([]byte, binary.BigEndian.Uint32(head[:])&0xffffff)
		if _, err := io.ReadFull(p.conn, body); err != nil {
			return
		}
		var m wamp.Message
		switch {
		case head[0] == pingFrame:
			p.writeFrame(pongFrame, body)
		case head[0] == messageFrame && wamp.Decode(p.format, body, &m) == nil:
			handle(p, &m)
		}
	}
}

// send sends a message with details. A payload that the peer's serialization cannot hold ends the connection.
func (p *peer) send(m wamp.Message, details map[string]any) {
	var err error
	if m.Payload, err = m.Payload.In(p.format); err != nil {
		p.conn.Close()
		return
	}
	m.Dict = wamp.MustDict(p.format, details)
	p.sendMessage(m)
}

func (p *peer) sendMessage(m wamp.Message) {
	p.writeFrame(messageFrame, wamp.Append(nil, p.format, &m))
}

func (p *peer) refuse(request *wamp.Message, uri, text string) {
	payload := wamp.MustPayload(p.format, []any{text}, nil)
	p.send(wamp.Message{Type: wamp.Error, Of: request.Type, Request: request.Request, URI: uri, Payload: payload}, nil)
}

// refuseCall answers a call with an ERROR that marks it as not executed.
func (p *peer) refuseCall(call *wamp.Message, uri, text string) {
	p.send(wamp.Message{Type: wamp.Error, Of: wamp.Call, Request: call.Request, URI: uri, Payload: wampext.RefusalPayload(uri, text)}, nil)
}

func (p *peer) writeFrame(kind uint32, body []byte) {
	p.write(append(binary.BigEndian.AppendUint32(nil, kind<<24|uint32(len(body))), body...))
}

func (p *peer) write(data []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.output == nil {
		p.writing.Go(p.flush)
	}
	p.output = append(p.output, data...)
}

func (p *peer) flush() {
	for {
		p.mu.Lock()
		output := p.output
		if len(output) == 0 {
			p.output = nil
			p.mu.Unlock()
			return
		}
		p.output = []byte{}
		p.mu.Unlock()
		_, _ = p.conn.Write(output) // serve notices the end of the connection
	}
}
