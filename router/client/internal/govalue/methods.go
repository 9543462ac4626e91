package govalue

import (
	"encoding"
	"encoding/json"
	standardv2 "encoding/json/v2"
	"reflect"

	jsonv2 "github.com/goccy/go-json/v2"
)

// encoding/json also calls the methods MarshalJSONTo and UnmarshalJSONFrom. The library ignores them, because
// their parameters have types of the standard library, so these functions pass such values to encoding/json.
var (
	standardMarshalers   = jsonv2.MarshalFunc(func(v standardv2.MarshalerTo) ([]byte, error) { return json.Marshal(v) })
	standardUnmarshalers = jsonv2.UnmarshalFunc(func(text []byte, into standardv2.UnmarshalerFrom) error {
		return json.Unmarshal(withPlainBase64(text), into)
	})
)

// decodesItself reports whether encoding/json decodes t with a method that may keep a part of its receiver.
func decodesItself(t reflect.Type) bool {
	switch reflect.Zero(reflect.PointerTo(t)).Interface().(type) {
	case *json.RawMessage:
		return false
	case json.Unmarshaler, standardv2.UnmarshalerFrom, encoding.TextUnmarshaler:
		return true
	}
	return false
}
