package wamp

import (
	"fmt"
	"math"
	"sync"
)

// NewPayload encodes arguments. Nil args and kwargs stay absent. See [NewDict] for the Go
// values that are allowed.
func NewPayload(f Format, args []any, kwargs map[string]any) (Payload, error) {
	return NewPayloadWithin(f, args, kwargs, 0)
}

// NewPayloadWithin is like [NewPayload], with a size limit for arguments that contain encoded values of type [Value]. If
// such a value would make args or kwargs exceed limit bytes, it returns an error that wraps [ErrTooLarge]. A limit of 0
// means no limit.
func NewPayloadWithin(f Format, args []any, kwargs map[string]any, limit int) (Payload, error) {
	p := Payload{Format: f}
	var err error
	if args != nil {
		if p.Args, err = encodeWithin(f, args, limit); err != nil {
			return Payload{}, fmt.Errorf("encoding arguments: %w", err)
		}
	}
	if kwargs != nil {
		if p.Kwargs, err = encodeWithin(f, kwargs, limit); err != nil {
			return Payload{}, fmt.Errorf("encoding keyword arguments: %w", err)
		}
	}
	return p, nil
}

var writers = sync.Pool{New: func() any { return new(goWriter) }}

// AppendList appends a list of Go values, as [NewPayload] encodes arguments, to dst and returns the longer slice.
// With enough room in dst it allocates nothing for values of the common types.
func AppendList(dst []byte, f Format, list []any) ([]byte, error) {
	s := f.syntax()
	if s == nil {
		return dst, fmt.Errorf("no serialization %d", f)
	}
	w := writers.Get().(*goWriter)
	w.syntax, w.format, w.json, w.dst = s, f, f == JSON, dst
	err := w.list(list, 0)
	out := w.dst
	*w = goWriter{}
	writers.Put(w)
	if err != nil {
		return dst, fmt.Errorf("encoding arguments: %w", err)
	}
	return out, nil
}

// MustPayload is [NewPayload] for values known to be good. It panics on an error.
func MustPayload(f Format, args []any, kwargs map[string]any) Payload {
	p, err := NewPayload(f, args, kwargs)
	if err != nil {
		panic(err)
	}
	return p
}

// Empty reports whether there are no arguments at all, not even an empty list.
func (p Payload) Empty() bool { return p.Args == nil && p.Kwargs == nil }

// Size returns the number of bytes of the encoded arguments.
func (p Payload) Size() int { return len(p.Args) + len(p.Kwargs) }

// Clone copies the bytes, so that the payload outlives the frame it aliases.
func (p Payload) Clone() Payload {
	if p.Empty() {
		return p
	}
	b := make([]byte, 0, p.Size())
	b = append(append(b, p.Args...), p.Kwargs...)
	n := len(p.Args)
	if p.Args != nil {
		p.Args = b[:n:n]
	}
	if p.Kwargs != nil {
		p.Kwargs = b[n:]
	}
	return p
}

// In returns the payload in the serialization f. If necessary, it transcodes it by the rules of docs/wamp.md, "Values
// between serializations". Every well-formed value can be transcoded. For malformed bytes, the error wraps
// [ErrUnrepresentable].
func (p Payload) In(f Format) (Payload, error) { return p.InWithin(f, math.MaxInt) }

// rawIn returns the encoded arguments in the serialization f. It returns nil for both if transcoding fails.
func (p Payload) rawIn(f Format) (args, kwargs []byte) {
	if p.Format != f && !p.Empty() {
		p, _ = p.In(f)
	}
	return p.Args, p.Kwargs
}

// Decode returns the arguments as Go values: nil, bool, int64, uint64 (for integers above int64), float64 (also for integers
// beyond 64 bits), string (also for dates), []byte, []any and map[string]any. args or kwargs is nil if that part is absent.
func (p Payload) Decode() (args []any, kwargs map[string]any, err error) {
	if p.Args != nil {
		v, err := decodeValue(p.Format, p.Args)
		if err != nil {
			return nil, nil, fmt.Errorf("decoding arguments: %w", err)
		}
		var ok bool
		if args, ok = v.([]any); !ok {
			return nil, nil, fmt.Errorf("decoding arguments: %s", whyNotList)
		}
	}
	if p.Kwargs != nil {
		v, err := decodeValue(p.Format, p.Kwargs)
		if err != nil {
			return nil, nil, fmt.Errorf("decoding keyword arguments: %w", err)
		}
		var ok bool
		if kwargs, ok = v.(map[string]any); !ok {
			return nil, nil, fmt.Errorf("decoding keyword arguments: %s", whyNotDict)
		}
	}
	return args, kwargs, nil
}
