package client

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/client/internal/govalue"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Args lets a [Handler] return several positional results.
type Args []any

// Kwargs are keyword arguments. Pass them in the argument list of a call, an event or a result.
type Kwargs map[string]any

// Options are the options of a message, by their names in the WAMP specification: {"timeout": 5000} for a call,
// {"exclude_authrole": []string{"guest"}} for an event. Pass them in the argument list. A timeout may be a time.Duration, which
// is sent in the unit that the router has announced. [CallOptions], [PublishOptions], [RegisterOptions] and [SubscribeOptions]
// offer the common options as typed fields.
//
// Options whose names begin with an underscore, such as {"_request_id": "r-42"}, are custom options. Those of an event are strings.
// Callees and subscribers find them in [Message.Details]. If they are meant only for the role's authorizer, add
// {"x_share_custom": false}.
type Options map[string]any

// Progress receives the progressive results of a call, in order. Pass it in the call's argument list to request such
// results. It runs in the caller's goroutine. If it is slow and the client has no other work, the client pauses reading,
// which slows the stream down. If the client has other work, it keeps reading, and the call fails with [ErrCanceled] when
// more than 64 MiB of results are queued.
type Progress func(*Result)

// Message holds the arguments and details of a result, an event or an invocation. To forward the arguments unchanged, return
// the *Message from a [Handler], or pass it as the only argument of a call or event.
type Message struct {
	payload wamp.Payload
	details wamp.Dict
	// inlineBuffer stores the bytes of payload and details if they fit, which saves an allocation.
	inlineBuffer [48]byte
}

// fill copies the payload and details of a received message into m, because the receive buffer is reused. The bytes may be
// stored in m.inlineBuffer, so a copy of m still points into m, and m must not be overwritten afterwards.
func (m *Message) fill(from *wamp.Message) {
	m.payload.Format, m.details.Format = from.Payload.Format, from.Dict.Format
	details := from.Dict.Raw
	if len(details) <= 2 { // an empty dictionary, in any serialization
		details = nil
	}
	var b []byte
	if from.Payload.Size()+len(details) > len(m.inlineBuffer) {
		b = bytes.Join([][]byte{from.Payload.Args, from.Payload.Kwargs, details}, nil) // unlike make, it does not clear the memory first
	} else {
		b = append(append(append(m.inlineBuffer[:0], from.Payload.Args...), from.Payload.Kwargs...), details...)
	}
	keep := func(part []byte) []byte {
		if part == nil {
			return nil
		}
		kept := b[:len(part):len(part)]
		b = b[len(part):]
		return kept
	}
	m.payload.Args, m.payload.Kwargs, m.details.Raw = keep(from.Payload.Args), keep(from.Payload.Kwargs), keep(details)
}

var errEncrypted = errors.New("an encrypted payload (enc_algo) cannot be read")

// isEncrypted reports whether the payload is an opaque, encrypted value instead of a list of arguments.
func (m *Message) isEncrypted() bool {
	return wamp.Value{Format: m.payload.Format, Raw: m.payload.Args}.Scalar()
}

// Args returns the positional arguments. Each is nil, or a bool, int64, uint64 (if too large for int64), json.Number (an
// integer beyond 64 bits), float64, string, []byte, []any or map[string]any.
func (m *Message) Args() []any {
	args, _, err := govalue.Arguments(wamp.Payload{Format: m.payload.Format, Args: m.payload.Args})
	if err != nil {
		// Payloads are validated on arrival, so only an encrypted payload fails to decode.
		return nil
	}
	return args
}

// Kwargs returns the keyword arguments. Their values have the same types as those of [Message.Args].
func (m *Message) Kwargs() map[string]any {
	_, kwargs, err := govalue.Arguments(wamp.Payload{Format: m.payload.Format, Kwargs: m.payload.Kwargs})
	if err != nil {
		return nil
	}
	return kwargs
}

// Details returns the message's Details dictionary, with the keys of the WAMP specification, such as "caller", "publisher"
// and "timestamp".
func (m *Message) Details() map[string]any {
	details, err := m.details.Decode()
	if err != nil {
		return nil
	}
	return details
}

// Decode stores the positional arguments, in order, in the values that into points to. A nil skips an argument, and
// arguments beyond the last pointer are ignored. Decode returns an error if an argument is missing or does not fit its
// target. Null does not fit a number, string or bool: decode an optional value into a pointer.
//
// A target of type any gets the types of [Message.Args]. Other targets are filled as by encoding/json. So an any inside a
// struct, slice or map gets numbers as float64, except for integers from 2^53 on, which keep their type, as []byte does.
// A json.RawMessage gets WAMP's JSON, in which binary data is U+0000 followed by base64.
func (m *Message) Decode(into ...any) error {
	if m.isEncrypted() {
		return errEncrypted
	}
	list, _ := wamp.Value{Format: m.payload.Format, Raw: m.payload.Args}.Walk()
	for i := range into {
		v, ok := list.Next()
		if !ok {
			return fmt.Errorf("argument %d is missing", i+1)
		}
		if into[i] == nil {
			continue
		}
		if err := govalue.Decode(v, into[i]); err != nil {
			return fmt.Errorf("argument %d: %w", i+1, err)
		}
	}
	return nil
}

// DecodeKwargs reads the keyword arguments into a struct or map, as [Message.Decode] does.
func (m *Message) DecodeKwargs(into any) error {
	if m.isEncrypted() {
		return errEncrypted
	}
	if m.payload.Kwargs == nil {
		return nil
	}
	return govalue.Decode(wamp.Value{Format: m.payload.Format, Raw: m.payload.Kwargs}, into)
}

// MarshalJSON returns {"args": […], "kwargs": {…}}, omitting a key that the message lacks. The values are in WAMP's JSON
// serialization, so binary values are strings that begin with \u0000.
func (m *Message) MarshalJSON() ([]byte, error) {
	p, err := m.payload.In(wamp.JSON)
	if err != nil {
		return nil, err
	}
	b := append(make([]byte, 0, p.Size()+24), '{')
	if p.Args != nil {
		b = append(append(b, `"args":`...), p.Args...)
	}
	if p.Kwargs != nil {
		if p.Args != nil {
			b = append(b, ',')
		}
		b = append(append(b, `"kwargs":`...), p.Kwargs...)
	}
	return append(b, '}'), nil
}
