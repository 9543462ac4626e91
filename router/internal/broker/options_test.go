package broker

import (
	"reflect"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Null options count as absent, because some clients send undefined for options that the application did not set.
func TestNullOptionsAreNotGiven(t *testing.T) {
	undefined := map[wamp.Format]string{wamp.JSON: `{"match":null}`, wamp.MessagePack: "\x81\xa5match\xd4\x00\x00", wamp.CBOR: "\xa1\x65match\xf7"}
	for format, options := range undefined {
		if o, err := parseSubscribe(wamp.Dict{Format: format, Raw: []byte(options)}); err != nil || o != (subscribeOptions{}) {
			t.Errorf("%v: parseSubscribe() = %+v, %v, want the default options", format, o, err)
		}
	}
	none := wamp.MustDict(wamp.CBOR, map[string]any{"exclude_me": nil, "eligible": nil, "retain": nil, "acknowledge": nil})
	if o, err := parseOptions(none); err != nil || o != (options{hasNullEligible: true}) {
		t.Errorf("parseOptions() = %+v, %v, want only hasNullEligible set", o, err)
	}
}

// Invalid payload passthru options fail only that publication. The publisher gets an error if it asked for an acknowledgment.
func TestPassthruOptionsThatMakeNoSense(t *testing.T) {
	r := &realm{}
	c := join(t, newBroker(r), wamp.JSON)
	for i, given := range []map[string]any{
		{"ppt_scheme": 1}, {"ppt_scheme": true}, {"ppt_scheme": ""},
		{"ppt_serializer": "cbor"}, {"ppt_cipher": "none"}, {"ppt_keyid": "7"},
		{"ppt_scheme": "x_mine", "ppt_keyid": 7},
	} {
		c.publish(topicURI, given)
		if sent := c.conn.Sent(); len(sent) != 0 {
			t.Errorf("%v: answered %v to a publication without acknowledgement, want no answer", given, types(sent))
		}
		given["acknowledge"] = true
		c.publish(topicURI, given)
		sent := c.conn.Sent()
		if len(sent) != 1 || sent[0].Type != wamp.Error || sent[0].URI != wamp.ErrInvalidArgument {
			t.Errorf("%d: %v: answered %v, want the error invalid_argument", i, given, sent)
		}
	}
	if len(r.published) != 0 {
		t.Errorf("published %v, want nothing", r.published)
	}
}

// Other routers read the full audience of an event that is restricted by attribute.
func TestForwardedAudienceKeepsItsAttributes(t *testing.T) {
	for _, format := range wamp.Formats {
		for _, given := range []map[string]any{
			{"eligible_group": []any{"a"}}, {"eligible_group": []any{"a"}, "eligible": []any{7, 8}}, {"eligible_group": []any{"a"}, "eligible": nil},
		} {
			d := wamp.MustDict(format, given)
			o, err := parseOptions(d)
			if err != nil {
				t.Fatal(err)
			}
			w := wamp.StartDict(format, nil)
			o.audience.write(&w, d)
			if passed, err := parseForwarded(w.Dict()); err != nil || !reflect.DeepEqual(passed.audience, o.audience) {
				t.Errorf("%s %v: parseForwarded() = %+v, %v, want the original audience", format, given, passed.audience, err)
			}
		}
	}
}

func TestAcknowledgedEventThatCannotBeRetainedIsRefused(t *testing.T) {
	r := &realm{}
	c := join(t, New(Config{Name: "realm1", Realm: r, Limits: Limits{RetainedBytes: 1000}}), wamp.JSON)
	c.publish(topicURI, map[string]any{"acknowledge": true, "retain": true}, strings.Repeat("x", 1000))
	if sent := c.conn.Sent(); len(sent) != 1 || sent[0].URI != wamp.ErrPayloadSizeExceeded || len(r.published) > 0 {
		t.Errorf("answered %v and published %d events, want only the error payload_size_exceeded", types(sent), len(r.published))
	}
}
