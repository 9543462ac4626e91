package contract

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// unusualValues holds unusual encoded values that routers accept in one serialization format.
type unusualValues struct {
	format wamp.Format
	// keys holds unusual encoded map keys. The test also sends each of them as a value.
	keys, values []string
	bytes        string
	// pair encodes the list [a, b], and entry encodes the map {a: b}.
	pair, entry func(a, b string) string
}

// oddDepth is the nesting depth of the deepest test values. It leaves room below wamp.MaxDepth for further random nesting.
const oddDepth = wamp.MaxDepth - 8

var unusualValuesByFormat = []unusualValues{
	{
		format: wamp.JSON,
		keys:   []string{`""`, `"__proto__"`, `"constructor"`, `"toJSON"`, `"self"`, `"\ud83d"`, `"\ude00\ud83d"`, `"\u0000"`, `"\u0000A==="`},
		values: []string{
			"null", "-0", "1e999", "-1E-999", "NaN", "-Infinity", "18446744073709551616",
			strings.Repeat("9", 5000), "0." + strings.Repeat("1", 5000), `{"a":1,"a":2}`,
			strings.Repeat("[", oddDepth) + `"\u0000AQI="` + strings.Repeat("]", oddDepth),
		},
		bytes: `"\u0000AQI="`,
		pair:  func(a, b string) string { return "[" + a + "," + b + "]" },
		entry: func(a, b string) string { return "{" + a + ":" + b + "}" },
	},
	{
		format: wamp.MessagePack,
		keys:   []string{"\xa0", "\xa9__proto__", "\xa1\x00", "\x01", "\xc3"}, // three strings, the integer 1, and true
		values: []string{
			"\xcf\xff\xff\xff\xff\xff\xff\xff\xff",      // the largest uint64
			"\xd3\x80\x00\x00\x00\x00\x00\x00\x00",      // the smallest int64
			"\xca\x7f\xc0\x00\x00",                      // NaN
			"\xa3\xed\xa0\xbd",                          // half a surrogate pair
			"\xd4\x07\x00",                              // an unknown MessagePack extension type
			"\xd6\xff\xff\xff\xff\xff",                  // a timestamp
			"\xc7\x0c\xff" + strings.Repeat("\x7f", 12), // a timestamp that is out of range
			strings.Repeat("\x91", oddDepth) + "\xc4\x00",
		},
		bytes: "\xc4\x02\x01\x02",
		pair:  func(a, b string) string { return "\x92" + a + b },
		entry: func(a, b string) string { return "\x81" + a + b },
	},
	{
		format: wamp.CBOR,
		keys:   []string{"\x60", "\x69__proto__", "\x61\x00", "\x20", "\xf5"}, // three strings, -1 and true
		values: []string{
			"\x3b\xff\xff\xff\xff\xff\xff\xff\xff",            // -2^64
			"\xc2\x59\x08\x00" + strings.Repeat("\xff", 2048), // an integer of 4,933 digits
			"\xc4\x82\x19\x27\x10\x01",                        // the decimal 1e10000
			"\xf9\x7c\x00",                                    // infinity
			"\xf7",                                            // the CBOR value undefined
			"\xc1\x1b\x7f\xff\xff\xff\xff\xff\xff\xff",        // a date that is out of range
			"\xd9\x01\x02\x9f\x01\xff",                        // a set of indefinite length
			strings.Repeat("\xa1\x60", oddDepth) + "\x40",
		},
		bytes: "\x42\x01\x02",
		pair:  func(a, b string) string { return "\x82" + a + b },
		entry: func(a, b string) string { return "\xa1" + a + b },
	},
}

func (o unusualValues) drawKey(r *rand.Rand) string { return o.keys[r.IntN(len(o.keys))] }

// draw returns a random value, in which the odd values are nested at most depth levels deep.
func (o unusualValues) draw(r *rand.Rand, depth int) string {
	switch kind := r.IntN(4); {
	case depth == 0 || kind == 0:
		return o.values[r.IntN(len(o.values))]
	case kind == 1:
		return o.drawKey(r)
	case kind == 2:
		return o.pair(o.draw(r, depth-1), o.draw(r, depth-1))
	default:
		return o.entry(o.drawKey(r), o.draw(r, depth-1))
	}
}

// No value that a router can deliver ends the client's session. At worst, the call or event that carries the value fails.
func oddValues(t *testing.T, f *fixture) {
	f.start(setup{})
	l := f.startProxy(0)
	one := f.service("one", "LISTEN=1", addressEnv(l.URL()))
	seeds := testrun.Seeds(t, 5, 15, 300)
	for i, o := range unusualValuesByFormat {
		peer := f.rawPeer(o.format)
		procedure := "com.odd." + o.format.String()
		peer.request(wamp.Message{Type: wamp.Register, URI: procedure})
		peer.expect(wamp.Registered)
		try := func(options map[string]any, args, kwargs []byte, hint string) {
			peer.deliver(procedure, wamp.MustDict(o.format, options), wamp.Payload{Format: o.format, Args: args, Kwargs: kwargs})
			if l.Accepted.Load() != 1 {
				t.Fatalf("the session has ended after %s %.200q %.200q; %s", o.format, args, kwargs, hint)
			}
		}
		for _, value := range o.values {
			try(nil, []byte(o.pair(value, o.bytes)), nil, "a fixed value")
		}
		try(map[string]any{"enc_algo": "cryptobox", "enc_serializer": "json"}, []byte(o.bytes), nil, "an encrypted payload")
		for _, seed := range seeds {
			r := rand.New(rand.NewPCG(seed, 0))
			try(nil, []byte(o.pair(o.draw(r, 3), o.draw(r, 3))), []byte(o.entry(o.drawKey(r), o.draw(r, 3))), testrun.Replay(t, seed))
		}
		peer.request(wamp.Message{Type: wamp.Publish, URI: "com.odd", Payload: wamp.MustPayload(o.format, []any{"last"}, nil)})
		one.nth(i+1, "heard", "")
	}
	one.stop()
}

// deliver sends a payload to the service in four ways: as an event, as call arguments, as a result and as an error. It
// returns once the service has answered an ordinary call afterwards.
func (p *rawPeer) deliver(procedure string, options wamp.Dict, payload wamp.Payload) {
	p.t.Helper()
	p.request(wamp.Message{Type: wamp.Publish, URI: "com.odd", Dict: options, Payload: payload})
	p.request(wamp.Message{Type: wamp.Call, URI: echo, Dict: options, Payload: payload})
	p.expect(wamp.Result, wamp.Error)
	for _, answer := range []wamp.Message{{Type: wamp.Yield}, {Type: wamp.Error, Of: wamp.Invocation, URI: "com.odd.error"}} {
		p.request(wamp.Message{Type: wamp.Call, URI: relay, Payload: wamp.MustPayload(p.format, []any{procedure}, nil)})
		answer.Request = p.expect(wamp.Invocation).Request
		answer.Dict = options
		answer.Payload = payload
		p.send(answer)
		p.expect(wamp.Result, wamp.Error)
	}
	p.request(wamp.Message{Type: wamp.Call, URI: echo})
	p.expect(wamp.Result)
}
