package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Args lets a [Handler] return several positional results.
type Args []any

// Kwargs are keyword arguments. Pass them in the argument list of a call, an event or a result.
type Kwargs map[string]any

// Options are the options of a message, by their names in the WAMP specification: {"timeout": 5000} for a call,
// {"acknowledge": true} for an event. Pass them in the argument list. A timeout may be a time.Duration, which is sent in the
// unit that the router has announced. [CallOptions], [PublishOptions], [RegisterOptions] and [SubscribeOptions] offer the
// common options as typed fields.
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
	b := m.inlineBuffer[:0]
	if n := from.Payload.Size() + len(details); n > len(m.inlineBuffer) {
		b = make([]byte, 0, n)
	}
	keep := func(part []byte) []byte {
		if part == nil {
			return nil
		}
		start := len(b)
		b = append(b, part...)
		return b[start:len(b):len(b)]
	}
	m.payload.Args, m.payload.Kwargs, m.details.Raw = keep(from.Payload.Args), keep(from.Payload.Kwargs), keep(details)
}

// isEncrypted reports whether the payload is an opaque, encrypted value instead of a list of arguments.
func (m *Message) isEncrypted() bool {
	return wamp.Value{Format: m.payload.Format, Raw: m.payload.Args}.Scalar()
}

// Args returns the positional arguments. Each is nil, or a bool, int64, uint64 (if too large for int64), float64, string,
// []byte, []any or map[string]any.
func (m *Message) Args() []any {
	args, _, err := wamp.Payload{Format: m.payload.Format, Args: m.payload.Args}.Decode()
	if err != nil {
		// Payloads are validated on arrival, so only an encrypted payload fails to decode.
		return nil
	}
	return args
}

// Kwargs returns the keyword arguments. Their values have the same types as those of [Message.Args].
func (m *Message) Kwargs() map[string]any {
	_, kwargs, err := wamp.Payload{Format: m.payload.Format, Kwargs: m.payload.Kwargs}.Decode()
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
func (m *Message) Decode(into ...any) error {
	list, _ := wamp.Value{Format: m.payload.Format, Raw: m.payload.Args}.Walk()
	for i := range into {
		v, ok := list.Next()
		if !ok {
			return fmt.Errorf("argument %d is missing", i+1)
		}
		if into[i] == nil {
			continue
		}
		if err := decode(v, into[i]); err != nil {
			return fmt.Errorf("argument %d: %w", i+1, err)
		}
	}
	return nil
}

// DecodeKwargs reads the keyword arguments into a struct or map, as json.Unmarshal does.
func (m *Message) DecodeKwargs(into any) error {
	if m.payload.Kwargs == nil {
		return nil
	}
	return decode(wamp.Value{Format: m.payload.Format, Raw: m.payload.Kwargs}, into)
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

// decode stores v in the value that into points to. It decodes common types directly, and all others through encoding/json.
func decode(v wamp.Value, into any) error {
	fits := false
	switch into := into.(type) {
	case *string:
		var text string
		if text, fits = v.Str(); fits {
			*into = strings.Clone(text)
		}
	case *int:
		n, ok := v.Int()
		fits = ok && int64(int(n)) == n
		if fits {
			*into = int(n)
		}
	case *int64:
		var n int64
		if n, fits = v.Int(); fits {
			*into = n
		}
	case *bool:
		var b bool
		if b, fits = v.Bool(); fits {
			*into = b
		}
	}
	if fits {
		return nil
	}
	read := wamp.Value.AnyExact
	switch into.(type) {
	case *any, *float64: // these targets receive a big integer as a float64
		read = wamp.Value.Any
	}
	value, err := read(v)
	if err != nil {
		return err
	}
	if value == nil {
		if err := checkNull(into); err != nil {
			return err
		}
	}
	switch into := into.(type) {
	case *any:
		*into = value
		return nil
	case *[]byte:
		if b, ok := value.([]byte); ok {
			*into = b
			return nil
		}
	case *float64:
		if f, ok := value.(float64); ok { // bypass JSON, which cannot represent infinity
			*into = f
			return nil
		}
	}
	text, err := json.Marshal(wholeFloatToInt(value))
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// wholeFloatToInt converts a float64 without a fraction to an int64, because some languages have only floating-point
// numbers. It returns other values unchanged.
func wholeFloatToInt(v any) any {
	if f, ok := v.(float64); ok && f == math.Trunc(f) && math.Abs(f) < 1<<53 {
		return int64(f)
	}
	return v
}

// outgoingContent holds the arguments and options of an outgoing message, as splitArgs has separated them, and the state for
// resending a call.
type outgoingContent struct {
	args      []any
	kwargs    Kwargs
	options   Options
	progress  Progress
	forwarded *Message
	call      *CallOptions
	publish   *PublishOptions
	instance  Instance
	// encoded, if not nil, is an already encoded payload that replaces args and kwargs.
	encoded *wamp.Payload
	policy  resendPolicy
	// resend is the call's position among the calls to resend. It is set from when a stopping router returns the call
	// unexecuted until the call is sent again.
	resend *resendEntry
	// fromOnConnect is true if Config.OnConnect made the call with Go or CallAll. Calls made by OnConnect must not wait for
	// the session's setup. The client normally recognizes them by inspecting the goroutine's stack, but Go and CallAll send
	// from another goroutine.
	fromOnConnect bool
}

// splitCallArgs is like splitArgs for a call: it also accepts an Instance, and refuses PublishOptions.
func splitCallArgs(args []any) (outgoingContent, error) {
	args, instance, err := takeInstance(args)
	if err != nil {
		return outgoingContent{}, err
	}
	c, err := splitArgs(args)
	c.policy = resendAfterMove
	c.instance = instance
	if c.publish != nil {
		return c, errMisplacedOptions
	}
	if instance != "" && c.call == nil {
		c.call = &CallOptions{}
	}
	return c, err
}

// splitArgs separates a variadic argument list into positional arguments, keyword arguments and options. It converts values
// of types that package wamp cannot encode.
func splitArgs(args []any) (c outgoingContent, err error) {
	special, foreign := 0, 0
	for _, a := range args {
		switch a.(type) {
		case Kwargs, Options, CallOptions, PublishOptions, Progress, *Message, *Result, *Event, *Invocation:
			special++
		case *CallOptions, *PublishOptions, RegisterOptions, SubscribeOptions, Instance, *Instance:
			return c, errMisplacedOptions
		default:
			if !isEncodable(a, 0) {
				foreign++
			}
		}
	}
	if special+foreign == 0 {
		c.args = args
		return c, nil
	}
	if rest := len(args) - special; rest > 0 {
		c.args = make([]any, 0, rest)
	}
	for _, a := range args {
		switch a := a.(type) {
		case Kwargs:
			c.kwargs = maps.Clone(a)
		case Options:
			c.options = a
		case CallOptions:
			c.call = &a
		case PublishOptions:
			c.publish = &a
		case Progress:
			c.progress = a
		case *Message:
			c.forwarded = a
		case *Result:
			c.forwarded = &a.Message
		case *Event:
			c.forwarded = &a.Message
		case *Invocation:
			c.forwarded = &a.Message
		default:
			if a, err = toEncodable(a, 0); err != nil {
				return c, err
			}
			c.args = append(c.args, a)
		}
	}
	for name, a := range c.kwargs {
		if c.kwargs[name], err = toEncodable(a, 0); err != nil {
			return c, fmt.Errorf("%s: %w", name, err)
		}
	}
	if c.forwarded != nil && (c.args != nil || c.kwargs != nil) {
		return c, errors.New("a message that is passed on has all arguments: there can be no others beside it")
	}
	return c, nil
}

// payload encodes the arguments in format f, reusing buf for the positional arguments. It also returns the buffer, which may
// have grown.
func (c *outgoingContent) payload(f wamp.Format, buf []byte) (p wamp.Payload, _ []byte, err error) {
	if c.forwarded != nil {
		if c.forwarded.isEncrypted() && c.options["enc_algo"] == nil { // the router would end the session on receiving such a message
			return p, buf, errors.New("an encrypted payload cannot be passed on without the option enc_algo")
		}
		p, err = c.forwarded.payload.In(f)
		return p, buf, err
	}
	if c.encoded != nil {
		p, err = c.encoded.In(f)
		return p, buf, err
	}
	p.Format = f
	if c.args != nil {
		if buf, err = wamp.AppendList(buf[:0], f, c.args); err != nil {
			return wamp.Payload{}, buf, err
		}
		p.Args = buf
	}
	if c.kwargs != nil {
		named, err := wamp.NewPayload(f, nil, c.kwargs)
		if err != nil {
			return wamp.Payload{}, buf, err
		}
		p.Kwargs = named.Kwargs
	}
	return p, buf, nil
}
