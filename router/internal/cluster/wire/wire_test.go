package wire

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// example is a message and the name of its golden encoding in testdata.
type example struct {
	name    string
	message Message
	since   int // the first protocol version with this message; 0 if all versions have it
}

// examples returns messages of every kind, as they are sent on a link with a protocol version.
func examples(version int) []example {
	procedure := Procedure{ID: 0x22, Name: registry.ProcedureKey{Realm: "realm1", Match: wamp.Prefix, URI: "com."}}
	const position = 9
	details := wamp.Dict{Format: wamp.MessagePack, Raw: []byte{0x80}}
	payload := wamp.Payload{Format: wamp.JSON, Args: []byte("[1]"), Kwargs: []byte(`{"a":2}`)}
	request := Request{
		Number: 0x11, Procedure: procedure, URI: "com.add", Flags: 3, Timeout: 5000, Details: details, Payload: payload,
		Skips:   EncodeSkippedCallees(&registry.Skip{Gone: []uint64{1}, Busy: []uint64{2}}),
		WaitFor: OrderMarkers("").With(OrderMarkerID{To: 0x34, Forwarded: true, Number: 0x10}),
		Role:    []byte("user"),
	}
	rotation := registry.Turn{Epoch: 0x55, Seq: 0x66, Stamp: 0x44}
	call := Call{Request: request, Callee: 0x44, Key: 0x77, Credited: true}
	deal := DispatchRequest{Request: request, Key: 0x77, TrafficPosition: position}
	turn := DispatchedCall{Request: request, Origin: 0x33, Turn: rotation, WantsLoad: true}
	refusal := func(m Message, why waiting.Reason) Frame {
		f := m.Frame()
		return f.Refusal(why)
	}
	event := func(header fanout.Header) Event {
		return Event{
			Realm: "realm1", Topic: "com.news", Publication: 0x11, Timestamp: 0x44, Details: details, Payload: payload,
			Options: wamp.Dict{Format: wamp.CBOR, Raw: []byte{0xa0}}, Header: header,
		}
	}
	declined := Request{Number: 0x11, Procedure: procedure, Details: details, Payload: payload}
	ticket := waiting.CreditRequest{Calls: 7, Bytes: 900, Waited: time.Millisecond, Reason: waiting.Limit, ReleasesCredit: true}
	calls := CallNumbers(nil).Add(0x11).Add(0x12)
	all := []example{
		{"call", call, 0},
		{"deal", deal, 0},
		{"turn", turn, 0},
		{"routed", Routed{Number: 0x11, To: 0x33, Callee: 0x44}, 0},
		{"turn taken", TurnTaken{Procedure: procedure, Callee: 0x44}, 0},
		{"callee frozen", CalleeFrozen{Number: 0x11, Callee: 0x44}, 10},
		{"refused call", refusal(call, waiting.Limit), 0},
		{"refused deal", refusal(deal, waiting.NotOwner), 0},
		{"refused turn", refusal(turn, waiting.Stale), 0},
		{"declined", Refused{Request: declined, Reason: waiting.Unavailable, Callee: 0x44, Key: 0x77}, 0},
		{"result", Answer{Number: 0x11, Progress: true, CalleeDuration: time.Millisecond, Details: details, Payload: payload}, 0},
		{"error", Answer{Number: 0x11, Lost: true, Error: wamp.ErrCanceled}, 0},
		{"event", event(fanout.Header{}), 0},
		{"queued event", event(fanout.Header{Position: 0x66, Queued: true}), 0},
		{"kept event", StoredEvent(event(fanout.Header{})), 0},
		{"event to confirm", event(fanout.Header{Position: 0x66, Confirm: true}), 0},
		{"lost", LinkLost{Router: 0x33, Calls: calls}, 0},
		{"open calls query", OpenCallsQuery{Owner: 0x33, LastCall: 0x11, DelayIfLinked: true}, 0},
		{"open calls", OpenCalls{Owner: 0x33, LastCall: 0x11, Calls: calls}, 0},
		{"cancel", Cancel{Number: 0x11, Origin: 0x33, Procedure: procedure, To: 0x34, Mode: 1, Reason: wamp.ErrTimeout}, 0},
		{"piece", Piece{Number: 0x11, Flags: 2, Details: details, Payload: payload}, 0},
		{"piece taken", PieceAck{Number: 0x11}, 0},
		{"results taken", ResultsAck{Number: 0x11, Bytes: 0x66}, 0},
		{"all slow", SlowSubscriber{Realm: "realm1", Topic: "com.news"}, 0},
		{"some slow", SlowSubscriber{Realm: "realm1", Topic: "com.news", OthersKeepUp: true}, 0},
		{"slow over", SlowSubscriberCleared{Realm: "realm1", Topic: "com.news"}, 0},
		{"note", Note{Content: "{}"}, 0},
		{"note of webhooks", Note{Kind: NoteWebhooks, Content: "{}"}, 0},
		{"fence", Fence{Number: 0x11}, 0},
		{"fenced", FenceAck{Number: 0x11}, 0},
		{"mark", OrderMarker{Number: 0x11, ForwardToAll: true}, 0},
		{"forwarded mark", OrderMarker{Number: 0x11, Origin: 0x33}, 0},
		{"load query", Load{Procedure: procedure, Requester: 0x33, Turn: rotation}, 0},
		{"load", Load{Procedure: procedure, Turn: rotation, Load: registry.Load{Open: 7, Limit: 8}}, 0},
		{"ticket", CreditRequest{Procedure: procedure, Callee: 0x44, Request: ticket}, 0},
		{"credit", Credit{Procedure: procedure, Callee: 0x44, Credit: waiting.Credit{Calls: 7, Reason: waiting.Busy}}, 0},
		{"recall", PathProbe{Procedure: procedure, LastCall: 0x11, Origin: 0x33, To: 0x34}, 0},
		{"recalled", PathProbeAck{Procedure: procedure, LastCall: 0x11, Through: 0x33, To: 0x34, Reason: waiting.NotOwner}, 0},
		{"audit", EndedCallsQuery{Calls: calls}, 0},
		{"over", EndedCalls{Calls: calls}, 0},
		{"delivered", EventsAck{Realm: "realm1", Position: 0x66}, 0},
		{"fragment", Fragment{Realm: "realm1", Total: 0x11, Bytes: []byte("[1"), Header: fanout.Header{Position: 0x66, Queued: true}}, 0},
		{"fragmented event", Event{Realm: "realm1", Topic: "com.news", Fragmented: true, ArgsSize: 0x33}, 0},
	}
	return slices.DeleteFunc(all, func(e example) bool { return e.since > version })
}

// content returns the typed content of a frame, or nil if its kind is unknown.
func content(f *Frame) Message {
	method := reflect.ValueOf(f).MethodByName(f.Kind.String())
	if !method.IsValid() {
		return nil
	}
	return method.Call(nil)[0].Interface().(Message)
}

func encode(m Message) []byte {
	f := m.Frame()
	return Append(nil, &f)
}

// golden returns the bytes of the examples by their names. They were written by the encoder of the release that
// introduced the protocol, and must never change.
func golden(t testing.TB, version int) map[string][]byte {
	text, err := os.ReadFile(fmt.Sprintf("testdata/protocol%d.txt", version))
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]byte{}
	for line := range strings.Lines(string(text)) {
		name, digits, _ := strings.Cut(strings.TrimSpace(line), ": ")
		all[name], err = hex.DecodeString(digits)
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}

func TestGoldenBytes(t *testing.T) {
	for version := member.OldestProtocol; version <= member.CurrentProtocol; version++ {
		want := golden(t, version)
		if len(want) != len(examples(version)) {
			t.Errorf("protocol %d has %d examples and %d golden frames", version, len(examples(version)), len(want))
		}
		for _, e := range examples(version) {
			t.Run(fmt.Sprintf("%d/%s", version, e.name), func(t *testing.T) {
				if got := encode(e.message); !bytes.Equal(got, want[e.name]) {
					t.Errorf("encoded as\n%x, want\n%x", got, want[e.name])
				}
				var f Frame
				if err := Parse(want[e.name], &f); err != nil {
					t.Fatal(err)
				}
				var got Message = f
				if _, untyped := e.message.(Frame); !untyped {
					got = content(&f)
				}
				if !reflect.DeepEqual(got, e.message) {
					t.Errorf("decoded as\n%+v, want\n%+v", got, e.message)
				}
			})
		}
	}
}

// Credit requests and credits carry the queue fields Flows and Occupancy. These use parts of the frame that older
// routers ignore, so they need no new protocol version.
func TestTicketsAndCreditsCarryTheFieldsOfAQueue(t *testing.T) {
	for _, message := range []Message{
		CreditRequest{Callee: 1, Request: waiting.CreditRequest{Calls: 7, Flows: 5, Occupancy: waiting.Unconfirmed}},
		Credit{Callee: 1, Credit: waiting.Credit{Occupancy: waiting.Occupied}},
	} {
		var f Frame
		if err := Parse(encode(message), &f); err != nil {
			t.Fatal(err)
		}
		if got := content(&f); got != message {
			t.Errorf("decoded as %+v, want %+v", got, message)
		}
	}
}

func TestEveryKindHasAnExample(t *testing.T) {
	missing := maps.Clone(kindNames)
	for _, e := range examples(member.CurrentProtocol) {
		delete(missing, e.message.Frame().Kind)
	}
	if len(missing) > 0 {
		t.Errorf("no example of %v", missing)
	}
}

func TestRefusalKeepsTheKeyUnlessItIsOfATurn(t *testing.T) {
	for name, want := range map[string]uint64{"refused call": 0x77, "refused deal": 0x77, "refused turn": 0} {
		var f Frame
		if err := Parse(golden(t, member.CurrentProtocol)[name], &f); err != nil {
			t.Fatal(err)
		}
		if got := f.Refused().Key; got != want {
			t.Errorf("%s: the key is %#x, want %#x", name, got, want)
		}
	}
}

// A copy of a frame does not refer to the read buffer of the callee's connection. The URI of an ERROR points into that buffer, like
// its payload.
func TestCopyOutlivesTheMessageOfAClient(t *testing.T) {
	buffer := []byte("com.example.error{}[]")
	answer := Answer{
		Error:   unsafe.String(&buffer[0], 17),
		Details: wamp.Dict{Raw: buffer[17:19]},
		Payload: wamp.Payload{Args: buffer[19:]},
	}
	want := encode(answer)
	f := answer.Frame()
	copied := f.Copy()
	clear(buffer)
	got := Append(nil, copied)
	if !bytes.Equal(got, want) {
		t.Errorf("the copy is encoded as\n%x, want\n%x", got, want)
	}
}

func TestSkipsKeepTheirReasons(t *testing.T) {
	sent := registry.Skip{Gone: []uint64{1}, Busy: []uint64{2, 3}, Limited: []uint64{4}, Tried: []uint64{1<<62 - 1}}
	var got registry.Skip
	EncodeSkippedCallees(&sent).AddTo(&got)
	if !reflect.DeepEqual(got, sent) {
		t.Errorf("decoded Skip = %+v, want %+v", got, sent)
	}
}

func TestLongFrame(t *testing.T) {
	const size = 1_000_000
	sent := Event{Topic: strings.Repeat(".", size), Payload: wamp.Payload{Args: bytes.Repeat([]byte("["), size)}}
	var f Frame
	if err := Parse(encode(sent), &f); err != nil || !reflect.DeepEqual(f.Event(), sent) {
		t.Errorf("the event was changed on the way; error: %v", err)
	}
}

// checkBytes checks that arbitrary bytes are either rejected, or decode to a message that survives another encoding and decoding.
func checkBytes(t *testing.T, b []byte) {
	var parsed Frame
	if Parse(b, &parsed) != nil {
		return
	}
	if size := len(Append(nil, &parsed)); size > Size(&parsed) {
		t.Fatalf("%x takes %d bytes, more than its bound of %d", b, size, Size(&parsed))
	}
	want := content(parsed.Copy())
	if want == nil {
		return
	}
	var again Frame
	if err := Parse(encode(want), &again); err != nil {
		t.Fatalf("%x was decoded as %+v, which cannot be decoded again: %v", b, want, err)
	}
	if got := content(&again); !reflect.DeepEqual(got, want) {
		t.Fatalf("%x was decoded as %+v, and then as %+v", b, want, got)
	}
}

func FuzzFrame(f *testing.F) {
	for _, e := range examples(member.CurrentProtocol) {
		f.Add(encode(e.message))
	}
	f.Fuzz(checkBytes)
}

func TestDamagedFrames(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	for _, e := range examples(member.CurrentProtocol) {
		whole := encode(e.message)
		for size := range whole {
			if Parse(whole[:size], &Frame{}) == nil {
				t.Errorf("%s: the first %d of %d bytes are accepted", e.name, size, len(whole))
			}
		}
		for range 500 {
			damaged := bytes.Clone(whole)
			for range 1 + random.IntN(3) {
				damaged[random.IntN(len(damaged))] = byte(random.Uint32())
			}
			checkBytes(t, damaged)
		}
	}
}
