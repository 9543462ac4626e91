package session

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// autobahnEvents maps the details and payload of an event to whether Autobahn|Python can parse the event.
var autobahnEvents = map[string]bool{
	`{},["plain"]`:                    true,
	`{},["\u0000"]`:                   true,
	`{},["\u0000AQID"]`:               true,
	`{},["\u0000AQI="]`:               true,
	`{},["\u0000AQ=="]`:               true,
	`{},["\u0000AQID\nBA==\n"]`:       true,
	`{},["\u0000AQ\/D"]`:              true,
	`{},["\u0000a b-c\"d"]`:           true,
	`{},["a\u0000abc"]`:               true,
	`{},["a\"\u0000abc"]`:             true,
	`{},["\\u0000abc"]`:               true,
	`{},[{"\u0000abc" : 1}]`:          true,
	`{},["enc_algo"]`:                 true,
	`{},["\u0000a"]`:                  false,
	`{},["\u0000abc"]`:                false,
	`{},["\u0000AQ="]`:                false,
	`{},["\u0000A==="]`:               false,
	`{},["\u0000AQIDé"]`:              false,
	`{},["\u0000AQID\u00e9"]`:         false,
	`{},["\u0000AQID\\","\u0000abc"]`: false,
	`{},[],{"a":[{"b":"\u0000abc"}]}`: false,
	`{"_custom":"\u0000abc"}`:         false,

	`{"enc_algo":"aes"},[1]`:                                        true,
	`{"enc_algo":"mqtt","enc_key":null},"\u0000AQID"`:               true,
	`{"enc_algo":"x_own","enc_key":"k"},"\u0000AQID"`:               true,
	`{"enc_algo":"cryptobox","enc_serializer":"cbor"},"\u0000AQID"`: true,
	`{"enc_algo":"aes"},"\u0000AQID"`:                               false,
	`{"enc_algo":"x_a"},"\u0000AQID"`:                               false,
	`{"enc_algo":"mqtt"},"text"`:                                    false,
	`{"enc_algo":"mqtt","enc_key":1},"\u0000AQID"`:                  false,
	`{"enc_algo":"mqtt","enc_serializer":"xml"},"\u0000AQID"`:       false,
	`{"enc_algo":"mqtt","enc_serializer":""},"\u0000AQID"`:          false,
}

func TestAutobahnCheckRefusesOnlyUnreadableMessages(t *testing.T) {
	for text, readable := range autobahnEvents {
		var original wamp.Message
		if err := wamp.Decode(wamp.JSON, []byte("[36,1,1,"+text+"]"), &original); err != nil {
			t.Fatalf("decoding %s: %v", text, err)
		}
		for _, f := range wamp.Formats {
			encoded := wamp.Append(nil, f, &original)
			var m wamp.Message
			if err := wamp.Decode(f, encoded, &m); err != nil {
				t.Fatalf("decoding %s in %v: %v", text, f, err)
			}
			want := readable || f != wamp.JSON && !strings.Contains(text, "enc_algo")
			if err := checkForAutobahn(&m); (err == nil) != want {
				t.Errorf("%s in %v: %v, want readable: %v", text, f, err, want)
			}
		}
	}
}

func TestAutobahnCheckFindsAnOddCharacterAtEachPosition(t *testing.T) {
	const digits = 40
	for at := range digits + 1 {
		for inserted, want := range map[string]bool{"": true, " ": true, "A": false, "A   ": false, "éé": false} {
			quoted := `"` + escapedNUL + strings.Repeat("A", at) + inserted + strings.Repeat("A", digits-at) + `"`
			if got := pythonDecodes([]byte(quoted)); got != want {
				t.Errorf("pythonDecodes(%s) = %v, want %v", quoted, got, want)
			}
		}
	}
}

func BenchmarkAutobahnCheck(b *testing.B) {
	arguments := map[string]any{"small": "hello", "text": strings.Repeat("some text\n", 6000), "binary": make([]byte, 48<<10)}
	for name, argument := range arguments {
		m := &wamp.Message{Type: wamp.Invocation, Payload: wamp.MustPayload(wamp.JSON, []any{argument}, nil)}
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(m.Payload.Size()))
			for b.Loop() {
				if err := checkForAutobahn(m); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
