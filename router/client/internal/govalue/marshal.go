package govalue

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"

	jsonv1 "github.com/goccy/go-json"
	"github.com/goccy/go-json/jsontext"
	jsonv2 "github.com/goccy/go-json/v2"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var (
	baseMarshalOptions = jsonv2.JoinOptions(
		jsonv1.DefaultOptionsV1(),
		jsontext.AllowInvalidUTF8(false),
		jsontext.EscapeForHTML(false),
		jsontext.EscapeForJS(false),
	)
	commonMarshalers = jsonv2.JoinMarshalers(
		jsonv2.MarshalFunc(marshalBytes),
		jsonv2.MarshalToFunc(marshalNumber),
		standardMarshalers,
		jsonv2.MarshalToFunc(refuseOpaqueError),
	)
	withoutChecks = jsonv2.WithMarshalers(commonMarshalers)
	// quickMarshalOptions suit a value without named byte slices and large floats.
	quickMarshalOptions = jsonv2.JoinOptions(baseMarshalOptions,
		jsonv2.WithMarshalers(jsonv2.JoinMarshalers(commonMarshalers, jsonv2.MarshalToFunc(checkDynamicType), jsonv2.MarshalToFunc(checkDictionary))))
	// thoroughMarshalOptions suit all values. They are slow, because marshalNamedBytes runs for every part of a value.
	thoroughMarshalOptions = jsonv2.JoinOptions(baseMarshalOptions,
		jsonv2.WithMarshalers(jsonv2.JoinMarshalers(commonMarshalers, jsonv2.MarshalToFunc(marshalFloat), jsonv2.MarshalToFunc(marshalNamedBytes))))

	errOpaqueError   = errors.New("an error would arrive as an empty dictionary; send its text")
	errNeedsThorough = errors.New("the value needs the thorough options")
)

// marshal encodes v in WAMP's JSON.
func marshal(v any) (any, error) {
	text, err := marshalQuickly(v)
	if errors.Is(err, errNeedsThorough) {
		text, err = jsonv2.Marshal(v, thoroughMarshalOptions)
	}
	if err != nil {
		return nil, locateMarshalError(v, err)
	}
	return wamp.Value{Format: wamp.JSON, Raw: text}, nil
}

// marshalQuickly encodes v with quickMarshalOptions. It returns errNeedsThorough if those may not suit v.
func marshalQuickly(v any) ([]byte, error) {
	holds := contentsOf(reflect.TypeOf(v))
	if holds.namedBytes {
		return nil, errNeedsThorough
	}
	text, err := jsonv2.Marshal(v, quickMarshalOptions)
	if err == nil && holds.float && hasLongInteger(text) { // see marshalFloat
		return nil, errNeedsThorough
	}
	return text, err
}

// locateMarshalError adds the place to an error of marshal. The errors of encoding/json have none, so it encodes v again with
// those of json/v2. That mode does not suit the first attempt, since it refuses struct tags that encoding/json tolerates.
func locateMarshalError(v any, cause error) error {
	if unsupported, ok := errors.AsType[*jsonv1.UnsupportedValueError](cause); ok && !IsFromMethod(cause) {
		f, err := strconv.ParseFloat(unsupported.Str, 64)
		if err != nil {
			return errTooDeep
		}
		cause = notFiniteError(f)
	}
	if unsupported, ok := errors.AsType[*jsonv1.UnsupportedTypeError](cause); ok && !IsFromMethod(cause) {
		cause = fmt.Errorf("a value of type %s cannot be sent", unsupported.Type)
	}
	if errors.Is(cause, errOpaqueError) {
		cause = errOpaqueError
	}
	_, err := jsonv2.Marshal(v, thoroughMarshalOptions, jsonv1.ReportErrorsWithLegacySemantics(false))
	if semantic, ok := errors.AsType[*jsonv2.SemanticError](err); ok {
		return At(pathOf(semantic.JSONPointer), cause)
	}
	if syntactic, ok := errors.AsType[*jsontext.SyntacticError](err); ok { // only a string's content can break the syntax
		return At(pathOf(syntactic.JSONPointer), errNotUTF8)
	}
	return cause
}

// checkDynamicType ends a quick attempt at an any whose value may hold named byte slices.
func checkDynamicType(enc *jsontext.Encoder, v *any) error {
	// The library dereferences a nil pointer in an any that a function has declined.
	if r := reflect.ValueOf(*v); r.Kind() == reflect.Pointer && r.IsNil() {
		return enc.WriteToken(jsontext.Null)
	}
	if contentsOf(reflect.TypeOf(*v)).namedBytes {
		return errNeedsThorough
	}
	return errors.ErrUnsupported
}

// checkDictionary is like checkDynamicType for the values of a map, for which the library does not call that function.
func checkDictionary(enc *jsontext.Encoder, dict *map[string]any) error {
	if IsEncodable(*dict) { // then no part of it needs a check
		return jsonv2.MarshalEncode(enc, *dict, withoutChecks)
	}
	for _, v := range *dict {
		if contentsOf(reflect.TypeOf(v)).namedBytes {
			return errNeedsThorough
		}
	}
	return errors.ErrUnsupported
}

// marshalBytes returns data as binary data.
func marshalBytes(data []byte) ([]byte, error) {
	if data == nil {
		return []byte("null"), nil
	}
	size := len(binaryPrefix) + base64.StdEncoding.EncodedLen(len(data)) + len(`["]`)
	list, err := wamp.AppendList(make([]byte, 0, size), wamp.JSON, []any{data})
	if err != nil {
		return nil, err
	}
	return list[1 : len(list)-1], nil
}

// marshalNamedBytes writes a slice of bytes of any type as binary data. pointer points to any part of a value.
func marshalNamedBytes(enc *jsontext.Encoder, pointer any) error {
	v := reflect.ValueOf(pointer).Elem()
	if t := v.Type(); !isByteSlice(t) || encodesItself(t) || encodesItself(t.Elem()) {
		return errors.ErrUnsupported
	}
	return jsonv2.MarshalEncode(enc, v.Bytes())
}

// marshalFloat writes a large float with an exponent. Without one, receivers would read its shortest digits as an exact
// integer, which is another number.
func marshalFloat(enc *jsontext.Encoder, f *float64) error {
	if math.Abs(*f) < maxExactInteger || isNotFinite(*f) || isQuoted(enc) {
		return errors.ErrUnsupported
	}
	return enc.WriteValue(strconv.AppendFloat(enc.AvailableBuffer(), *f, 'e', -1, 64))
}

// marshalNumber writes a json.Number, which the library takes for a string.
func marshalNumber(enc *jsontext.Encoder, n *json.Number) error {
	text, err := json.Marshal(*n)
	if err != nil {
		return err
	}
	// The encoder refuses a number only as the key of a map.
	if !isQuoted(enc) && enc.WriteValue(text) == nil {
		return nil
	}
	return enc.WriteToken(jsontext.String(string(text)))
}

// refuseOpaqueError fails for an error whose fields are all unexported, such as those of errors.New.
func refuseOpaqueError(_ *jsontext.Encoder, pointer error) error {
	t := reflect.TypeOf(pointer).Elem()
	if t.Kind() != reflect.Struct || encodesItself(t) || slices.ContainsFunc(reflect.VisibleFields(t), reflect.StructField.IsExported) {
		return errors.ErrUnsupported
	}
	return errOpaqueError
}

// isQuoted reports whether the current field has the option "string" in its tag.
func isQuoted(enc *jsontext.Encoder) bool {
	quoted, _ := jsonv2.GetOption(enc.Options(), jsonv2.StringifyNumbers)
	return quoted
}

// hasLongInteger reports whether JSON text may have an integer with as many digits as maxExactInteger.
func hasLongInteger(text []byte) bool {
	const long = 16
	// Steps of that length cannot skip such an integer.
	for i := long - 1; i < len(text); i += long {
		if !isDigit(text[i]) {
			continue
		}
		start := i
		for start > 0 && isDigit(text[start-1]) {
			start--
		}
		for i < len(text) && isDigit(text[i]) {
			i++
		}
		if i-start >= long && (start == 0 || text[start-1] != '.') {
			return true
		}
	}
	return false
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }
