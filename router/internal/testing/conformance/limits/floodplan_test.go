package limits_test

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These are the URIs that floods use. floodHeld has no callee. floodDeaf is registered by a flooding client that never answers.
const (
	floodPrefix  = "com.example.flood."
	floodHeld    = floodPrefix + "held"
	floodDevices = floodPrefix + "devices." // The router holds the calls of all URIs below floodDevices.
	floodDeaf    = floodPrefix + "deaf"
	floodTopic   = floodPrefix + "topic"
	floodWill    = "wamp.session.add_testament"
)

// floodStay is how long clients stay connected to make the router hold their data.
const floodStay = 300 * time.Millisecond

// plan describes the behavior of one flooding client.
type plan struct {
	hello          int  // hello is the size of the HELLO details in bytes.
	misplacedHello bool // misplacedHello makes the client omit HELLO, or send it among the other messages.
	steps          []step
	cut            bool          // cut makes the client send only part of its last message.
	deaf           bool          // deaf makes the client read nothing.
	stays          time.Duration // stays is how long the client stays connected after its last message.
}

// step is a number of messages of one kind.
type step struct {
	kind    wamp.MessageType
	count   int
	uri     string
	same    bool // same makes all messages use uri unchanged.
	dots    int  // dots is the number of dots appended to the URI.
	letters int  // letters is the number of letters appended to the URI.
	options map[string]any
	more    int // more is the size of one additional option in bytes.
	args    int // args is the size of the arguments in bytes.
	values  bool
	grows   bool // grows selects arguments that take six times their size in JSON.
}

func (p plan) String() string {
	var s strings.Builder
	fmt.Fprintf(&s, "HELLO %d B, strange %t, deaf %t, cut %t, stays %v", p.hello, p.misplacedHello, p.deaf, p.cut, p.stays)
	for _, at := range p.steps {
		fmt.Fprintf(&s, "; %d %v %s", at.count, at.kind, at.uri)
		if !at.same {
			fmt.Fprintf(&s, "* + %d dots + %d letters", at.dots, at.letters)
		}
		fmt.Fprintf(&s, " %v + %d B, arguments %d B", at.options, at.more, at.args)
	}
	return s.String()
}

// bytes returns the approximate number of bytes that the client sends.
func (p *plan) bytes() int {
	n := p.hello
	for _, s := range p.steps {
		n += s.count * (50 + s.dots + s.letters + s.more + s.args)
	}
	return n
}

var wildcard = map[string]any{"match": "wildcard"}

// fixedPlans lists the plans that every run begins with. Each can crash or exhaust a router that lacks the matching limit.
var fixedPlans = []plan{
	{steps: []step{{kind: wamp.Subscribe, count: 1, dots: 8 << 20, options: wildcard}}},
	{steps: []step{{kind: wamp.Subscribe, count: 20, dots: 100 << 10, options: wildcard}}, stays: floodStay},
	{hello: 15 << 20, cut: true, stays: floodStay},
	{steps: []step{{kind: wamp.Register, count: 20, letters: 1 << 20}}, stays: floodStay},
	{steps: []step{{kind: wamp.Call, count: 4, uri: floodHeld, same: true, args: 8 << 20}}, stays: floodStay},
	{steps: []step{
		{kind: wamp.Register, count: 1, uri: floodDeaf, same: true, options: map[string]any{"invoke": "roundrobin"}},
		{kind: wamp.Call, count: 4, uri: floodDeaf, same: true, args: 8 << 20},
	}, stays: floodStay},
	{deaf: true, stays: floodStay, steps: []step{
		{kind: wamp.Subscribe, count: 1, uri: floodTopic, same: true},
		{kind: wamp.Publish, count: 4, uri: floodTopic, same: true, args: 4 << 20, options: map[string]any{"exclude_me": false}},
	}},
	{steps: []step{{kind: wamp.Call, count: 4, uri: floodWill, same: true, args: 8 << 20}}, stays: floodStay},
	{stays: floodStay, steps: []step{
		{kind: wamp.Subscribe, count: 2000, uri: floodPrefix},
		{kind: wamp.Register, count: 2000, uri: floodPrefix},
	}},
	{steps: []step{{kind: wamp.Call, count: 4000, uri: floodDevices}}, stays: floodStay},
	{steps: []step{
		{kind: wamp.Subscribe, count: 1, uri: floodTopic, same: true},
		{kind: wamp.Publish, count: 1, uri: floodTopic, same: true, args: 15_000_000, grows: true},
	}},
}

// floodEdges are the sizes of buffers and limits, at which the router's behavior changes.
var floodEdges = []int{128, 4 << 10, 64 << 10, 1 << 20, 16 << 20}

// anySize returns a log-uniform random size from 0 to most. A quarter of the sizes lie next to one of floodEdges.
func anySize(r *rand.Rand, most int) int {
	n := int(math.Exp(r.Float64()*math.Log(float64(most)+1))) - 1
	if r.IntN(4) == 0 {
		n = floodEdges[r.IntN(len(floodEdges))] - 1 + r.IntN(3)
	}
	return min(n, most)
}

// floodURIs are URI prefixes. The valid one is repeated so that it is chosen more often.
var floodURIs = []string{"", ".", "com..example.", "wamp.", "com.example.flood.Ünï.", "com.example.# ", floodPrefix, floodPrefix, floodPrefix, floodPrefix}

// floodOptions are chosen regardless of the message type, so they are valid for only some messages.
var floodOptions = []map[string]any{
	nil, nil, wildcard, wildcard, {"match": "prefix"}, {"match": "nonsense"}, {"invoke": "roundrobin"}, {"invoke": "first", "match": "wildcard"},
	{"acknowledge": true}, {"retain": true}, {"get_retained": true}, {"exclude_me": false, "acknowledge": true}, {"eligible": []any{1, 2, 3}},
	{"receive_progress": true}, {"progress": true}, {"timeout": 1}, {"timeout": -1}, {"mode": "kill"}, {"concurrency": 1}, {"disclose_me": true},
}

// anyPlan returns a random plan whose messages are not much larger than most bytes.
func anyPlan(r *rand.Rand, most int) plan {
	p := plan{misplacedHello: r.IntN(6) == 0, cut: r.IntN(4) == 0, deaf: r.IntN(5) == 0, stays: time.Duration(r.IntN(1000)) * time.Millisecond}
	if r.IntN(4) == 0 {
		p.hello = anySize(r, most)
	}
	kinds := make([]wamp.MessageType, 0, len(layouts))
	for kind := range layouts {
		kinds = append(kinds, kind)
	}
	slices.Sort(kinds)
	// Choose the message types of clients more often than those that only routers send.
	often := []wamp.MessageType{wamp.Call, wamp.Register, wamp.Subscribe, wamp.Publish, wamp.Yield, wamp.Unregister, wamp.Unsubscribe, wamp.Cancel}
	for range 1 + r.IntN(4) {
		s := step{kind: often[r.IntN(len(often))], uri: floodURIs[r.IntN(len(floodURIs))], options: floodOptions[r.IntN(len(floodOptions))]}
		if r.IntN(20) == 0 {
			s.kind = kinds[r.IntN(len(kinds))]
		}
		switch r.IntN(6) {
		case 0:
			s.dots = anySize(r, most)
		case 1:
			s.letters = anySize(r, most)
		case 2:
			s.more = anySize(r, most)
		default:
			s.args, s.values = anySize(r, most), r.IntN(3) == 0
		}
		if same := []string{floodHeld, floodDeaf, floodTopic, floodWill, suite.URI}; r.IntN(3) == 0 && s.kind != wamp.Register {
			s.uri, s.same = same[r.IntN(len(same))], true
		}
		s.count = 1 + anySize(r, min(2000, 4*most/(1+s.dots+s.letters+s.more+s.args)))
		p.steps = append(p.steps, s)
	}
	return p
}

// bodies holds the steps of a plan, encoded in one serialization.
type bodies struct {
	hello []byte // hello holds the encoded HELLO details.
	steps []body
}

func (p *plan) encode(f wamp.Format) bodies {
	details := map[string]any{"roles": map[string]any{
		"caller": map[string]any{}, "subscriber": map[string]any{}, "publisher": map[string]any{},
		"callee": map[string]any{"features": map[string]any{"shared_registration": true, "pattern_based_registration": true}},
	}}
	if p.hello > 0 {
		details["authextra"] = map[string]any{"x": strings.Repeat("x", p.hello)}
	}
	all := bodies{hello: wamp.MustDict(f, details).Raw}
	for _, s := range p.steps {
		b := body{kind: s.kind, uri: s.uri, tail: bytes.Repeat([]byte("."), s.dots)}
		if s.letters > 0 {
			b.tail = append(b.tail, bytes.Repeat([]byte("x"), s.letters)...)
		}
		options := map[string]any{}
		maps.Copy(options, s.options)
		if s.more > 0 {
			options["_more"] = strings.Repeat("x", s.more)
		}
		if len(options) > 0 {
			b.dict = wamp.MustDict(f, options).Raw
		}
		switch {
		case s.uri == floodWill:
			b.args = wamp.MustPayload(f, []any{floodTopic, []any{strings.Repeat("x", s.args)}, map[string]any{}}, nil).Args
		case s.grows && f != wamp.JSON:
			no := wamp.MustPayload(f, []any{false}, nil).Args[1:]
			b.args = append(appendHead(nil, f, array, s.args), bytes.Repeat(no, s.args)...)
		case s.values:
			b.args = many(f, s.args)
		case s.args > 0:
			b.args = wamp.MustPayload(f, []any{strings.Repeat("x", s.args)}, nil).Args
		}
		all.steps = append(all.steps, b)
	}
	return all
}

// many returns an encoded array of small values with a size of about n bytes.
func many(f wamp.Format, n int) []byte {
	if f == wamp.JSON {
		return append(append([]byte("[0"), bytes.Repeat([]byte(",0"), n/2)...), ']')
	}
	return append(appendHead(nil, f, array, n), make([]byte, n)...)
}
