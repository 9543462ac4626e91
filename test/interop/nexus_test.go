package interop

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/gammazero/nexus/v3/client"
	"github.com/gammazero/nexus/v3/transport/serialize"
	"github.com/gammazero/nexus/v3/wamp"
)

// wireFormat is a combination of a transport and a serialization.
type wireFormat struct {
	name          string
	url           func(replica int) string
	serialization serialize.Serialization
}

var wireFormats = []wireFormat{
	{"WebSocket/JSON", webSocket, serialize.JSON},
	{"WebSocket/MessagePack", webSocket, serialize.MSGPACK},
	{"WebSocket/CBOR", webSocket, serialize.CBOR},
	{"RawSocket/JSON", rawSocket, serialize.JSON},
	{"RawSocket/MessagePack", rawSocket, serialize.MSGPACK},
	{"RawSocket/CBOR", rawSocket, serialize.CBOR},
}

// connect opens a session that ends with the test.
func connect(t *testing.T, s wireFormat, replica int) *client.Client {
	t.Helper()
	c, err := client.ConnectNet(t.Context(), s.url(replica), client.Config{
		Realm: "realm1", Serialization: s.serialization, ResponseTimeout: patience, Logger: log.New(io.Discard, "", 0),
	})
	if err != nil {
		t.Fatalf("connecting with %s to replica %d: %v", s.name, replica, err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func timeout(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

// Calls work across replicas between each pair of transports and serializations.
func TestNexusCalls(t *testing.T) {
	for i, calleeFormat := range wireFormats {
		callee := connect(t, calleeFormat, 2)
		procedure := fmt.Sprintf("com.myapp.nexus.echo%d", i)
		if err := callee.Register(procedure, echo, nil); err != nil {
			t.Fatal(err)
		}
		for _, callerFormat := range wireFormats {
			t.Run(callerFormat.name+" calls "+calleeFormat.name, func(t *testing.T) {
				caller := connect(t, callerFormat, 0)
				result, err := caller.Call(timeout(t), procedure, nil, wamp.List{"text", 7, true, nil}, wamp.Dict{"key": "value"}, nil)
				if err != nil {
					t.Fatal(err)
				}
				if n, _ := wamp.AsInt64(result.Arguments[1]); len(result.Arguments) != 4 || result.Arguments[0] != "text" || n != 7 ||
					result.Arguments[2] != true || result.Arguments[3] != nil {
					t.Errorf("echoed arguments = %v, want [text 7 true <nil>]", result.Arguments)
				}
				if !reflect.DeepEqual(result.ArgumentsKw, wamp.Dict{"key": "value"}) {
					t.Errorf("echoed keyword arguments = %v, want map[key:value]", result.ArgumentsKw)
				}
				_, err = caller.Call(timeout(t), procedure, nil, wamp.List{"fail"}, nil, nil)
				var failed client.RPCError
				if !errors.As(err, &failed) || failed.Err.Error != "com.myapp.error.asked" || len(failed.Err.Arguments) != 1 {
					t.Errorf("calling a failing callee returned %v, want com.myapp.error.asked with one argument", err)
				}
			})
		}
	}
}

func echo(_ context.Context, i *wamp.Invocation) client.InvokeResult {
	if len(i.Arguments) == 1 && i.Arguments[0] == "fail" {
		return client.InvokeResult{Err: "com.myapp.error.asked", Args: wamp.List{"as asked"}}
	}
	return client.InvokeResult{Args: i.Arguments, Kwargs: i.ArgumentsKw}
}

// Events arrive across replicas between each pair of transports and serializations.
func TestNexusEvents(t *testing.T) {
	events := make(chan string, 100)
	for i, s := range wireFormats {
		subscriber := connect(t, s, i%3)
		err := subscriber.Subscribe("com.myapp.nexus.topic", func(e *wamp.Event) {
			text, _ := wamp.AsString(e.Arguments[0])
			events <- s.name + " heard " + text
		}, nil)
		if err != nil {
			t.Fatal(err)
		}
	}
	for i, s := range wireFormats {
		publisher := connect(t, s, (i+1)%3)
		if err := publisher.Publish("com.myapp.nexus.topic", wamp.Dict{wamp.OptAcknowledge: true}, wamp.List{s.name}, nil); err != nil {
			t.Fatal(err)
		}
		heard := map[string]bool{}
		for range wireFormats {
			select {
			case e := <-events:
				if heard[e] || !strings.HasSuffix(e, "heard "+s.name) {
					t.Errorf("duplicate or unexpected event: %s", e)
				}
				heard[e] = true
			case <-time.After(patience):
				t.Fatalf("the event published with %s reached only these subscribers: %v", s.name, heard)
			}
		}
	}
}

// Every call is answered even if request ids arrive out of order. nexus allocates an id and sends the call in two steps, so that happens
// when several goroutines share a session.
func TestNexusCallsFromSeveralGoroutines(t *testing.T) {
	callee, caller := connect(t, wireFormats[4], 0), connect(t, wireFormats[4], 1)
	if err := callee.Register("com.myapp.nexus.concurrent", echo, nil); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	failed := make(chan error, 8)
	for range cap(failed) {
		go func() {
			for i := range 200 {
				if _, err := caller.Call(ctx, "com.myapp.nexus.concurrent", nil, wamp.List{i}, nil, nil); err != nil {
					failed <- fmt.Errorf("call %d: %w", i, err)
					return
				}
			}
			failed <- nil
		}()
	}
	for range cap(failed) {
		if err := <-failed; err != nil {
			t.Fatal(err)
		}
	}
}
