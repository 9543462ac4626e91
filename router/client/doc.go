// Package client is a WAMP client: it calls procedures, registers them, publishes events and subscribes to topics. It works
// with the routers of this project and with any other WAMP router.
//
// A [Service] is the easiest way to write a highly available program: it reads its configuration from the environment, runs
// procedures and background jobs, repeats calls where that is safe, and stops cleanly. A [Client] is the lower-level
// connection that a Service uses:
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
// Call, Publish and Error take arguments as Go values. Numbers, strings, booleans, nil, []byte, []any and map[string]any are
// sent as the corresponding WAMP types. A value of any other type, such as a struct, is sent as encoding/json encodes it,
// and [Message.Decode] decodes it again. A []byte is binary data at any depth. NaN, infinity and strings that are not
// UTF-8 are refused.
//
// The argument list may also contain values of these types: [Kwargs], the keyword arguments; [CallOptions] or
// [PublishOptions]; [Options], the message's options by their names in the WAMP specification; and, for calls, [Progress]
// and [Instance].
//
//	c.Call(ctx, "com.example.report", 2026, client.Kwargs{"format": "pdf"}, client.CallOptions{Timeout: 5 * time.Second})
//
// # Connections
//
// When its connection ends, a client reconnects to the next of its addresses, with exponential back-off and jitter.
// Registrations and subscriptions are restored. Requests made in the meantime wait until the client is connected or their
// context ends. A request whose connection is lost before the answer fails with [ErrLost]. It may or may not have been
// executed, so a call is repeated only with [CallOptions].Idempotent.
//
// If a router dies without closing the connection, the client detects that within [Config].SilenceTimeout, provided that it
// is waiting for an answer or has a registration.
//
// A stopping router notifies the client before it closes the connection. The client then moves: it sends new calls through
// another router, in order, while the stopping router answers the open calls. Calls that outlast the stopping router fail
// with [ErrLost].
//
// All methods may be called by several goroutines at once.
package client
