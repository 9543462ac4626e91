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

	jsonv2 "github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	jsonv1 "github.com/go-json-experiment/json/v1"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var (
	plainMarshalOptions = jsonv2.JoinOptions(
		jsonv1.DefaultOptionsV1(),
		jsontext.AllowInvalidUTF8(false),
		jsontext.EscapeForHTML(false),
		jsontext.EscapeForJS(false),
	)
	specialMarshalers     = jsonv2.JoinMarshalers(jsonv2.MarshalToFunc(marshalFloat), jsonv2.MarshalToFunc(marshalNumber), jsonv2.MarshalToFunc(refuseOpaqueError))
	specialMarshalOptions = jsonv2.JoinOptions(plainMarshalOptions, jsonv2.WithMarshalers(specialMarshalers))
	// binaryMarshalOptions run marshalBinary for every part of a value. A function for []byte alone would miss named types, such
	// as ed25519.PublicKey.
	binaryMarshalOptions = jsonv2.JoinOptions(plainMarshalOptions,
		jsonv2.WithMarshalers(jsonv2.JoinMarshalers(specialMarshalers, jsonv2.MarshalToFunc(marshalBinary))))

	errOpaqueError = errors.New("an error would arrive as an empty dictionary; send its text")
)

// marshal encodes v in WAMP's JSON.
func marshal(v any) (any, error) {
	holds := contentsOf(reflect.TypeOf(v))
	options := plainMarshalOptions
	if holds.binary {
		options = binaryMarshalOptions
	} else if holds.special {
		options = specialMarshalOptions
	}
	text, err := jsonv2.Marshal(v, options)
	if holds.float && !holds.binary && !holds.special && err == nil && hasLongInteger(text) { // see marshalFloat
		text, err = jsonv2.Marshal(v, specialMarshalOptions)
	}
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
	if errors.Is(cause, errOpaqueError) {
		cause = errOpaqueError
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
	run := 0
	for i, c := range text {
		if c < '0' || c > '9' {
			run = 0
			continue
		}
		run++
		if run == long && (i < long || text[i-long] != '.') {
			return true
		}
	}
	return false
}
