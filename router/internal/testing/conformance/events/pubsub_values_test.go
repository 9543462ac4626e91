package events_test

import (
	"bytes"
	"math"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Unusual values, such as NaN and big integers, are converted from testaments and the history to each receiver's serialization.
func TestValuesInTestamentsAndHistory(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, suite.Documents(t, historyDocument))
	url := suite.WebSocket(dev.Routers[0])
	subscriber := wamptest.Join(t, url, "realm1", wamp.MessagePack)
	inbox := subscriber.Listen("com.example.a", nil)
	python := wamptest.Join(t, url, "realm1", wamp.JSON)
	values := wamp.Value{Format: wamp.JSON, Raw: []byte(`[NaN,1180591620717411303425]`)}
	if _, err := python.Call("wamp.session.add_testament", "com.example.a", values); err != nil {
		t.Fatal(err)
	}
	_ = python.Send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseNormal})
	m := receive(t, inbox)
	if f, _ := m.Args[0].(float64); !math.IsNaN(f) || m.Args[1] != "1180591620717411303425" {
		t.Errorf("the MessagePack subscriber got %v, want NaN and the big integer as a string", m.Args)
	}
	reader := wamptest.Join(t, url, "realm1", wamp.JSON)
	m, err := reader.Call("wamp.subscription.get_events", uint64(m.ID))
	if err != nil || !bytes.Contains(m.Payload.Args, []byte(`"args":[null,1180591620717411303425]`)) {
		t.Errorf("get_events returned %v, %v, want null and the big integer as arguments", m, err)
	}
}
