package events_test

import (
	"encoding/base64"
	"encoding/json"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// element reads up to the next message of a type. It returns the element at index place, and the details that precede it.
func element(t *testing.T, conn transport.Conn, of wamp.MessageType, place int) (any, map[string]any) {
	t.Helper()
	for {
		frame, err := conn.ReadMessage()
		if err != nil {
			t.Fatal(err)
		}
		var m []any
		if err := json.Unmarshal(frame, &m); err != nil {
			t.Fatal(err)
		}
		if m[0] == float64(of) {
			details, _ := m[place-1].(map[string]any)
			return m[place], details
		}
	}
}

// The router passes on an opaque payload, which Autobahn|Python sends as one value in place of the arguments.
func TestPayloadTransparency(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		blob := "\x00" + base64.StdEncoding.EncodeToString([]byte{0, 1, 255})
		quoted, _ := json.Marshal(blob)
		const options = `{"enc_algo":"cryptobox","enc_key":"k","enc_serializer":"json","acknowledge":true}`
		var a, b transport.Conn
		for i, conn := range []*transport.Conn{&a, &b} {
			*conn = suite.Dial(t, dev.Routers[i%len(dev.Routers)], wamp.JSON)
			if m := suite.Request(t, *conn, wamptest.Hello("realm1", wamp.JSON)); m.Type != wamp.Welcome {
				t.Fatalf("HELLO got %v, want WELCOME", m.Type)
			}
		}
		send := func(conn transport.Conn, text string) {
			t.Helper()
			if err := conn.SendEncoded([]byte(text)); err != nil {
				t.Fatal(err)
			}
		}
		check := func(what string, got any, details map[string]any) {
			t.Helper()
			if got != blob || details["enc_algo"] != "cryptobox" || details["enc_key"] != "k" || details["enc_serializer"] != "json" {
				t.Errorf("%s has the payload %q and the details %v, want the payload and the enc_ options unchanged", what, got, details)
			}
		}
		send(b, `[32,1,{},"com.example.topic"]`)
		element(t, b, wamp.Subscribed, 2)
		send(b, `[64,2,{},"com.example.procedure"]`)
		element(t, b, wamp.Registered, 2)

		send(a, `[16,1,`+options+`,"com.example.topic",`+string(quoted)+`]`)
		element(t, a, wamp.Published, 2)
		payload, details := element(t, b, wamp.Event, 4)
		check("EVENT", payload, details)

		send(a, `[48,2,`+options+`,"com.example.procedure",`+string(quoted)+`]`)
		payload, details = element(t, b, wamp.Invocation, 4)
		check("INVOCATION", payload, details)
		send(b, `[70,1,`+options+`,`+string(quoted)+`]`)
		payload, details = element(t, a, wamp.Result, 3)
		check("RESULT", payload, details)
	})
}
