// Package wire implements the client side of the protocols that the benchmark compares: WAMP over RawSocket, WAMP over WebSocket with
// JSON, and NATS. It supports only the messages of calls and events, and builds them without allocating, so that all clients have a
// similar, low cost.
package wire

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Protocol names the protocol between the clients and a server.
type Protocol string

const (
	Raw  Protocol = "rawsocket/msgpack"
	Web  Protocol = "websocket/json"
	NATS Protocol = "nats"

	// JetStream is NATS with a work queue between callers and callees.
	JetStream Protocol = "jetstream"

	// SecureWeb is Web with TLS, and SecureNATS is NATS over WebSocket with TLS.
	SecureWeb  Protocol = "wss/json"
	SecureNATS Protocol = "nats over wss"

	// DeflatedWeb is Web with permessage-deflate, and DeflatedNATS is NATS over such a WebSocket. Only the server compresses.
	DeflatedWeb  Protocol = "websocket/json, compressed"
	DeflatedNATS Protocol = "nats over websocket, compressed"

	// EventStream is Web for publishers and server-sent events for subscribers. WebNATS is NATS over WebSocket.
	EventStream Protocol = "server-sent events"
	WebNATS     Protocol = "nats over websocket"

	RawJSON Protocol = "rawsocket/json"
	// Converted is RawJSON for publishers and Raw for subscribers.
	Converted Protocol = "rawsocket/json to msgpack"
)

// Sides returns the protocols of callers or publishers, and of callees or subscribers.
func (p Protocol) Sides() (senders, receivers Protocol) {
	switch p {
	case Converted:
		return RawJSON, Raw
	case EventStream:
		return Web, p
	}
	return p, p
}

// Kind is the kind of a message, as its receiver sees it.
type Kind uint8

const (
	Other      Kind = iota // a message that the client ignores
	Done                   // a confirmation, such as WELCOME, REGISTERED or the PONG of NATS
	Invocation             // a call, at the callee
	Result                 // the expected result of a call
	Failure                // an error, or a result with unexpected content
	Ping                   // to be answered with a pong
	Event
	Call // Only a server receives Call and the kinds below.
	Yield
	Hello
	Register
)

// Message holds the parts of a message that a client needs. Its slices alias the parsed bytes.
type Message struct {
	Kind   Kind
	ID     uint64
	Reply  []byte // NATS: the subject that the answer goes to
	Count  int    // WAMP, MessagePack: how many elements are in Rest
	Rest   []byte // the arguments as they arrived, or the whole WAMP message if they are not the expected ones
	Reason string // describes the error if Kind is Failure
}

// Codec encodes and decodes the messages of one connection. Parse returns used = 0 if b holds no complete message yet.
// The other methods append a message to dst.
type Codec interface {
	Parse(b []byte) (m Message, used int, err error)
	Join(dst []byte) []byte
	Serve(dst []byte) []byte
	Call(dst []byte, id uint64) []byte
	Answer(dst []byte, m *Message) []byte
	Subscribe(dst []byte) []byte
	Publish(dst []byte, id uint64) []byte
	Pong(dst []byte, m *Message) []byte
}

const (
	// Realm is the realm that WAMP clients join.
	Realm = "realm1"
	// Procedure is the URI that clients call, or the subject for NATS.
	Procedure = "com.example.echo"
	// Topic is the topic of the published events.
	Topic = "com.example.readings"
	// group is the queue group of NATS.
	group = "callees"
)

// NewCodec returns the codec of connection number n. policy is the invocation policy for WAMP. A NATS queue group is always random.
func NewCodec(p Protocol, n int, payload Payload, policy string) (Codec, error) {
	switch p {
	case Raw:
		return newWAMP(framing{}, msgpack{}, payload.arguments(wamp.MessagePack), policy), nil
	case RawJSON:
		return newWAMP(framing{}, jsonText{}, payload.arguments(wamp.JSON), policy), nil
	case Web, SecureWeb, DeflatedWeb:
		return newWAMP(newWebSocket(n), jsonText{}, payload.arguments(wamp.JSON), policy), nil
	case EventStream:
		return newEventStream(payload.arguments(wamp.JSON)), nil
	case NATS, WebNATS, SecureNATS, DeflatedNATS:
		return newNATS(n, payload.text()), nil
	case JetStream:
		return jetStreamCodec{newNATS(n, payload.text())}, nil
	}
	return nil, fmt.Errorf("unknown protocol %q", p)
}
