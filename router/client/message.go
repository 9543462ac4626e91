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

// Args are several results of a [Handler].
type Args []any

// Kwargs are keyword arguments. They stand among the arguments of a call, an event or a result.
type Kwargs map[string]any

// Options are the options of a message, by their names in the WAMP text: {"timeout": 5000} of a call,
// {"acknowledge": true} of an event. They stand among the arguments. A timeout may be a time.Duration,
// which is sent in the unit that the router has announced. [CallOptions], [PublishOptions], [RegisterOptions] and
// [SubscribeOptions] have the usual ones with types.
type Options map[string]any

// Progress takes the progressive results of a call, in their order. It stands among the arguments of a call, which asks
// for such results then. It runs in the goroutine that called. If it is slow, a client without other work slows the
// stream down. In any other client, the call fails with [ErrCanceled] when more than 64 MiB of results wait.
type Progress func(*Result)

// Message has the arguments of a result, an event or an invocation. Returned by a [Handler], or alone as
// an argument, it passes these arguments on as they are.
type Message struct {
	payload wamp.Payload
	details wamp.Dict
	small   [48]byte // holds both where there is room, which saves an allocation
}

// fill copies what m has: its frame is used again. The message must not be moved afterwards, but for copies of it.
func (m *Message) fill(from *wamp.Message) {
	m.payload.Format, m.details.Format = from.Payload.Format, from.Dict.Format
	details := from.Dict.Raw
	if len(details) <= 2 { // {} in any serialization
		details = nil
	}
	b := m.small[:0]
	if n := from.Payload.Size() + len(details); n > len(m.small) {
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

// isEncrypted reports whether the message has bytes in place of its list of arguments.
func (m *Message) isEncrypted() bool {
	return wamp.Value{Format: m.payload.Format, Raw: m.payload.Args}.Scalar()
}

// Args returns the arguments: nil, bool, int64, uint64 beyond that, float64, string, []byte, []any and
// map[string]any.
func (m *Message) Args() []any {
	args, _, err := wamp.Payload{Format: m.payload.Format, Args: m.payload.Args}.Decode()
	if err != nil {
		return nil // payloads were checked when they arrived; only encrypted ones are no list
	}
	return args
}

// Kwargs returns the keyword arguments, as Args does.
func (m *Message) Kwargs() map[string]any {
	_, kwargs, err := wamp.Payload{Format: m.payload.Format, Kwargs: m.payload.Kwargs}.Decode()
	if err != nil {
		return nil
	}
	return kwargs
}

// Details returns what the router said beside the arguments, by the names in the WAMP text: "caller", "publisher",
// "timestamp".
func (m *Message) Details() map[string]any {
	details, err := m.details.Decode()
	if err != nil {
		return nil
	}
	return details
}

// Decode reads the arguments, in their order, into what the pointers point to. It skips the argument for a nil, and
// those beyond the last pointer. It is an error when an argument is missing or does not fit.
// Null does not fit a number, string or bool: decode an optional one into a pointer.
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

// MarshalJSON returns {"args": […], "kwargs": {…}}, each where there is one, exactly as the message has them: binary values
// are strings that begin with \u0000, as WAMP has it for JSON.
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

// decode reads a value: common types at once, all others by way of encoding/json.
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
	case *any, *float64: // these take a big integer as a float64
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
		if f, ok := value.(float64); ok { // JSON has no infinity
			*into = f
			return nil
		}
	}
	text, err := json.Marshal(whole(value))
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// whole returns a number without a fraction as an integer: some languages know floating point numbers alone.
func whole(v any) any {
	if f, ok := v.(float64); ok && f == math.Trunc(f) && math.Abs(f) < 1<<53 {
		return int64(f)
	}
	return v
}

// content is what the arguments of a method are, sorted.
type content struct {
	args     []any
	kwargs   Kwargs
	options  Options
	progress Progress
	passed   *Message
	call     *CallOptions
	publish  *PublishOptions
	instance Instance
	// encoded takes the place of args and kwargs if it is not nil.
	encoded *wamp.Payload
	policy  repeatPolicy
	// repeat is set from when a session has handed the call back until it is sent again.
	repeat *repeat
	// ofOnConnect marks a call that Config.OnConnect has made with Go or CallAll, and that another goroutine sends.
	ofOnConnect bool
}

// sortedForCall is sorted for the arguments of a call.
func sortedForCall(args []any) (content, error) {
	args, instance, err := takeInstance(args)
	if err != nil {
		return content{}, err
	}
	c, err := sorted(args)
	c.policy = repeatInMove
	c.instance = instance
	if c.publish != nil {
		return c, errMisplacedOptions
	}
	if instance != "" && c.call == nil {
		c.call = &CallOptions{}
	}
	return c, err
}

// sorted takes the arguments of a method apart, and makes values of types that WAMP does not have.
func sorted(args []any) (c content, err error) {
	special, foreign := 0, 0
	for _, a := range args {
		switch a.(type) {
		case Kwargs, Options, CallOptions, PublishOptions, Progress, *Message, *Result, *Event, *Invocation:
			special++
		case *CallOptions, *PublishOptions, RegisterOptions, SubscribeOptions, Instance, *Instance:
			return c, errMisplacedOptions
		default:
			if !plain(a, 0) {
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
			c.passed = a
		case *Result:
			c.passed = &a.Message
		case *Event:
			c.passed = &a.Message
		case *Invocation:
			c.passed = &a.Message
		default:
			if a, err = native(a, 0); err != nil {
				return c, err
			}
			c.args = append(c.args, a)
		}
	}
	for name, a := range c.kwargs {
		if c.kwargs[name], err = native(a, 0); err != nil {
			return c, fmt.Errorf("%s: %w", name, err)
		}
	}
	if c.passed != nil && (c.args != nil || c.kwargs != nil) {
		return c, errors.New("a message that is passed on has all arguments: there can be no others beside it")
	}
	return c, nil
}

// payload encodes the arguments, into buf where it can. It returns the buffer, which may have grown.
func (c *content) payload(f wamp.Format, buf []byte) (p wamp.Payload, _ []byte, err error) {
	if c.passed != nil {
		if c.passed.isEncrypted() && c.options["enc_algo"] == nil { // the router would end the session
			return p, buf, errors.New("an encrypted payload cannot be passed on without the option enc_algo")
		}
		p, err = c.passed.payload.In(f)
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
