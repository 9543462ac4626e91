package calls_test

import (
	"maps"
	"reflect"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var passthru = map[string]any{
	"ppt_scheme": "x_mine", "ppt_serializer": "cbor", "ppt_cipher": "xsalsa20poly1305", "ppt_keyid": "4711",
}

// The ppt_ options and the payload of payload passthru mode reach the other peer unchanged, in calls, results and progressive results.
func TestPayloadPassthru(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		uri, callee, caller := suite.FreshURI(), suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
		blob := []byte{0, 1, 2, 255}
		if _, err := callee.Register(uri, nil, func(m *wamptest.Message) {
			got := wamptest.Details(m)
			delete(got, "receive_progress")
			if !reflect.DeepEqual(got, passthru) || !reflect.DeepEqual(m.Args, []any{blob}) {
				t.Errorf("INVOCATION has the details %v and the arguments %v, want both unchanged", got, m.Args)
			}
			progress := maps.Clone(passthru)
			progress["progress"] = true
			callee.YieldOptions(m, progress, blob)
			callee.YieldOptions(m, passthru, blob)
		}); err != nil {
			t.Fatal(err)
		}
		options := maps.Clone(passthru)
		options["receive_progress"] = true
		pieces := suite.NewInbox()
		_, answer := caller.StartOptions(uri, options, pieces.Put, blob)
		m, err := caller.Await(answer)
		if err != nil || !reflect.DeepEqual(wamptest.Details(m), passthru) || !reflect.DeepEqual(m.Args, []any{blob}) {
			t.Errorf("the call returned %v, %v, want a RESULT with unchanged ppt_ options and payload", m, err)
		}
		piece := wamptest.Details(pieces.Next(t))
		delete(piece, "progress")
		if !reflect.DeepEqual(piece, passthru) {
			t.Errorf("details of the progressive RESULT = %v, want %v", piece, passthru)
		}
		callee.Kill()
	})
}

// A call fails with wamp.error.feature_not_supported if it would deliver a passthru payload to a peer that has not announced
// payload_passthru_mode.
func TestPayloadPassthruToThoseWhoCannot(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		callee, caller := joinWithoutFeatures(t, dev, calleeAt, "callee.payload_passthru_mode"), suite.Join(t, dev, callerAt)
		uri, _, _ := registerUnanswered(t, callee, nil)
		_, answer := caller.StartOptions(uri, passthru, nil, []byte{1})
		suite.Fails(t, caller, answer, wamp.ErrFeatureNotSupported)

		other, unable := suite.Join(t, dev, calleeAt), joinWithoutFeatures(t, dev, callerAt, "caller.payload_passthru_mode")
		uri = suite.FreshURI()
		if _, err := other.Register(uri, nil, func(m *wamptest.Message) { other.YieldOptions(m, passthru, []byte{1}) }); err != nil {
			t.Fatal(err)
		}
		suite.Fails(t, unable, unable.StartCall(uri), wamp.ErrFeatureNotSupported)
		if _, err := caller.Call(uri); err != nil {
			t.Error(err)
		}
	})
}

// A peer that uses payload passthru mode without having announced it is aborted for a protocol violation.
func TestPayloadPassthruUnannounced(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	caller := joinWithoutFeatures(t, dev, 0, "caller.payload_passthru_mode")
	caller.StartOptions(suite.URI, passthru, nil, []byte{1})
	if end := caller.End(); end == nil || end.Type != wamp.Abort || end.URI != wamp.ErrProtocolViolation {
		t.Errorf("the caller's session ended with %v, want ABORT with protocol_violation", end)
	}
	callee := joinWithoutFeatures(t, dev, 0, "callee.payload_passthru_mode")
	if _, err := callee.Register(suite.URI, nil, func(m *wamptest.Message) { callee.YieldOptions(m, passthru, []byte{1}) }); err != nil {
		t.Fatal(err)
	}
	good := suite.Join(t, dev, 0)
	suite.Fails(t, good, good.StartCall(suite.URI), wamp.ErrCanceled)
	if end := callee.End(); end == nil || end.Type != wamp.Abort || end.URI != wamp.ErrProtocolViolation {
		t.Errorf("the callee's session ended with %v, want ABORT with protocol_violation", end)
	}
}

// A progressive call fails if a later chunk has a transparent payload but the first chunk had no enc_algo. Each chunk is delivered
// with the details of the first, and the callee could not decode the payload without enc_algo.
func TestTransparentPieceNeedsATransparentCall(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.Dial(0, wamp.JSON) // Use a raw connection, because wamptest.Client cannot decode a transparent payload.
		expect := func(want wamp.MessageType) {
			t.Helper()
			var m wamp.Message
			frame, err := callee.ReadMessage()
			if err != nil || wamp.Decode(wamp.JSON, frame, &m) != nil || m.Type != want {
				t.Fatalf("the callee got %s, want a valid %v: %v", frame, want, err)
			}
		}
		_ = callee.Send(wamptest.Hello(routertest.Realm, wamp.JSON))
		expect(wamp.Welcome)
		_ = callee.Send(&wamp.Message{Type: wamp.Register, Request: 1, URI: suite.URI})
		expect(wamp.Registered)

		caller := c.Join(1)
		format := caller.Payload(1).Format
		transparent := wamp.MustDict(format, map[string]any{"enc_algo": "cryptobox"})
		text, _ := transparent.Get("enc_algo")
		call := func(options map[string]any) <-chan *wamptest.Message {
			id, answer := caller.StartOptions(suite.URI, options, nil)
			expect(wamp.Invocation)
			_ = caller.Send(&wamp.Message{
				Type: wamp.Call, Request: id, URI: suite.URI, Dict: transparent, Payload: wamp.Payload{Format: format, Args: text.Raw},
			})
			return answer
		}
		call(map[string]any{"progress": true, "enc_algo": "cryptobox"})
		expect(wamp.Invocation)

		answer := call(map[string]any{"progress": true})
		expect(wamp.Interrupt)
		suite.Fails(t, caller, answer, wamp.ErrInvalidArgument)
	})
}
