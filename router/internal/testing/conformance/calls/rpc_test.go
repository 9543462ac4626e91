package calls_test

import (
	"bytes"
	"fmt"
	"math"
	"reflect"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Arguments and results arrive unchanged between peers with any two serializations.
func TestSerializationsMeet(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		sent := []any{int64(1), "zwei", 3.5, true, nil, []any{int64(-4)}, map[string]any{"k": "v"}}
		for i, from := range wamp.Formats {
			for j, to := range wamp.Formats {
				name := fmt.Sprintf("com.example.%s.%s", from, to)
				callee := wamptest.Join(t, suite.WebSocket(dev.Routers[i%len(dev.Routers)]), "realm1", to)
				if _, err := callee.Register(name, nil, func(m *wamptest.Message) { callee.Yield(m, m.Args...) }); err != nil {
					t.Fatal(err)
				}
				caller := wamptest.Join(t, suite.RawSocket(dev.Routers[j%len(dev.Routers)]), "realm1", from)
				m, err := caller.Call(name, sent...)
				if err != nil || !reflect.DeepEqual(m.Args, sent) {
					t.Errorf("calling %s returned %v, %v, want the arguments unchanged", name, m, err)
				}
			}
		}
	})
}

// Infinity and NaN, which JSON lacks, reach a JSON peer as null. A NaN that a peer writes into JSON reaches a binary peer as NaN.
func TestForeignValuesArrive(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		inJSON := wamptest.Join(t, suite.WebSocket(dev.Routers[0]), "realm1", wamp.JSON)
		if _, err := inJSON.Register("com.example.json", nil, func(m *wamptest.Message) { inJSON.Yield(m, m.Args...) }); err != nil {
			t.Fatal(err)
		}
		binary := suite.Join(t, dev, 1)
		if _, err := binary.Register("com.example.binary", nil, func(m *wamptest.Message) { binary.Yield(m, math.Inf(1), "x") }); err != nil {
			t.Fatal(err)
		}
		if m, err := binary.Call("com.example.json", math.Inf(1), "x"); err != nil || m.Args[0] != nil || m.Args[1] != "x" {
			t.Errorf("sending infinity to a JSON callee: got %v, %v, want [null x]", m, err)
		}
		if m, err := inJSON.Call("com.example.binary"); err != nil || m.Args[0] != nil || m.Args[1] != "x" {
			t.Errorf("returning infinity to a JSON caller: got %v, %v, want [null x]", m, err)
		}
		python := wamptest.Join(t, suite.WebSocket(dev.Routers[0]), "realm1", wamp.JSON)
		if _, err := python.Register("com.example.python", nil, func(m *wamptest.Message) {
			_ = python.Send(&wamp.Message{Type: wamp.Yield, Request: m.Request, Payload: wamp.Payload{Format: wamp.JSON, Args: []byte(`[NaN,"x"]`)}})
		}); err != nil {
			t.Fatal(err)
		}
		if m, err := binary.Call("com.example.python"); err != nil || !math.IsNaN(m.Args[0].(float64)) || m.Args[1] != "x" {
			t.Errorf("returning NaN from a JSON callee to a binary caller: got %v, %v, want [NaN x]", m, err)
		}
		if m, err := inJSON.Call("com.example.python"); err != nil || m.Args[0] != nil || m.Args[1] != "x" {
			t.Errorf("returning NaN from a JSON callee to a JSON caller: got %v, %v, want [null x]", m, err)
		}
	})
}

func TestErrorOfACallee(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		c := suite.Join(t, dev, 0)
		if _, err := c.Register(suite.URI, nil, func(m *wamptest.Message) { c.Fail(m, m.Args[0].(string), "because") }); err != nil {
			t.Fatal(err)
		}
		caller := suite.Join(t, dev, 1)
		for sent, want := range map[string]string{"com.example.broken": "com.example.broken", "": wamp.ErrInvalidURI, "a b": wamp.ErrInvalidURI} {
			_, err := caller.Call(suite.URI, sent)
			if wamptest.URI(err) != want {
				t.Errorf("error %q reached the caller as %v, want %q", sent, err, want)
			}
		}
		// A YIELD for an invocation that is not open is ignored.
		_ = c.Send(&wamp.Message{Type: wamp.Yield, Request: 1})
		_ = c.Send(&wamp.Message{Type: wamp.Yield, Request: 4711})
		if _, err := caller.Call(suite.URI, "com.example.broken"); wamptest.URI(err) != "com.example.broken" {
			t.Errorf("after stray YIELDs: got error %v, want %q", err, "com.example.broken")
		}
		if _, err := caller.Call("com..x"); wamptest.URI(err) != wamp.ErrInvalidURI {
			t.Errorf("CALL with a bad URI: got error %v, want %v", err, wamp.ErrInvalidURI)
		}
		if _, err := caller.Call("com.example.nobody"); wamptest.URI(err) != wamp.ErrNoSuchProcedure {
			t.Errorf("CALL of an unregistered procedure: got error %v, want %v", err, wamp.ErrNoSuchProcedure)
		}
	})
}

// While a callee repeatedly registers and unregisters under load, every call is answered. The test client also fails on an
// INVOCATION that comes before REGISTERED.
func TestRegistrationChurnUnderLoad(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		suite.Callee(t, dev, 0, "roundrobin") // this callee stays registered
		stop := make(chan struct{})
		var load sync.WaitGroup
		for i := range 3 {
			caller := suite.Join(t, dev, i)
			load.Go(func() {
				for {
					select {
					case <-stop:
						return
					default:
					}
					if _, err := caller.Call(suite.URI); err != nil {
						t.Errorf("a call failed: %v", err)
						return
					}
				}
			})
		}
		c := suite.Join(t, dev, 1)
		for range 100 {
			id, err := c.Register(suite.URI, map[string]any{"invoke": "roundrobin"}, func(m *wamptest.Message) { c.Yield(m) })
			if err != nil {
				t.Fatal(err)
			}
			if err := c.Unregister(id); err != nil {
				t.Fatal(err)
			}
		}
		close(stop)
		load.Wait()
	})
}

// A caller with many large calls in flight is slowed down, and none of its calls is refused.
func TestManyLargeCallsInFlight(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		c := suite.Join(t, dev, 0)
		if _, err := c.Register(suite.URI, nil, func(m *wamptest.Message) { c.Yield(m, m.Args...) }); err != nil {
			t.Fatal(err)
		}
		caller, blob := suite.Join(t, dev, 1), bytes.Repeat([]byte{7}, 32<<10)
		var answers []<-chan *wamptest.Message
		for range 500 {
			answers = append(answers, caller.StartCall(suite.URI, blob))
		}
		for i, a := range answers {
			m, err := caller.Await(a)
			if err != nil {
				t.Fatalf("call %d: unexpected error: %v", i, err)
			}
			if got, _ := m.Args[0].([]byte); !bytes.Equal(got, blob) {
				t.Fatalf("call %d: the answer is not what was sent", i)
			}
		}
	})
}
