package compat_test

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/gobwas/ws"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// wireSession is a session that encodes its messages as a foreign library does, without the router's own encoder.
type wireSession struct {
	t      *testing.T
	lib    *foreignLibrary
	conn   net.Conn
	in     *bufio.Reader
	nextID func(kind string) uint64
}

// dialAs connects with the library's handshake and checks the reply as the library does.
func dialAs(t *testing.T, r *router.Router, lib *foreignLibrary) *wireSession {
	t.Helper()
	conn, err := net.Dial("tcp", r.Address())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(suite.Patience))
	s := &wireSession{t: t, lib: lib, conn: conn, in: bufio.NewReader(conn), nextID: lib.ids()}
	if lib.handshake != "" {
		answer := make([]byte, 4)
		_, _ = io.WriteString(conn, lib.handshake)
		if _, err := io.ReadFull(s.in, answer); err != nil || string(answer) != lib.handshake {
			t.Fatalf("the RawSocket handshake % x got % x, %v, want the same bytes back", lib.handshake, answer, err)
		}
		return s
	}
	_, _ = fmt.Fprintf(conn, "GET /ws HTTP/1.1\r\nHost: %s\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"+
		"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: %s\r\n\r\n", r.Address(), lib.subprotocols)
	resp, err := http.ReadResponse(s.in, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := resp.Header.Get("Sec-WebSocket-Protocol"), "wamp.2."+lib.format.String(); resp.StatusCode != http.StatusSwitchingProtocols || got != want {
		t.Fatalf("WebSocket handshake with %q: %s, subprotocol %q, want %q", lib.subprotocols, resp.Status, got, want)
	}
	return s
}

// send writes one of the library's messages and returns its request ID. In the message, $id is replaced by the request ID and
// $of by the argument of.
func (s *wireSession) send(kind string, of uint64) uint64 {
	s.t.Helper()
	text := s.lib.message(kind)
	var id uint64
	if strings.Contains(text, "$id") {
		id = s.nextID(kind)
	}
	s.write(strings.NewReplacer("$id", fmt.Sprint(id), "$of", fmt.Sprint(of)).Replace(text))
	return id
}

func (s *wireSession) write(text string) {
	s.t.Helper()
	frame := []byte(text)
	if s.lib.format != wamp.JSON {
		d := json.NewDecoder(strings.NewReader(text))
		d.UseNumber()
		frame = binaryOf(s.lib.format, nil, parseOrdered(s.t, d))
	}
	if s.lib.handshake != "" {
		_, _ = s.conn.Write(append([]byte(suite.RawHead(len(frame))), frame...))
		return
	}
	op := ws.OpBinary
	if s.lib.format == wamp.JSON {
		op = ws.OpText
	}
	if err := ws.WriteFrame(s.conn, ws.MaskFrame(ws.NewFrame(op, true, frame))); err != nil {
		s.t.Fatal(err)
	}
}

// read returns the next message, with integers as int64.
func (s *wireSession) read() []any {
	s.t.Helper()
	var frame []byte
	if s.lib.handshake != "" {
		head := make([]byte, 4)
		if _, err := io.ReadFull(s.in, head); err != nil {
			s.t.Fatalf("%s: reading a RawSocket header: %v", s.lib.name, err)
		}
		frame = make([]byte, binary.BigEndian.Uint32(head))
		if _, err := io.ReadFull(s.in, frame); err != nil {
			s.t.Fatal(err)
		}
	} else {
		head, err := ws.ReadHeader(s.in)
		if err != nil {
			s.t.Fatalf("%s: reading a WebSocket header: %v", s.lib.name, err)
		}
		frame = make([]byte, head.Length)
		if _, err := io.ReadFull(s.in, frame); err != nil {
			s.t.Fatal(err)
		}
		if head.OpCode == ws.OpClose {
			s.t.Fatalf("%s: the router closed the connection: %s", s.lib.name, frame)
		}
	}
	m, _, err := wamp.Payload{Format: s.lib.format, Args: frame}.Decode()
	if err != nil {
		s.t.Fatalf("%s cannot read %q: %v", s.lib.name, frame, err)
	}
	return m
}

// expect reads a message, checks that it has exactly these elements, and returns it. An element of type kind matches any value
// of that kind.
func (s *wireSession) expect(elements ...any) []any {
	s.t.Helper()
	m := s.read()
	if !matches(m, elements) {
		s.t.Fatalf("%s read the message %v, want %v", s.lib.name, m, elements)
	}
	for i, want := range elements {
		if want != aDict {
			continue
		}
		for name, value := range m[i].(map[string]any) {
			if want, known := detailKinds[name]; known && !want.takes(value) {
				s.t.Errorf("%s: %s is %v, want %s", s.lib.name, name, value, want)
			}
		}
	}
	return m
}

// kind is the type that a library requires of a value, by a check or by a cast.
type kind string

const (
	anID  kind = "id"
	aDict kind = "dict"
	aText kind = "text"
	aFlag kind = "flag"
)

// detailKinds lists the types that libraries require of the optional details of EVENT, INVOCATION, RESULT, GOODBYE and ABORT.
var detailKinds = map[string]kind{
	"topic": aText, "publisher": anID, "publisher_authid": aText, "publisher_authrole": aText, "retained": aFlag,
	"procedure": aText, "caller": anID, "caller_authid": aText, "caller_authrole": aText, "receive_progress": aFlag,
	"progress": aFlag, "message": aText,
}

func (k kind) takes(v any) bool {
	switch v := v.(type) {
	case int64:
		return k == anID && v > 0 && v <= int64(wamp.MaxID)
	case map[string]any:
		return k == aDict
	case string:
		return k == aText
	case bool:
		return k == aFlag
	}
	return false
}

func matches(m, elements []any) bool {
	if len(m) != len(elements) {
		return false
	}
	for i, want := range elements {
		switch want := want.(type) {
		case kind:
			if !want.takes(m[i]) {
				return false
			}
		case int:
			if m[i] != int64(want) {
				return false
			}
		case uint64:
			if m[i] != int64(want) {
				return false
			}
		default:
			if !reflect.DeepEqual(m[i], want) {
				return false
			}
		}
	}
	return true
}

// ordered is a dictionary that keeps the order of its keys.
type ordered []struct {
	key   string
	value any
}

func parseOrdered(t *testing.T, d *json.Decoder) any {
	t.Helper()
	token, err := d.Token()
	if err != nil {
		t.Fatal(err)
	}
	switch token {
	case json.Delim('['):
		list := []any{}
		for d.More() {
			list = append(list, parseOrdered(t, d))
		}
		_, _ = d.Token()
		return list
	case json.Delim('{'):
		dict := ordered{}
		for d.More() {
			key, _ := d.Token()
			dict = append(dict, struct {
				key   string
				value any
			}{key.(string), parseOrdered(t, d)})
		}
		_, _ = d.Token()
		return dict
	}
	return token
}

// binaryOf encodes MessagePack as msgpack-c and rmp-serde do, or CBOR as Jackson does. Jackson writes lists with a definite
// length and dictionaries with an indefinite one.
func binaryOf(f wamp.Format, b []byte, v any) []byte {
	packs := f == wamp.MessagePack
	switch v := v.(type) {
	case nil:
		if packs {
			return append(b, 0xc0)
		}
		return append(b, 0xf6)
	case bool:
		simple := byte(0xf4)
		if packs {
			simple = 0xc2
		}
		if v {
			simple++
		}
		return append(b, simple)
	case json.Number:
		n, _ := v.Int64()
		if packs {
			return sized(b, uint64(n), 0, 128, 0xcc)
		}
		return sized(b, uint64(n), 0, 24, 0x18)
	case string:
		if packs {
			return append(sized(b, uint64(len(v)), 0xa0, 32, 0xd9), v...)
		}
		return append(sized(b, uint64(len(v)), 0x60, 24, 0x78), v...)
	case []any:
		if packs {
			b = append(b, 0x90|byte(len(v)))
		} else {
			b = append(b, 0x80|byte(len(v)))
		}
		for _, e := range v {
			b = binaryOf(f, b, e)
		}
		return b
	}
	dict := v.(ordered)
	if packs {
		b = append(b, 0x80|byte(len(dict)))
	} else {
		b = append(b, 0xbf)
	}
	for _, e := range dict {
		b = binaryOf(f, binaryOf(f, b, e.key), e.value)
	}
	if !packs {
		b = append(b, 0xff)
	}
	return b
}

// sized appends an integer or a length. If n is below limit, it is combined with the octet small. A larger n takes 1, 2, 4 or 8
// octets, behind the marker wide, wide+1, wide+2 or wide+3.
func sized(b []byte, n uint64, small byte, limit uint64, wide byte) []byte {
	switch {
	case n < limit:
		return append(b, small|byte(n))
	case n < 1<<8:
		return append(b, wide, byte(n))
	case n < 1<<16:
		return binary.BigEndian.AppendUint16(append(b, wide+1), uint16(n))
	case n < 1<<32:
		return binary.BigEndian.AppendUint32(append(b, wide+2), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(b, wide+3), n)
}
