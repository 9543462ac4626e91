package govalue_test

import (
	"encoding/json/jsontext"
	standardv2 "encoding/json/v2"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client/internal/govalue"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

type streamed struct{ n int }

func (s streamed) MarshalJSONTo(enc *jsontext.Encoder) error {
	return standardv2.MarshalEncode(enc, s.n)
}
func (s *streamed) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	return standardv2.UnmarshalDecode(dec, &s.n)
}

func TestMethodsOfJSONv2AreCalled(t *testing.T) {
	sent := struct{ S streamed }{streamed{7}}
	encoded := encode(t, wamp.JSON, sent)
	var got struct{ S streamed }
	check(t, govalue.Decode(encoded, &got))
	if string(encoded.Raw) != `{"S":7}` || got != sent {
		t.Errorf("encoded %s and decoded %v, want the number 7 in both", encoded.Raw, got)
	}
}
