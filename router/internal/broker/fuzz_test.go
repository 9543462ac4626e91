package broker

import (
	"reflect"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// For any publish options, other replicas parse the same audience and retain flag from the forwarded event.
func FuzzPublish(f *testing.F) {
	for _, options := range []map[string]any{
		{"acknowledge": true, "exclude": []any{1, 2}, "eligible": []any{}},
		{"exclude_me": false, "retain": true, "disclose_me": true},
		{"eligible_authrole": []any{"all"}, "exclude_authid": []any{"x"}, "publisher": 1},
		{"acknowledge": []any{}},
		{"retain": "yes"},
		{"exclude_floor": true},
		{"eligible_floor": []any{}},
		{thruwayAuthIDs: []any{"x"}},
		{"ppt_scheme": "x", "ppt_keyid": "y"},
		{"eligible_group": []any{"a"}, "exclude_floor": []any{"1"}, "eligible": []any{1}, "among": []any{2}},
	} {
		for _, format := range wamp.Formats {
			f.Add(byte(format), wamp.MustDict(format, options).Raw)
		}
	}
	r := &realm{}
	there, here := newBroker(r), newBroker(&realm{})
	peers := map[wamp.Format]*joined{}
	for _, format := range wamp.Formats {
		peers[format] = join(f, there, format)
		join(f, here, format).listen("com.", map[string]any{"match": "prefix"})
	}
	f.Fuzz(func(t *testing.T, format byte, options []byte) {
		p := peers[wamp.Formats[int(format)%len(wamp.Formats)]]
		frame := wamp.Append(nil, p.session.Format(), &wamp.Message{
			Type: wamp.Publish, Request: 1, URI: topicURI, Dict: wamp.Dict{Format: p.session.Format(), Raw: options},
		})
		var m wamp.Message
		if wamp.Decode(p.session.Format(), frame, &m) != nil || m.URI != topicURI {
			return // the fuzzed options made the frame invalid or changed its topic
		}
		r.published = nil
		p.Publish(&m)
		given, err := parseOptions(m.Dict)
		if err == nil {
			err = given.verify(m.Dict, p.session.Access.Load())
		}
		if err == nil && given.acknowledge && given.unapplied != nil { // a publisher that can learn of the refusal gets one
			err = given.unapplied
		}
		if (err == nil) != (len(r.published) == 1) {
			t.Fatalf("%d events were published, and the options have the error %v, want one event exactly if the options are valid", len(r.published), err)
		}
		for i := range r.published {
			e := &r.published[i]
			o, err := parseForwarded(e.Options)
			if err != nil {
				t.Fatalf("parsing the forwarded options: %v", err)
			}
			if given.audience != nil {
				given.audience.rewritten = false // this flag says how to forward the audience, not who is in it
			}
			if !reflect.DeepEqual(o.audience, given.audience) || o.retain != given.retain {
				t.Fatalf("the options %+v are forwarded as %+v, want the same audience and retain flag", given, o)
			}
			if _, err := e.Details.Decode(); err != nil {
				t.Fatalf("decoding the forwarded details: %v", err)
			}
			here.Event(e)
		}
		for _, p := range peers {
			p.conn.Sent()
		}
	})
}

// No encoded testament causes a panic. Testaments come from other replicas, which may run another version.
func FuzzTestament(f *testing.F) {
	f.Add(encodeTestament(&events.Event{
		Topic: topicURI, Publication: 7, Payload: wamp.MustPayload(wamp.JSON, []any{1}, nil), Options: wamp.MustDict(wamp.JSON, retain),
	}, &auth.Identity{Role: &auth.Role{Name: "all"}}, 1))
	b := newBroker(&realm{})
	c := join(f, b, wamp.JSON)
	b.access = c.session.Access
	c.listen(topicURI, nil)
	f.Fuzz(func(t *testing.T, content []byte) {
		b.Testament(content)
		for _, m := range c.conn.Sent() {
			wamptest.Details(m)
		}
	})
}
