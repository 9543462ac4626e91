package wamp

import "iter"

// Value is one encoded value of a dictionary. The zero Value is no value: its getters return
// false.
type Value struct {
	Format Format
	Raw    []byte // one well-formed value in Format
}

func (v Value) kind() kind {
	if len(v.Raw) == 0 || v.Format.syntax() == nil {
		return kindNone
	}
	return v.Format.syntax().kindAt(v.Raw, 0)
}

// Kind describes the value's type for error messages, such as "a string" or "a list".
func (v Value) Kind() string { return kindNames[v.kind()] }

// IsNull reports whether the value is null (nil, undefined). In MessagePack some JavaScript libraries
// write undefined as an extension of type 0 whose only octet is 0.
func (v Value) IsNull() bool {
	return v.kind() == kindNull || v.Format == MessagePack && string(v.Raw) == "\xd4\x00\x00"
}

// Bool returns the value as a bool. ok is false if it is not a boolean.
func (v Value) Bool() (b, ok bool) {
	if v.kind() != kindBool {
		return false, false
	}
	c := v.Raw[0]
	switch v.Format {
	case JSON:
		b = c == 't'
	case MessagePack:
		b = c == 0xc3
	default:
		b = c == 0xf5
	}
	return b, true
}

// Uint returns the value as a uint64. ok is false if it is not a non-negative integer.
func (v Value) Uint() (u uint64, ok bool) {
	if v.kind() != kindNumber {
		return 0, false
	}
	u, _, why := v.Format.syntax().uint(v.Raw, 0)
	return u, why == ""
}

// Int returns the value as an int64. ok is false if it is not an integer in that range.
func (v Value) Int() (i int64, ok bool) {
	if v.kind() != kindNumber {
		return 0, false
	}
	a, err := v.Any()
	if err != nil {
		return 0, false
	}
	i, ok = a.(int64)
	return i, ok
}

// Str returns the value as a string. ok is false if it is not a string. The result aliases Raw, unless the string is escaped
// or in chunks.
func (v Value) Str() (s string, ok bool) {
	if v.kind() != kindString {
		return "", false
	}
	s, _, why := v.Format.syntax().str(v.Raw, 0)
	return s, why == ""
}

// Dict returns the value as a Dict. ok is false if it is not a dictionary with string keys.
func (v Value) Dict() (d Dict, ok bool) {
	if v.kind() != kindMap {
		return Dict{}, false
	}
	if _, why := skipMap(v.Format.syntax(), v.Raw, 0, MaxDepth); why != "" {
		return Dict{}, false
	}
	return Dict(v), true
}

// Elements returns an iterator over the elements of a list. ok is false if the value is not a list. A list may have as many
// elements as a message has bytes, so callers should not collect them all. The iteration ends at the first malformed byte,
// which values from Decode never have.
func (v Value) Elements() (elements iter.Seq[Value], ok bool) {
	w, ok := v.Walk()
	if !ok {
		return nil, false
	}
	return func(yield func(Value) bool) {
		for w := w; ; {
			if e, more := w.Next(); !more || !yield(e) {
				return
			}
		}
	}, true
}

// Walk is an iterator over the elements of a list, like [Value.Elements], that allocates nothing.
type Walk struct {
	list        Value
	next, state int
	done        bool
}

// Walk returns an iterator over the elements of a list. ok is false if the value is not a list.
func (v Value) Walk() (w Walk, ok bool) {
	if v.kind() != kindArray {
		return Walk{}, false
	}
	w.list = v
	var why string
	w.next, w.state, why = v.Format.syntax().enter(v.Raw, 0, kindArray)
	w.done = why != ""
	return w, true
}

// Next returns the next element; ok is false at the end.
func (w *Walk) Next() (v Value, ok bool) {
	if w.done || w.list.Raw == nil {
		return Value{}, false
	}
	s, b := w.list.Format.syntax(), w.list.Raw
	start, state, more, why := s.step(b, w.next, w.state)
	if more && why == "" {
		w.state = state
		if w.next, why = s.skip(b, start, MaxDepth); why == "" {
			return Value{Format: w.list.Format, Raw: b[start:w.next:w.next]}, true
		}
	}
	w.done = true
	return Value{}, false
}

// Any returns the value as a Go value (see [Payload.Decode]).
func (v Value) Any() (any, error) { return decodeValue(v.Format, v.Raw) }

// AnyAtMost is like Any, but fails if the value's lists and maps together have more than the given number of elements. This
// bounds memory, since each element can need some hundred bytes.
func (v Value) AnyAtMost(elements int) (any, error) { return decodeAtMost(v.Format, v.Raw, elements) }

// Scalar reports whether the value is present, and is not null, a list or a dictionary.
func (v Value) Scalar() bool {
	switch v.kind() {
	case kindNone, kindNull, kindArray, kindMap:
		return false
	}
	return true
}
