package govalue

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"sync"

	jsonv2 "github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	jsonv1 "github.com/go-json-experiment/json/v1"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var (
	plainMarshalOptions = marshalOptions()
	// binaryMarshalOptions are slower, because marshalBinary runs for every part of a value. A function for []byte alone
	// would miss named types, such as ed25519.PublicKey.
	binaryMarshalOptions = marshalOptions(jsonv2.MarshalToFunc(marshalBinary))

	// binaryTypes caches the results of mayHoldBinary by reflect.Type.
	binaryTypes sync.Map
)

func marshalOptions(further ...*jsonv2.Marshalers) jsonv2.Options {
	return jsonv2.JoinOptions(
		jsonv1.DefaultOptionsV1(),
		jsontext.AllowInvalidUTF8(false),
		jsontext.EscapeForHTML(false),
		jsontext.EscapeForJS(false),
		jsonv2.WithMarshalers(jsonv2.JoinMarshalers(append(further, jsonv2.MarshalToFunc(marshalFloat), jsonv2.MarshalToFunc(marshalNumber))...)),
	)
}

// marshal encodes v in WAMP's JSON.
func marshal(v any) (any, error) {
	options := plainMarshalOptions
	if isBinaryType(reflect.TypeOf(v)) {
		options = binaryMarshalOptions
	}
	text, err := jsonv2.Marshal(v, options)
	if err != nil {
		return nil, locateMarshalError(v, options, err)
	}
	return wamp.Value{Format: wamp.JSON, Raw: text}, nil
}

// locateMarshalError adds the place to an error of marshal. The errors of encoding/json have none, so it encodes v again with
// those of json/v2. That mode does not suit the first attempt, since it refuses struct tags that encoding/json tolerates.
func locateMarshalError(v any, options jsonv2.Options, cause error) error {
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
	_, err := jsonv2.Marshal(v, options, jsonv1.ReportErrorsWithLegacySemantics(false))
	if semantic, ok := errors.AsType[*jsonv2.SemanticError](err); ok {
		return At(pathOf(semantic.JSONPointer), cause)
	}
	if syntactic, ok := errors.AsType[*jsontext.SyntacticError](err); ok { // only a string's content can break the syntax
		return At(pathOf(syntactic.JSONPointer), errNotUTF8)
	}
	return cause
}

// marshalBinary writes a slice of bytes as binary data. pointer points to any part of a value.
func marshalBinary(enc *jsontext.Encoder, pointer any) error {
	v := reflect.ValueOf(pointer).Elem()
	if t := v.Type(); !isByteSlice(t) || v.IsNil() || encodesItself(t) || encodesItself(t.Elem()) {
		return errors.ErrUnsupported
	}
	text := append(enc.AvailableBuffer(), binaryPrefix...)
	text = base64.StdEncoding.AppendEncode(text, v.Bytes())
	return enc.WriteValue(append(text, '"'))
}

// marshalFloat writes a large float with an exponent. Without one, receivers would read its shortest digits as an exact
// integer, which is another number.
func marshalFloat(enc *jsontext.Encoder, f *float64) error {
	if math.Abs(*f) < maxExactInteger || isNotFinite(*f) || isQuoted(enc) {
		return errors.ErrUnsupported
	}
	return enc.WriteValue(strconv.AppendFloat(enc.AvailableBuffer(), *f, 'e', -1, 64))
}

// marshalNumber writes a json.Number, which the mirror of json/v2 takes for a string.
func marshalNumber(enc *jsontext.Encoder, n *json.Number) error {
	return jsonv2.MarshalEncode(enc, jsonv1.Number(*n))
}

// isQuoted reports whether the current field has the option "string" in its tag.
func isQuoted(enc *jsontext.Encoder) bool {
	quoted, _ := jsonv2.GetOption(enc.Options(), jsonv2.StringifyNumbers)
	return quoted
}

func isBinaryType(t reflect.Type) bool {
	known, ok := binaryTypes.Load(t)
	if !ok {
		known = mayHoldBinary(t, map[reflect.Type]bool{})
		binaryTypes.Store(t, known)
	}
	return known.(bool)
}

// mayHoldBinary reports whether a value of type t can contain a slice of bytes. It skips the types in visited.
func mayHoldBinary(t reflect.Type, visited map[reflect.Type]bool) bool {
	if visited[t] {
		return false
	}
	visited[t] = true
	switch t.Kind() {
	case reflect.Interface:
		return true
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return isByteSlice(t) || mayHoldBinary(t.Elem(), visited)
	case reflect.Struct:
		for field := range t.Fields() {
			if (field.IsExported() || field.Anonymous) && mayHoldBinary(field.Type, visited) {
				return true
			}
		}
	}
	return false
}
