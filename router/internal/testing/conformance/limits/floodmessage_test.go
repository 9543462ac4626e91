package limits_test

import (
	"encoding/binary"
	"math"
	"net"
	"slices"
	"strconv"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// layouts are the elements of each message after its type: r is the id of the request, i another id, o the
// type of the request that failed, u a URI, s another string, d a dictionary, p arguments.
var layouts = map[wamp.MessageType]string{
	wamp.Hello: "ud", wamp.Welcome: "id", wamp.Abort: "du", wamp.Challenge: "sd", wamp.Authenticate: "sd", wamp.Goodbye: "du",
	wamp.Error: "ordup", wamp.Publish: "rdup", wamp.Published: "ri", wamp.Subscribe: "rdu", wamp.Subscribed: "ri",
	wamp.Unsubscribe: "ri", wamp.Unsubscribed: "r", wamp.Event: "iidp", wamp.Call: "rdup", wamp.Cancel: "rd",
	wamp.Result: "rdp", wamp.Register: "rdu", wamp.Registered: "ri", wamp.Unregister: "ri", wamp.Unregistered: "r",
	wamp.Invocation: "ridp", wamp.Interrupt: "rd", wamp.Yield: "rdp",
}

// body is the content that many messages share. Its large parts are encoded once for all clients, which keeps the clients' memory small.
type body struct {
	kind       wamp.MessageType
	uri        string // uri is the prefix of the URI, which a tag follows.
	tail       []byte // tail is the suffix of the URI.
	dict, args []byte // dict and args are already encoded. nil means {} and no arguments.
}

// message returns an encoded message as several buffers, so that its large parts are not copied.
func (b *body) message(f wamp.Format, request, id uint64, tag string) net.Buffers {
	layout, count := layouts[b.kind], len(layouts[b.kind])+1
	if layout[len(layout)-1] == 'p' && b.args == nil {
		layout, count = layout[:len(layout)-1], count-1
	}
	var parts net.Buffers
	small := appendUint(appendHead(nil, f, array, count), f, uint64(b.kind))
	splice := func(large []byte) {
		parts = append(parts, small, large)
		small = nil
	}
	for _, element := range layout {
		if f == wamp.JSON {
			small = append(small, ',')
		}
		switch element {
		case 'r':
			small = appendUint(small, f, request)
		case 'i':
			small = appendUint(small, f, id)
		case 'o':
			small = appendUint(small, f, uint64(wamp.Invocation))
		case 'u', 's':
			head := b.uri + tag
			small = append(appendHead(small, f, text, len(head)+len(b.tail)), head...)
			splice(b.tail)
			if f == wamp.JSON {
				small = append(small, '"')
			}
		case 'd':
			if b.dict == nil {
				small = append(small, map[wamp.Format]string{wamp.JSON: "{}", wamp.MessagePack: "\x80", wamp.CBOR: "\xa0"}[f]...)
			} else {
				splice(b.dict)
			}
		case 'p':
			splice(b.args)
		}
	}
	if f == wamp.JSON {
		small = append(small, ']')
	}
	return append(parts, small)
}

type major int

const (
	text major = iota
	array
)

// appendHead appends the header of a string or an array of length n.
func appendHead(dst []byte, f wamp.Format, m major, n int) []byte {
	switch f {
	case wamp.JSON:
		return append(dst, `"[`[m])
	case wamp.MessagePack:
		return binary.BigEndian.AppendUint32(append(dst, "\xdb\xdd"[m]), uint32(n))
	}
	return binary.BigEndian.AppendUint32(append(dst, "\x7a\x9a"[m]), uint32(n))
}

func appendUint(dst []byte, f wamp.Format, n uint64) []byte {
	switch {
	case f == wamp.JSON:
		return strconv.AppendUint(dst, n, 10)
	case n < 24:
		return append(dst, byte(n))
	case f == wamp.MessagePack:
		return binary.BigEndian.AppendUint64(append(dst, 0xcf), n)
	}
	return binary.BigEndian.AppendUint64(append(dst, 0x1b), n)
}

func size(parts net.Buffers) (n int) {
	for _, p := range parts {
		n += len(p)
	}
	return n
}

// frame returns the frame header for a message of n bytes. RawSocket truncates the length to 24 bits.
func frame(f wamp.Format, web bool, n int) []byte {
	if !web {
		return binary.BigEndian.AppendUint32(nil, uint32(n)&0xffffff)
	}
	header := []byte{0x82, 0x80}
	if f == wamp.JSON {
		header[0] = 0x81
	}
	switch {
	case n < 126:
		header[1] |= byte(n)
	case n <= math.MaxUint16:
		header[1] |= 126
		header = binary.BigEndian.AppendUint16(header, uint16(n))
	default:
		header[1] |= 127
		header = binary.BigEndian.AppendUint64(header, uint64(n))
	}
	return append(header, 0, 0, 0, 0) // A WebSocket mask of zeros leaves the payload unchanged.
}

// The messages of a flood are well-formed WAMP. A flood of garbage alone would test little.
func TestFloodMessagesAreMessages(t *testing.T) {
	t.Parallel()
	for kind := range layouts {
		for _, f := range wamp.Formats {
			for _, b := range []body{
				{dict: wamp.MustDict(f, map[string]any{"x": "y"}).Raw, args: wamp.MustPayload(f, []any{"argument"}, nil).Args},
				{args: many(f, 100)},
				{},
			} {
				b.kind, b.uri, b.tail = kind, "com.example.", []byte(".tail")
				parts := b.message(f, 7, 300, "tag")
				frame := slices.Concat(parts...)
				var m wamp.Message
				if err := wamp.Decode(f, frame, &m); err != nil || m.Type != kind || len(frame) != size(parts) {
					t.Errorf("%v in %v: the frame %q has the wrong type or size, or does not decode: %v", kind, f, frame, err)
				}
				if m.URI != "" && m.URI != "com.example.tag.tail" {
					t.Errorf("%v in %v has the URI %q, want com.example.tag.tail", kind, f, m.URI)
				}
			}
		}
	}
}
