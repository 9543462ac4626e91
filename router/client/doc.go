// Package client is a WAMP client: it calls procedures, registers them, publishes events and subscribes to topics, at
// the routers of this project and at any other.
//
// A [Service] is the short way to a program that stays available: it takes its configuration from the environment, runs
// procedures and background jobs, repeats calls where that is safe, and stops cleanly. A [Client] is the connection below it:
//
//	c, err := client.Dial(ctx, client.Config{Addresses: []string{"ws://localhost:8080/ws"}, Realm: "realm1"})
//	if err != nil {
//		return err
//	}
//	defer c.Close()
//	result, err := c.Call(ctx, "com.example.add", 2, 3)
//	if err != nil {
//		return err
//	}
//	var sum int
//	err = result.Decode(&sum)
//
// # Arguments
//
// Call, Publish and Error take arguments as Go values. Numbers, strings, booleans, nil, []byte, []any and map[string]any
// become what they are in WAMP. A value of any other type, such as a struct, travels as encoding/json writes it, and
// [Message.Decode] reads it back into one. A []byte is binary in slices and maps, and base64 text in a struct.
//
// Among the arguments may stand, once each: [Kwargs], the keyword arguments; [CallOptions] or [PublishOptions]; [Options], the
// options of the message by their names in the WAMP text; and for calls [Progress].
//
//	c.Call(ctx, "com.example.report", 2026, client.Kwargs{"format": "pdf"}, client.CallOptions{Timeout: 5 * time.Second})
//
// # Connections
//
// A client whose connection ends connects again, at the next of its addresses, after a while that grows from one attempt to
// the next and is random in part. Registrations and subscriptions are restored. What is asked for meanwhile waits until the
// client is connected or the context ends. A request whose connection was lost before the answer ends with [ErrLost]: whether
// it was carried out is not known, so a call is repeated only with [CallOptions].Idempotent.
//
// A router that dies without closing the connection is found within [Config].SilenceTimeout while the client waits for an
// answer or has a registration.
//
// A router that stops says so before it closes the connection. The client then makes its new calls through another router,
// in their order, while the first one answers those that are open. Calls that outlast that router end with [ErrLost].
//
// All methods may be called by several goroutines at once.
package client
