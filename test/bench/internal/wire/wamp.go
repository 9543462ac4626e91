package wire

import (
	"bytes"
	"fmt"
)

// Message types of WAMP (basic profile, "Message Codes").
const (
	wampHello      = 1
	wampWelcome    = 2
	wampAbort      = 3
	wampGoodbye    = 6
	wampError      = 8
	wampPublish    = 16
	wampSubscribe  = 32
	wampSubscribed = 33
	wampEvent      = 36
	wampCall       = 48
	wampResult     = 50
	wampRegister   = 64
	wampRegistered = 65
	wampInvocation = 68
	wampYield      = 70
)

// serialization is MessagePack or JSON.
type serialization interface {
	// parse decodes the message's type, its id, and the other fields that its Kind needs.
	parse(body []byte) (Message, error)
	hello(realm string) []byte
	register(uri, policy string) []byte
	subscribe(uri string) []byte
	request(kind byte, uri string, arguments []byte) request
	id(dst []byte, id uint64) []byte
	// yield appends a YIELD up to its arguments, which are in m.Rest.
	yield(dst []byte, m *Message) []byte
}

// request holds the bytes before and after the id in a CALL or PUBLISH, and the expected ending of its RESULT or EVENT.
type request struct{ before, after, ending []byte }

type wampCodec struct {
	framing
	s             serialization
	policy        string
	call, publish request
	scratch       []byte
}

func newWAMP(f framing, s serialization, arguments []byte, policy string) *wampCodec {
	return &wampCodec{
		framing: f, s: s, policy: policy, scratch: make([]byte, 0, 64),
		call: s.request(wampCall, Procedure, arguments), publish: s.request(wampPublish, Topic, arguments),
	}
}

func (c *wampCodec) Parse(b []byte) (m Message, used int, err error) {
	kind, body, used, err := c.parse(b)
	if used == 0 || err != nil || kind != Other {
		return Message{Kind: kind, Rest: body}, used, err
	}
	if m, err = c.s.parse(body); err != nil {
		return m, used, fmt.Errorf("%w: %.200q", err, body)
	}
	if (m.Kind == Result || m.Kind == Event) && !bytes.HasSuffix(body, c.call.ending) {
		m.Kind, m.Reason = Failure, "another result than was asked for"
		m.Rest = body
	}
	return m, used, nil
}

func (c *wampCodec) frame(dst, message []byte) []byte {
	return c.end(append(c.begin(dst, len(message)), message...), len(message))
}

func (c *wampCodec) Join(dst []byte) []byte { return c.frame(dst, c.s.hello(Realm)) }

func (c *wampCodec) Serve(dst []byte) []byte {
	return c.frame(dst, c.s.register(Procedure, c.policy))
}

func (c *wampCodec) Subscribe(dst []byte) []byte { return c.frame(dst, c.s.subscribe(Topic)) }

// Resume returns a SUBSCRIBE in RawJSON that reads the history of Topic from a position.
func Resume(position string) []byte {
	var c wampCodec
	return c.frame(nil, fmt.Appendf(nil, `[32,1,{"_position":%q},%q]`, position, Topic))
}

func (c *wampCodec) Call(dst []byte, id uint64) []byte { return c.send(dst, &c.call, id) }

func (c *wampCodec) Publish(dst []byte, id uint64) []byte { return c.send(dst, &c.publish, id) }

func (c *wampCodec) send(dst []byte, r *request, id uint64) []byte {
	c.scratch = c.s.id(c.scratch[:0], id)
	n := len(r.before) + len(c.scratch) + len(r.after)
	dst = c.begin(dst, n)
	dst = append(dst, r.before...)
	dst = append(dst, c.scratch...)
	dst = append(dst, r.after...)
	return c.end(dst, n)
}

func (c *wampCodec) Answer(dst []byte, m *Message) []byte {
	c.scratch = c.s.yield(c.scratch[:0], m)
	n := len(c.scratch) + len(m.Rest)
	dst = c.begin(dst, n)
	dst = append(dst, c.scratch...)
	dst = append(dst, m.Rest...)
	return c.end(dst, n)
}

func (c *wampCodec) Pong(dst []byte, m *Message) []byte { return c.pong(dst, m.Rest) }

// kindOf maps a WAMP message type to a Kind.
func kindOf(code uint64) (Kind, error) {
	switch code {
	case wampWelcome, wampRegistered, wampSubscribed:
		return Done, nil
	case wampEvent:
		return Event, nil
	case wampInvocation:
		return Invocation, nil
	case wampResult:
		return Result, nil
	case wampError:
		return Failure, nil
	case wampCall:
		return Call, nil
	case wampYield:
		return Yield, nil
	case wampHello:
		return Hello, nil
	case wampRegister:
		return Register, nil
	case wampAbort, wampGoodbye:
		return Other, fmt.Errorf("the server ended the session")
	}
	return Other, fmt.Errorf("a message of type %d", code)
}
