package goclient_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// oddSyntax has the encoded pieces of unusual values in one serialization.
type oddSyntax struct {
	scalars []string
	// list and entry are formats for a list of one value and a dictionary of one entry. text is an ordinary string.
	list, entry, text string
}

var oddSyntaxes = map[wamp.Format]oddSyntax{
	wamp.JSON: {list: "[%s]", entry: "{%s:%s}", text: `"k"`, scalars: []string{
		strings.Repeat("9", 5000), "-" + strings.Repeat("9", 400), "0." + strings.Repeat("1", 5000),
		"1e999", "-1e-999", "1e99999999999999999999", "-0", "18446744073709551616", "-9223372036854775809", "NaN", "-Infinity",
		`"\ud83d"`, `"\ude00\ud83d"`, `"\u0000"`, `"\u0000no base64"`, `""`, `"__proto__"`, "null",
	}},
	wamp.MessagePack: {list: "\x91%s", entry: "\x81%s%s", text: "\xa1k", scalars: []string{
		"\xcf" + strings.Repeat("\xff", 8), "\xd3\x80" + strings.Repeat("\x00", 7), // the extreme integers
		"\xca\x7f\xc0\x00\x00", "\xca\xff\x80\x00\x00", // NaN and infinity
		"\xa3\xed\xa0\xbd", "\xa1\xff", "\xa1\x00", "\xa0", "\xc4\x01\xff", // strings and bytes
		"\xd4\x05\x00", "\xd4\xff\x00", "\xc7\x0c\xff" + strings.Repeat("\x7f", 12), // extensions and times
		"\xc0", "\xc3", "\x90", "\x80",
	}},
	wamp.CBOR: {list: "\x81%s", entry: "\xa1%s%s", text: "\x61k", scalars: []string{
		"\x3b" + strings.Repeat("\xff", 8), "\xc2\x59\x08\x00" + strings.Repeat("\xff", 2048), "\xc3\x40", // big integers
		"\xc4\x82\x1a\x7f\xff\xff\xff\x01", "\xf9\x7e\x00", "\xf9\xfc\x00", // a decimal fraction, NaN and infinity
		"\x63\xed\xa0\xbd", "\x61\xff", "\x7f\x61a\x60\xff", "\x41\xff", // strings and bytes
		"\xc0\x61x", "\xc1\xf9\x7c\x00", "\xc1\x1b" + strings.Repeat("\xff", 8), "\xd9\x01\x02\x80", // times and a set
		"\xf7", "\xf0", "\x9f\xff", "\xa0",
	}},
}

// oddPayload returns a payload with one argument and one keyword argument, or an encrypted one, which has no list.
func oddPayload(random *rand.Rand, f wamp.Format) wamp.Payload {
	syntax := oddSyntaxes[f]
	if random.IntN(20) == 0 {
		return wamp.Payload{Format: f, Args: []byte(syntax.text)}
	}
	key := func() string {
		key := oneOf(random, syntax.text, oneOf(random, syntax.scalars...))
		if f == wamp.JSON && key[0] != '"' {
			return `"` + key + `"`
		}
		return key
	}
	value := oneOf(random, syntax.scalars...)
	value = oneOf(random, value, fmt.Sprintf(syntax.entry, key(), value))
	for range oneOf(random, 0, 1, wamp.MaxDepth-random.IntN(5)) {
		value = oneOf(random, fmt.Sprintf(syntax.list, value), fmt.Sprintf(syntax.entry, syntax.text, value))
	}
	return wamp.Payload{Format: f, Args: fmt.Appendf(nil, syntax.list, value), Kwargs: fmt.Appendf(nil, syntax.entry, key(), value)}
}

// deliverPayload sends a payload to a new client as an event, an invocation, a result and an error. It returns how many arrived.
func deliverPayload(t *testing.T, c *routertest.Cluster, payload wamp.Payload, f wamp.Format) int {
	cfg := virtual(c, 0)
	cfg.Serialization = f
	receiver := dial(t, cfg)
	defer receiver.Close()
	session := receiver.Session()
	encrypted := payload.Kwargs == nil
	var arrived atomic.Int32
	read := func(args []any, kwargs map[string]any) {
		arrived.Add(1)
		if !encrypted && (len(args) != 1 || len(kwargs) != 1) {
			t.Errorf("%s %.300q arrived in %s as %v and %v, want one argument and one keyword argument", payload.Format, payload.Kwargs, f, args, kwargs)
		}
	}
	register(t, receiver, "odd.take", func(_ context.Context, call *client.Invocation) (any, error) {
		read(call.Args(), call.Kwargs())
		return client.Args(call.Args()), nil
	})
	if _, err := receiver.Subscribe(t.Context(), "odd.take", func(e *client.Event) { read(e.Args(), e.Kwargs()) }); err != nil {
		t.Fatal(err)
	}
	for _, kind := range []wamp.MessageType{wamp.Publish, wamp.Call, wamp.Yield, wamp.Error} {
		// The router may refuse the value, and end the sender's session.
		sender, err := wamptest.Enter(t, c.Dial(1, payload.Format), wamptest.Hello(routertest.Realm, payload.Format), nil)
		if err != nil {
			t.Fatal(err)
		}
		m := &wamp.Message{Type: kind, Of: wamp.Invocation, URI: "odd.take", Payload: payload}
		if encrypted {
			m.Dict = wamp.MustDict(payload.Format, map[string]any{"enc_algo": "cryptobox", "enc_serializer": "json"})
		}
		if kind == wamp.Publish || kind == wamp.Call {
			sender.Start(m)
		} else {
			callWithAnswer(t, sender, receiver, m, read)
		}
		time.Sleep(20 * time.Millisecond)
		sender.Kill()
	}
	if _, err := receiver.Call(within(t), "wamp.session.count"); err != nil || receiver.Session() != session {
		t.Errorf("%s %.300q has ended a session in %s: %v", payload.Format, payload.Kwargs, f, err)
	}
	return int(arrived.Load())
}

// callWithAnswer makes a call to which the callee sends the given answer, and passes the payload that arrives to read.
func callWithAnswer(t *testing.T, callee *wamptest.Client, caller *client.Client, answer *wamp.Message, read func([]any, map[string]any)) {
	_, err := callee.Register("odd.give", nil, func(call *wamptest.Message) {
		answer.Request = call.Request
		_ = callee.Send(answer)
	})
	if err != nil {
		t.Fatal(err)
	}
	result, err := caller.Call(within(t), "odd.give")
	failure, answered := errors.AsType[*client.Error](err)
	switch {
	case err == nil:
		read(result.Args(), result.Kwargs())
	case strings.Contains(err.Error(), "nested more than"), strings.Contains(err.Error(), "arguments that cannot be read"):
		// Only this call has failed, and its error names the cause.
	case !answered:
		t.Errorf("the call with the %s answer %.300q failed with the unexpected error %v", answer.Payload.Format, answer.Payload.Kwargs, err)
	case failure.URI == answer.URI:
		read(failure.Args, failure.Kwargs)
	}
}

func TestNoValueEndsASession(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	formats := []wamp.Format{wamp.JSON, wamp.MessagePack, wamp.CBOR}
	for _, seed := range testrun.Seeds(t, 1, 1, 30) {
		routertest.Run(t, routertest.Config{Replicas: 2, Seed: seed}, func(t *testing.T, c *routertest.Cluster) {
			testrun.ReplayOnFailure(t, seed)
			random := rand.New(rand.NewPCG(seed, 0))
			const values = 100
			arrived := 0
			for range values {
				arrived += deliverPayload(t, c, oddPayload(random, oneOf(random, formats...)), oneOf(random, formats...))
			}
			if arrived < 2*values {
				t.Errorf("only %d of %d messages arrived", arrived, 4*values)
			}
		})
	}
}

// A value that is nested too deeply for its receiver fails only its own message. The router accepts this value as JSON, but in
// CBOR the tag of the number is one level too many.
func TestTooDeepValueFailsAlone(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		var deep any = wamp.Value{Format: wamp.JSON, Raw: []byte(strings.Repeat("9", 30))}
		for range wamp.MaxDepth - 1 {
			deep = []any{deep}
		}
		cfg := virtual(c, 0)
		cfg.Serialization = wamp.JSON
		sender := dial(t, cfg)
		cfg.Serialization = wamp.CBOR
		receiver := dial(t, cfg)
		session := receiver.Session()
		seen := make(chan string, 10)
		register(t, receiver, "take", echo)
		register(t, sender, "give", func(context.Context, *client.Invocation) (any, error) { return deep, nil })
		register(t, sender, "fail", func(context.Context, *client.Invocation) (any, error) {
			return nil, &client.Error{URI: wamp.ErrInvalidArgument, Args: []any{deep}}
		})
		register(t, sender, "stream", func(ctx context.Context, call *client.Invocation) (any, error) {
			err := call.Progress(ctx, deep)
			<-ctx.Done()
			seen <- "canceled"
			return nil, err
		})
		expectFailure := func(_ *client.Result, err error) {
			t.Helper()
			if !errors.Is(err, client.ErrInvalidArgument) || !strings.Contains(err.Error(), "in cbor") {
				t.Errorf("the call ends with %v, want ErrInvalidArgument that mentions cbor", err)
			}
		}
		expectFailure(sender.Call(within(t), "take", deep))
		for _, procedure := range []string{"give", "fail", "stream"} {
			expectFailure(receiver.Call(within(t), procedure, client.Progress(func(*client.Result) {})))
		}
		expectEvents(t, seen, "canceled")

		if _, err := receiver.Follow(t.Context(), "news", func(*client.Event) { seen <- "event" }, func() { seen <- "gap" }); err != nil {
			t.Fatal(err)
		}
		publish(t, sender, "news", deep)
		publish(t, sender, "news", 1)
		expectEvents(t, seen, "gap", "event")
		if receiver.Session() != session {
			t.Error("the deeply nested value ended the receiver's session")
		}
	})
}

func TestPassingOnAnEncryptedPayloadKeepsTheSession(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		relay := dial(t, virtual(c, 0))
		outcomes := make(chan error, 2)
		register(t, relay, "relay", func(ctx context.Context, call *client.Invocation) (any, error) {
			outcomes <- relay.Publish(ctx, "copy", call, client.Options{"acknowledge": true, "enc_algo": "cryptobox"})
			outcomes <- relay.Publish(ctx, "copy", call, client.Options{"acknowledge": true})
			return call, nil
		})
		session := relay.Session()
		sendEncrypted(t, c, wamp.Call, "relay", "cryptobox")
		if err := receive(t, outcomes); err != nil {
			t.Errorf("passing on the payload with its encryption option: %v", err)
		}
		if err := receive(t, outcomes); err == nil || relay.Session() != session {
			t.Errorf("passing on the payload without its option returned error %v, and session %d is now %d, want an error and the same session", err, session.ID, relay.Session().ID)
		}
	})
}

// sendEncrypted sends a call or event from a new JSON client, and waits for its effects.
func sendEncrypted(t *testing.T, c *routertest.Cluster, kind wamp.MessageType, uri, algorithm string) {
	t.Helper()
	sender, err := wamptest.Enter(t, c.Dial(0, wamp.JSON), wamptest.Hello(routertest.Realm, wamp.JSON), nil)
	if err != nil {
		t.Fatal(err)
	}
	options := wamp.MustDict(wamp.JSON, map[string]any{"enc_algo": algorithm})
	sender.Start(&wamp.Message{Type: kind, URI: uri, Dict: options, Payload: wamp.Payload{Format: wamp.JSON, Args: []byte(`"\u0000AQID"`)}})
	time.Sleep(time.Second)
}

func TestBinaryNameOfAnEncryptionKeepsTheReceiversSession(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		receiver := dial(t, virtual(c, 0))
		register(t, receiver, "take", answersHash)
		if _, err := receiver.Subscribe(t.Context(), "take", func(*client.Event) {}); err != nil {
			t.Fatal(err)
		}
		for _, kind := range []wamp.MessageType{wamp.Publish, wamp.Call} {
			for _, algorithm := range []string{"cryptobox", "\x00", "\x00AAAA"} {
				session := receiver.Session()
				sendEncrypted(t, c, kind, "take", algorithm)
				if receiver.Session() != session {
					t.Errorf("a %s with %q has ended the session", kind, algorithm)
				}
			}
		}
	})
}

// Details that are nested too deeply fail only their own message. Routers pass some options on as details, which can exceed the
// depth limit in CBOR just as arguments can.
func TestTooDeepDetailsFailAlone(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		cfg := virtual(c, 0)
		cfg.Serialization = wamp.CBOR
		receiver := dial(t, cfg)
		register(t, receiver, "take", echo)
		if _, err := receiver.Subscribe(t.Context(), "take", func(*client.Event) {}); err != nil {
			t.Fatal(err)
		}
		for _, depth := range []int{wamp.MaxDepth - 2, wamp.MaxDepth - 1} {
			value := strings.Repeat("[", depth) + strings.Repeat("9", 30) + strings.Repeat("]", depth)
			options := wamp.Dict{Format: wamp.JSON, Raw: []byte(`{"enc_algo":"cryptobox","enc_key":` + value + "}")}
			for _, kind := range []wamp.MessageType{wamp.Publish, wamp.Call, wamp.Yield, wamp.Error} {
				session := receiver.Session()
				sender, err := wamptest.Enter(t, c.Dial(0, wamp.JSON), wamptest.Hello(routertest.Realm, wamp.JSON), nil)
				if err != nil {
					t.Fatal(err)
				}
				m := &wamp.Message{Type: kind, Of: wamp.Invocation, URI: "take", Dict: options}
				if kind == wamp.Publish || kind == wamp.Call {
					sender.Start(m)
				} else {
					callWithAnswer(t, sender, receiver, m, func([]any, map[string]any) {})
				}
				time.Sleep(time.Second)
				sender.Kill()
				if receiver.Session() != session {
					t.Errorf("a %s with %d levels has ended the session", kind, depth)
				}
			}
		}
	})
}

func TestTextThatIsNotUTF8FailsAlone(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		for _, f := range wamp.Formats {
			cfg := virtual(c, 0)
			cfg.Serialization = f
			sender := dial(t, cfg)
			session := sender.Session()
			for i, text := range []string{"café", "caf\xe9"} {
				failing := fmt.Sprintf("fail.%s.%d", f, i)
				register(t, sender, failing, func(context.Context, *client.Invocation) (any, error) { return nil, &client.Error{URI: text} })
				for uri, argument := range map[string]any{text: nil, failing: nil, "raw": json.RawMessage(`"` + text + `"`)} {
					if _, err := sender.Call(within(t), uri, argument); err == nil || sender.Session() != session {
						t.Errorf("%s: the call of %q with %q ends with %v, want an error and the same session", f, uri, text, err)
					}
				}
				if _, err := sender.Subscribe(within(t), text, func(*client.Event) {}); err != nil && !errors.Is(err, &client.Error{URI: wamp.ErrInvalidURI}) {
					t.Errorf("%s: the subscription to %q ends with %v, want success or invalid_uri", f, text, err)
				}
			}
		}
	})
}

func TestIntegerBeyondAllDoublesKeepsItsDigits(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		cfg := virtual(c, 0)
		cfg.Serialization = wamp.JSON
		caller := dial(t, cfg)
		register(t, caller, "echo", echo)
		for _, digits := range []int{400, 4299} {
			result, err := caller.Call(within(t), "echo", json.Number(strings.Repeat("9", digits)))
			if err != nil {
				t.Fatal(err)
			}
			if got := result.Args()[0]; got != json.Number(strings.Repeat("9", digits)) {
				t.Errorf("%d digits arrive as %.40v, want them unchanged", digits, got)
			}
		}
	})
}
