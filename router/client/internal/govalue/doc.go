// Package govalue converts between a program's Go values and encoded WAMP values. A value keeps its content, or the
// conversion fails with an error that names the place in the value.
//
// Structs and other types of the program follow the rules of encoding/json. The library goccy/go-json applies them here, through
// the API of json/v2, which accepts functions for the values that WAMP treats differently: binary data and large integers. It is
// so much faster than encoding/json that the binary serializations can afford to pass through JSON.
package govalue

import (
	"encoding"
	"encoding/json"
	"reflect"
)

// binaryPrefix begins a JSON string that holds binary data in base64 (WAMP basic profile, "Binary conversion of JSON
// strings").
const binaryPrefix = `"\u0000`

// maxExactInteger bounds the range in which a float64 holds every integer.
const maxExactInteger = 1 << 53

// encodesItself reports whether encoding/json calls a method to encode the values of t.
func encodesItself(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(reflect.TypeFor[json.Marshaler]()) || p.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

func isByteSlice(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8
}
