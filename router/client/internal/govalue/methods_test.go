package govalue_test

import (
	"encoding/json"
	"encoding/json/jsontext"
	standardv2 "encoding/json/v2"
	"reflect"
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

// recipients reads a string and appends it, so each call of its method shows.
type recipients []string

func (r *recipients) UnmarshalJSON(text []byte) error {
	var one string
	err := json.Unmarshal(text, &one)
	*r = append(*r, one)
	return err
}

func TestMethodsApplyAValueOnce(t *testing.T) {
	type mail struct {
		To     any
		Cc     recipients
		Bcc    *recipients
		Copies int
		Exact  json.Number
	}
	const exact = "3.0000000000000000001"
	for _, copies := range []string{"3", "3.0"} {
		for name, test := range map[string]struct{ got, want mail }{
			"empty target": {
				want: mail{"ann", recipients{"bob"}, &recipients{"eve"}, 3, exact},
			},
			"target with defaults": {
				got:  mail{To: &recipients{"me"}, Cc: recipients{"me"}, Bcc: &recipients{"me"}},
				want: mail{&recipients{"me", "ann"}, recipients{"me", "bob"}, &recipients{"me", "eve"}, 3, exact},
			},
		} {
			text := `{"To":"ann","Cc":"bob","Bcc":"eve","Exact":` + exact + `,"Copies":` + copies + `}`
			check(t, govalue.Decode(wamp.Value{Format: wamp.JSON, Raw: []byte(text)}, &test.got))
			if !reflect.DeepEqual(test.got, test.want) {
				t.Errorf("%s, %s copies: got %+v, want %+v", name, copies, test.got, test.want)
			}
		}
	}
}
