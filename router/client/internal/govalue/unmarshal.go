package govalue

import (
	"bytes"
	"encoding"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"

	jsonv1 "github.com/goccy/go-json"
	"github.com/goccy/go-json/jsontext"
	jsonv2 "github.com/goccy/go-json/v2"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var (
	commonUnmarshalers = jsonv2.JoinUnmarshalers(jsonv2.UnmarshalFromFunc(unmarshalAny), jsonv2.UnmarshalFunc(unmarshalNumber), standardUnmarshalers)
	// textUnmarshalOptions suit a value without binary data.
	textUnmarshalOptions = unmarshalOptions()
	// binaryUnmarshalOptions suit a target without named strings and named byte slices.
	binaryUnmarshalOptions = unmarshalOptions(
		binaryUnmarshaler[json.Unmarshaler](),
		binaryUnmarshaler[encoding.TextUnmarshaler](),
		binaryUnmarshaler[*string](),
		binaryUnmarshaler[*[]byte](),
	)
	// thoroughUnmarshalOptions suit all values. They are slow, because their functions run for every part of a value.
	thoroughUnmarshalOptions = unmarshalOptions(binaryUnmarshaler[any](), jsonv2.UnmarshalFromFunc(unmarshalFloat32))
)

// misroundedFloat32 is the only float32, apart from its negative, whose shortest digits become another float32 when they are
// first rounded to a float64, as the library does.
const misroundedFloat32 = "7.038531e-26"

// unmarshalOptions returns the rules of encoding/json without its errors, for which the input would be read twice.
func unmarshalOptions(more ...*jsonv2.Unmarshalers) jsonv2.Options {
	functions := jsonv2.JoinUnmarshalers(commonUnmarshalers, jsonv2.JoinUnmarshalers(more...))
	return jsonv2.JoinOptions(jsonv1.DefaultOptionsV1(), jsonv1.ReportErrorsWithLegacySemantics(false), jsonv2.WithUnmarshalers(functions))
}

// binaryUnmarshaler applies unmarshalBinary to the targets of type T.
func binaryUnmarshaler[T any]() *jsonv2.Unmarshalers {
	return jsonv2.UnmarshalFromFunc(func(dec *jsontext.Decoder, pointer T) error { return unmarshalBinary(dec, pointer) })
}

// unmarshal decodes v by way of WAMP's JSON.
func unmarshal(v wamp.Value, into any) error {
	text, err := toJSON(v)
	if err != nil {
		return err
	}
	holds := contentsOf(reflect.TypeOf(into))
	options := unmarshalOptionsFor(text, holds)
	if unmarshalStrictly(text, into, holds, options) {
		return nil
	}
	// The strict attempt also fails for 3.0 in an integer field, and for struct tags that only encoding/json tolerates.
	if text, err = withoutWholeFloats(text); err != nil {
		return err
	}
	return jsonv2.Unmarshal(text, into, options, jsonv1.ReportErrorsWithLegacySemantics(true))
}

// unmarshalStrictly tries the fast way to decode text, and reports whether that succeeded. If not, text may be decoded into the same
// target again.
func unmarshalStrictly(text []byte, into any, holds contents, options jsonv2.Options) bool {
	pointer := reflect.ValueOf(into)
	if !holds.unmarshaler || pointer.Kind() != reflect.Pointer || pointer.IsNil() {
		return jsonv2.Unmarshal(text, into, options) == nil
	}
	// A method may add to its receiver, so a failed attempt must be undone. That is possible only for an empty target.
	target := pointer.Elem()
	if !target.IsZero() {
		return false
	}
	if jsonv2.Unmarshal(text, into, options) == nil {
		return true
	}
	target.SetZero()
	return false
}

// unmarshalOptionsFor returns the fastest options that decode text into a target with the given contents.
func unmarshalOptionsFor(text []byte, holds contents) jsonv2.Options {
	switch {
	case holds.float32 && bytes.Contains(text, []byte(misroundedFloat32)):
		return thoroughUnmarshalOptions
	case !hasBinary(text):
		return textUnmarshalOptions
	case holds.namedBytes || holds.namedString:
		return thoroughUnmarshalOptions
	}
	return binaryUnmarshalOptions
}

// hasBinary reports whether JSON text may hold binary data. It omits the prefix's quotation mark, since a search is slow if its
// first byte is frequent.
func hasBinary(text []byte) bool { return bytes.Contains(text, []byte(binaryPrefix[1:])) }

// toJSON converts v to JSON. It fails for NaN and infinity, which would become null, and then 0 in a struct.
func toJSON(v wamp.Value) ([]byte, error) {
	converted, err := wamp.Payload{Format: v.Format, Args: v.Raw}.In(wamp.JSON)
	if err != nil {
		return nil, err
	}
	if !mayHoldNonFinite(v) || !bytes.Contains(converted.Args, []byte("null")) {
		return converted.Args, nil
	}
	value, err := v.AnyExact()
	if err != nil {
		return nil, err
	}
	if _, err := Encodable(value); errors.As(err, new(notFiniteError)) {
		return nil, err
	}
	return converted.Args, nil
}

// floatMarkers lists the bytes with which a float begins in each binary serialization.
var floatMarkers = map[wamp.Format][]byte{wamp.MessagePack: {0xca, 0xcb}, wamp.CBOR: {0xf9, 0xfa, 0xfb}}

// mayHoldNonFinite is a quick test that never misses NaN or infinity. In floats of all sizes, their exponents begin with five
// bits of 1.
func mayHoldNonFinite(v wamp.Value) bool {
	const exponentBits = 0b0111_1100
	for _, marker := range floatMarkers[v.Format] {
		for _, rest, _ := bytes.Cut(v.Raw, []byte{marker}); len(rest) > 0; _, rest, _ = bytes.Cut(rest, []byte{marker}) {
			if rest[0]&exponentBits == exponentBits {
				return true
			}
		}
	}
	return false
}

// withoutWholeFloats rewrites the floats in text that have no fraction as integers, because some languages have only floats.
func withoutWholeFloats(text []byte) ([]byte, error) {
	dec := jsontext.NewDecoder(bytes.NewBuffer(text), jsonv1.DefaultOptionsV1())
	var out []byte
	copied := 0
	for {
		token, err := dec.ReadToken()
		if err != nil {
			return nil, err
		}
		if token.Kind() == '0' && strings.ContainsAny(token.String(), ".eE") {
			number := token.String()
			if integer, ok := asInteger(number); ok {
				end := int(dec.InputOffset())
				out = append(out, text[copied:end-len(number)]...)
				out = append(out, integer...)
				copied = end
			}
		}
		if dec.StackDepth() == 0 {
			return append(out, text[copied:]...), nil
		}
	}
}

// asInteger returns the integer that equals a JSON number, if there is one that a float64 holds exactly.
func asInteger(number string) (string, bool) {
	f, _ := strconv.ParseFloat(number, 64)
	if f != math.Trunc(f) || math.Abs(f) > maxExactInteger {
		return "", false
	}
	// ParseFloat rounds, so a tiny fraction shows only in the digits.
	integer := strconv.FormatFloat(f, 'f', 0, 64)
	mantissa, _, _ := strings.Cut(strings.ToLower(number), "e")
	digits := strings.Replace(mantissa, ".", "", 1)
	return integer, strings.Trim(digits, "-0") == strings.Trim(integer, "-0")
}

// unmarshalAny fills an empty interface as encoding/json does, except for the values that this would change.
func unmarshalAny(dec *jsontext.Decoder, into *any) error {
	if reflect.ValueOf(*into).Kind() == reflect.Pointer { // encoding/json decodes into the pointer's target
		return errors.ErrUnsupported
	}
	text, err := dec.ReadValue()
	if err != nil {
		return err
	}
	value, err := wamp.Value{Format: wamp.JSON, Raw: text}.AnyExact()
	*into = withFloats(value)
	return err
}

// withFloats replaces the integers in v with float64, where that keeps their value.
func withFloats(v any) any {
	switch v := v.(type) {
	case int64:
		if v > -maxExactInteger && v < maxExactInteger {
			return float64(v)
		}
	case []any:
		for i, e := range v {
			v[i] = withFloats(e)
		}
	case map[string]any:
		for key, e := range v {
			v[key] = withFloats(e)
		}
	}
	return v
}

// unmarshalNumber reads a json.Number, which the library takes for a string.
func unmarshalNumber(text []byte, into *json.Number) error { return json.Unmarshal(text, into) }

// unmarshalFloat32 reads a float32 with encoding/json, which rounds only once. pointer points to any part of a value.
func unmarshalFloat32(dec *jsontext.Decoder, pointer any) error {
	if reflect.TypeOf(pointer).Elem().Kind() != reflect.Float32 || dec.PeekKind() != '0' {
		return errors.ErrUnsupported
	}
	text, err := dec.ReadValue()
	if err != nil {
		return err
	}
	return json.Unmarshal(text, pointer)
}

// unmarshalBinary stores binary data in a slice of bytes, and keeps it out of strings. pointer points to any part of a value.
func unmarshalBinary(dec *jsontext.Decoder, pointer any) error {
	switch pointer := pointer.(type) {
	case *json.RawMessage: // it keeps WAMP's form, so that the data is binary again when it is sent on
		return errors.ErrUnsupported
	case json.Unmarshaler:
		text, err := dec.ReadValue()
		if err != nil {
			return err
		}
		return pointer.UnmarshalJSON(withPlainBase64(text))
	}
	target := reflect.ValueOf(pointer).Elem()
	_, readsText := pointer.(encoding.TextUnmarshaler)
	if !readsText && target.Kind() != reflect.String && !isByteSlice(target.Type()) {
		return errors.ErrUnsupported
	}
	data, ok := peekBinary(dec)
	if !ok {
		return errors.ErrUnsupported
	}
	if err := dec.SkipValue(); err != nil {
		return err
	}
	if !isByteSlice(target.Type()) || readsText {
		return At(pathOf(dec.StackPointer()), fmt.Errorf("cannot decode binary data into %s", target.Type()))
	}
	target.SetBytes(data)
	return nil
}

// peekBinary returns the next value without consuming it, if that is binary data. dec must have all its input in its buffer.
func peekBinary(dec *jsontext.Decoder) ([]byte, bool) {
	text, ok := bytes.CutPrefix(bytes.TrimLeft(dec.UnreadBuffer(), ",: \t\r\n"), []byte(binaryPrefix))
	if !ok {
		return nil, false
	}
	text, _, _ = bytes.Cut(text, []byte(`"`))
	if bytes.Contains(text, []byte(`\/`)) { // PHP escapes slashes
		text = bytes.ReplaceAll(text, []byte(`\/`), []byte("/"))
	}
	data, err := base64.StdEncoding.AppendDecode([]byte{}, text)
	return data, err == nil
}

// withPlainBase64 returns text with its binary data as base64 strings, from which encoding/json fills a []byte.
func withPlainBase64(text []byte) []byte {
	dec := jsontext.NewDecoder(bytes.NewBuffer(text), jsonv1.DefaultOptionsV1())
	var out []byte
	copied := 0
	for dec.PeekKind() != 0 {
		if _, ok := peekBinary(dec); ok {
			start := int(dec.InputOffset())
			start += bytes.IndexByte(text[start:], '"')
			out = append(out, text[copied:start+1]...)
			copied = start + len(binaryPrefix)
		}
		if _, err := dec.ReadToken(); err != nil {
			break
		}
	}
	return append(out, text[copied:]...)
}
