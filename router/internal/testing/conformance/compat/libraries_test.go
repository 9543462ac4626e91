package compat_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// foreignLibrary describes a client library that the tests do not run: the messages that it writes and the fields that it
// reads. The description is taken from the library's source.
type foreignLibrary struct {
	// name includes the version, or the commit of the source.
	name string
	// subprotocols is the Sec-WebSocket-Protocol header. handshake is the RawSocket handshake that the library sends and expects back.
	subprotocols, handshake string
	format                  wamp.Format
	// ids returns a generator of request IDs for one session.
	ids func() func(kind string) uint64
	// hello is HELLO.Details. Its placeholder $who is replaced by anonymous or login.
	hello, anonymous, login string
	// sign answers the CHALLENGE.
	sign func(extra map[string]any) string
	// messages holds the library's messages that differ from those in defaultMessages.
	messages map[string]string
	// acknowledged is true if the PUBLISH in messages asks for PUBLISHED.
	acknowledged bool
	// interrupts is true if the library's callees support INTERRUPT. Other libraries end the session or raise an error on it.
	interrupts bool
	// reads lists the fields that the library requires in WELCOME.Details, with their types.
	reads map[string]kind
}

// defaultMessages holds the default form of each message, which most libraries use.
var defaultMessages = map[string]string{
	"AUTHENTICATE": `[5,"$signature",{}]`,
	"SUBSCRIBE":    `[32,$id,{},"com.example.topic"]`,
	"PUBLISH":      `[16,$id,{},"com.example.topic",["€ 7/8",7]]`,
	"REGISTER":     `[64,$id,{},"com.example.echo"]`,
	"CALL":         `[48,$id,{},"com.example.echo",["€ 7/8",7]]`,
	"CALL named":   `[48,$id,{},"com.example.echo",[],{"a":1}]`,
	"YIELD":        `[70,$of,{},["€ 7/8",7]]`,
	"YIELD named":  `[70,$of,{},[],{"a":1}]`,
	"ERROR":        `[8,68,$of,{},"com.example.error",["no"]]`,
	"UNREGISTER":   `[66,$id,$of]`,
	"UNSUBSCRIBE":  `[34,$id,$of]`,
	"GOODBYE":      `[6,{},"wamp.close.normal"]`,
}

func (l *foreignLibrary) message(kind string) string {
	return cmp.Or(l.messages[kind], defaultMessages[kind])
}

const paulaByCRA = `"authmethods":["wampcra"],"authid":"paula"`

func sequentialIDs() func(string) uint64 {
	last := uint64(0)
	return func(string) uint64 { last++; return last }
}

// perTypeIDs returns a generator that numbers the requests of each type separately, so that IDs repeat.
func perTypeIDs() func(string) uint64 {
	last := map[string]uint64{}
	return func(kind string) uint64 {
		kind, _, _ = strings.Cut(kind, " ")
		last[kind]++
		return last[kind]
	}
}

func randomIDs(most uint64) func() func(string) uint64 {
	return func() func(string) uint64 {
		return func(string) uint64 { return most - rand.Uint64N(most/2) }
	}
}

func byCRA(extra map[string]any) string { return wamptest.SignCRA(suite.Password, extra) }
func byTicket(map[string]any) string    { return suite.Password }
func with(what, who string) string      { return strings.ReplaceAll(what, "$who", who) }

// identity lists the fields of WELCOME.Details that most libraries read.
var identity = map[string]kind{"realm": aText, "authid": aText, "authrole": aText, "authmethod": aText, "roles": aDict}

const wampSharp = `{"roles":{"caller":{"features":{"caller_identification":true,"call_canceling":true,"progressive_call_results":true}},` +
	`"callee":{"features":{"caller_identification":true,"pattern_based_registration":true,"shared_registration":true,` +
	`"call_canceling":true,"progressive_call_results":true}},` +
	`"publisher":{"features":{"publisher_identification":true,"subscriber_blackwhite_listing":true,"publisher_exclusion":true}},` +
	`"subscriber":{"features":{"publisher_identification":true,"pattern_based_subscription":true}}}$who}`

var foreignLibraries = []*foreignLibrary{
	{
		name: "WampSharp 20.0 (.NET)", subprotocols: "wamp.2.json", format: wamp.JSON, ids: randomIDs(1 << 50),
		hello: wampSharp,
		login: "," + paulaByCRA, sign: byCRA, interrupts: true, reads: identity,
		messages: map[string]string{"CANCEL": `[49,$id,{}]`},
	},
	{
		// If a program passes null options, this library sends null.
		name: "WampSharp 20.0 (.NET), without options", subprotocols: "wamp.2.msgpack", format: wamp.MessagePack, ids: randomIDs(1 << 50),
		hello: wampSharp, login: "," + paulaByCRA, sign: byCRA, interrupts: true, reads: identity,
		messages: map[string]string{
			"SUBSCRIBE": `[32,$id,null,"com.example.topic"]`, "REGISTER": `[64,$id,null,"com.example.echo"]`,
			"CALL": `[48,$id,null,"com.example.echo",["€ 7/8",7]]`, "YIELD": `[70,$of,null,["€ 7/8",7]]`,
			"CANCEL": `[49,$id,null]`,
		},
	},
	{
		name: "Thruway client 0063c78 (PHP)", subprotocols: "wamp.2.json", format: wamp.JSON, ids: randomIDs(1<<53 - 1),
		hello: `{"roles":{"publisher":{"features":{"subscriber_blackwhite_listing":true,"publisher_exclusion":true}},"subscriber":{"features":{}},` +
			`"caller":{"features":{"caller_identification":true,"progressive_call_results":true,"call_canceling":true}},` +
			`"callee":{"features":{"caller_identification":true,"progressive_call_results":true,"call_canceling":true}}},$who}`,
		anonymous: `"authmethods":[],"authid":"anonymous"`, login: paulaByCRA, sign: byCRA, interrupts: true, reads: identity,
		messages: map[string]string{
			"PUBLISH": `[16,$id,{},"com.example.topic",["\u20ac 7\/8",7]]`,
			"CALL":    `[48,$id,{},"com.example.echo",["\u20ac 7\/8",7]]`,
			"YIELD":   `[70,$of,{},["\u20ac 7\/8",7]]`,
			"ERROR":   `[8,68,$of,{},"com.example.error",["no"],{}]`,
			"CANCEL":  `[49,$id,{}]`,
		},
	},
	{
		// This library cannot derive a key from a password, so it needs a secret without a salt.
		name: "autobahn-java 18.3.1", subprotocols: "wamp.2.cbor,wamp.2.msgpack,wamp.2.json", format: wamp.CBOR, ids: sequentialIDs,
		hello: `{"roles":{"publisher":{},"subscriber":{},"caller":{},"callee":{}}$who}`,
		login: `,"authmethods":["wampcra"],"authid":"peter"`, sign: byCRA, reads: identity,
		messages:     map[string]string{"PUBLISH": `[16,$id,{"acknowledge":true},"com.example.topic",["€ 7/8",7]]`},
		acknowledged: true,
	},
	{
		// Older versions send null as the extra of AUTHENTICATE. If a program chooses the serializers, a comma follows each one.
		name: "autobahn-java 0041d19, with one serializer", subprotocols: "wamp.2.json,", format: wamp.JSON, ids: sequentialIDs,
		hello: `{"roles":{"publisher":{},"subscriber":{},"caller":{},"callee":{}}$who}`,
		login: `,"authmethods":["ticket"],"authid":"peter"`, sign: byTicket, reads: identity,
		messages: map[string]string{
			"AUTHENTICATE": `[5,"$signature",null]`,
			"PUBLISH":      `[16,$id,{"acknowledge":true,"exclude_me":true},"com.example.topic",["€ 7/8",7]]`,
		},
		acknowledged: true,
	},
	{
		name: "jawampa 0.5.0 (Java)", subprotocols: "wamp.2.json", format: wamp.JSON, ids: sequentialIDs,
		hello: `{"agent":"Jawampa-0.5.0","roles":{"caller":{"features":{"caller_identification":true}},"callee":{},` +
			`"publisher":{"features":{"publisher_exclusion":true}},"subscriber":{"features":{"pattern_based_subscription":true}}}$who}`,
		login: `,"authid":"peter","authmethods":["ticket"]`, sign: byTicket, reads: map[string]kind{"roles": aDict},
		messages: map[string]string{"GOODBYE": `[6,{},"wamp.error.system_shutdown"]`},
	},
	{
		name: "autobahn-cpp 97bdc26 (C++)", handshake: "\x7f\xf2\x00\x00", format: wamp.MessagePack, ids: sequentialIDs,
		hello: `{"authid":$who,"roles":{"subscriber":{},"publisher":{},"callee":{"features":{"call_timeout":true}},` +
			`"caller":{"features":{"call_timeout":true}}}}`,
		anonymous: `"","authmethods":[]`, login: `"paula","authmethods":["wampcra"]`, sign: byCRA, reads: identity,
		messages: map[string]string{"ERROR": `[8,68,$of,{},"com.example.error",["no"],{"what":"no"}]`},
	},
	{
		name: "wampcc 1.5 (C++)", handshake: "\x7f\xf1\x00\x00", format: wamp.JSON, ids: sequentialIDs,
		hello: `{"agent":"wampcc 1.5",$who"roles":{"callee":{},"caller":{"features":{"caller_identification":true}},` +
			`"publisher":{"features":{"publisher_identification":true}},"subscriber":{}}}`,
		login: paulaByCRA + ",", sign: byCRA, reads: map[string]kind{},
	},
	{
		name: "connectanum 1.1.5 (Dart)", subprotocols: "wamp.2.json", format: wamp.JSON, ids: perTypeIDs,
		hello: `{"roles":{"caller":{"features":{"call_canceling":false,"call_timeout":false,"caller_identification":true,` +
			`"payload_transparency":true,"progressive_call_results":true}},` +
			`"callee":{"features":{"caller_identification":true,"call_trustlevels":false,"pattern_based_registration":false,` +
			`"shared_registration":false,"call_timeout":false,"call_canceling":false,"progressive_call_results":true,"payload_transparency":true}},` +
			`"subscriber":{"features":{"call_timeout":false,"call_canceling":false,"progressive_call_results":false,` +
			`"payload_transparency":true,"subscription_revocation":true}},` +
			`"publisher":{"features":{"publisher_identification":true,"subscriber_blackwhite_listing":true,"publisher_exclusion":true,` +
			`"payload_transparency":true}}}$who}`,
		login: `,"authid":"paula","authmethods":["wampcra"]`, sign: byCRA, reads: identity,
		messages: map[string]string{"GOODBYE": `[6,{"message":"Regular closing"},"wamp.error.goodbye_and_out"]`},
	},
	{
		// This library requires the handshake reply to announce the same maximum length as its request.
		name: "wamp_async 0.3.0 (Rust)", handshake: "\x7f\xf2\x00\x00", format: wamp.MessagePack, ids: randomIDs(1 << 53),
		hello: `{"roles":{"callee":{},"subscriber":{},"caller":{},"publisher":{}},"agent":"wamp_async_rs-0.3.0"$who}`,
		login: `,"authmethods":["ticket"],"authid":"peter"`, sign: byTicket, reads: identity,
		messages: map[string]string{
			"CALL named":  `[48,$id,{},"com.example.echo",null,{"a":1}]`,
			"YIELD named": `[70,$of,{},null,{"a":1}]`,
			"GOODBYE":     `[6,{},"wamp.close.close_realm"]`,
		},
	},
	{
		name: "wamp_client 0.1.3 (Ruby)", subprotocols: "wamp.2.json", format: wamp.JSON, ids: randomIDs(1 << 53),
		hello: `{"roles":{"caller":{"features":{"caller_identification":true,"call_timeout":true,"call_canceling":true,"progressive_call_results":true}},` +
			`"callee":{"features":{"caller_identification":true,"pattern_based_registration":true,"shared_registration":true,` +
			`"call_canceling":true,"progressive_call_results":true,"registration_revocation":true}},` +
			`"publisher":{"features":{"publisher_identification":true,"subscriber_blackwhite_listing":true,"publisher_exclusion":true}},` +
			`"subscriber":{"features":{"publisher_identification":true,"pattern_based_subscription":true,"subscription_revocation":true}}},` +
			`"agent":"Ruby-Wamp::Client-0.1.3"$who}`,
		login: `,"authid":"paula","authmethods":["wampcra"]`, sign: byCRA, interrupts: true, reads: identity,
		messages: map[string]string{
			"CANCEL":  `[49,$id,{"mode":"skip"}]`,
			"GOODBYE": `[6,{"message":"user initiated"},"wamp.close.normal"]`,
		},
	},
}

// foreignRealm admits anonymous clients, peter with a plain secret, and paula with a salted secret.
const foreignRealm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: dev}
  realm: realm1
  anonymous: {role: app}
  roles:
  - name: app
    permissions: [{uri: "", match: prefix, allow: [call, register, publish, subscribe], disclose: Always}]
  principals:
  - authid: peter
    role: app
    ticket: {secretRef: {name: people, key: peter}}
    wampcra: {secretRef: {name: people, key: peter}}
  - authid: paula
    role: app
    wampcra: {secretRef: {name: people, key: paula}, salted: {salt: saltsalt, iterations: 100}}
---
apiVersion: v1
kind: Secret
metadata: {name: people}
stringData: {peter: %q, paula: %q}
`

// The router accepts the messages of libraries that test/interop does not run, and its answers have the fields that they read.
func TestMessagesOfOtherLibraries(t *testing.T) {
	t.Parallel()
	derived, err := auth.DeriveCRA(suite.Password, v1alpha1.CRASalt{Salt: "saltsalt", Iterations: 100, KeyLength: 32})
	if err != nil {
		t.Fatal(err)
	}
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d replicas", replicas), func(t *testing.T) {
			dev := suite.Start(t, replicas, suite.Documents(t, fmt.Sprintf(foreignRealm, suite.Password, derived)))
			for _, lib := range foreignLibraries {
				t.Run(lib.name, func(t *testing.T) { exchangeMessages(t, dev, lib) })
			}
		})
	}
}

// join sends HELLO, answers a CHALLENGE, and checks the fields that the library reads in WELCOME. It returns the session ID.
func (s *wireSession) join(who string) (session int64) {
	s.t.Helper()
	s.write(`[1,"realm1",` + with(s.lib.hello, who) + `]`)
	if who == s.lib.login {
		m := s.expect(4, aText, aDict)
		s.write(strings.ReplaceAll(s.lib.message("AUTHENTICATE"), "$signature", s.lib.sign(m[2].(map[string]any))))
	}
	welcome := s.expect(2, anID, aDict)
	details := welcome[2].(map[string]any)
	for name, want := range s.lib.reads {
		if !want.takes(details[name]) {
			s.t.Errorf("WELCOME.Details.%s is %v, want %s", name, details[name], want)
		}
	}
	if method := details["authmethod"]; (method == "anonymous") != (who == s.lib.anonymous) {
		s.t.Errorf("authmethod = %v, want anonymous only for a HELLO without credentials", method)
	}
	return welcome[1].(int64)
}

// ask calls a meta procedure with a session ID and returns the answer.
func (s *wireSession) ask(procedure string, session int64) []any {
	s.t.Helper()
	s.write(fmt.Sprintf(`[48,%d,{},%q,[%d]]`, s.nextID("CALL"), procedure, session))
	return s.read()
}

// exchangeMessages exchanges every message that lib describes between two sessions, on the first and the last replica.
func exchangeMessages(t *testing.T, dev *router.Dev, lib *foreignLibrary) {
	args, named := []any{"€ 7/8", int64(7)}, map[string]any{"a": int64(1)}
	callee, caller := dialAs(t, dev.Routers[0], lib), dialAs(t, dev.Routers[len(dev.Routers)-1], lib)
	callee.join(lib.login)
	callerID := caller.join(lib.anonymous)

	subscription := uint64(callee.expect(33, callee.send("SUBSCRIBE", 0), anID)[2].(int64))
	published := caller.send("PUBLISH", 0)
	if lib.acknowledged {
		caller.expect(17, published, anID)
	}
	if event := callee.expect(36, subscription, anID, aDict, args); event[3].(map[string]any)["publisher"] != callerID {
		t.Errorf("the EVENT does not disclose publisher %d: %v", callerID, event)
	}

	registration := uint64(callee.expect(65, callee.send("REGISTER", 0), anID)[2].(int64))
	invoked := func(payload ...any) uint64 {
		t.Helper()
		return uint64(callee.expect(append([]any{68, anID, registration, aDict}, payload...)...)[1].(int64))
	}
	call := caller.send("CALL", 0)
	callee.send("YIELD", invoked(args))
	caller.expect(50, call, aDict, args)
	call = caller.send("CALL named", 0)
	callee.send("YIELD named", invoked([]any{}, named))
	caller.expect(50, call, aDict, []any{}, named)
	call = caller.send("CALL", 0)
	callee.send("ERROR", invoked(args))
	if m := caller.read(); len(m) < 6 || !matches(m[:6], []any{8, 48, call, aDict, "com.example.error", []any{"no"}}) {
		t.Fatalf("the caller got %v, want the callee's ERROR com.example.error", m)
	}

	if cancel := lib.message("CANCEL"); cancel != "" {
		call = caller.send("CALL", 0)
		invocation := invoked(args)
		caller.write(strings.ReplaceAll(cancel, "$id", fmt.Sprint(call)))
		if m := caller.read(); len(m) < 5 || !matches(m[:5], []any{8, 48, call, aDict, wamp.ErrCanceled}) {
			t.Fatalf("the canceled call got %v, want ERROR with wamp.error.canceled", m)
		}
		if !strings.Contains(cancel, "skip") {
			callee.expect(69, invocation, aDict)
		}
		callee.send("YIELD", invocation) // The router must ignore this YIELD, because the call has ended.
	}
	if !lib.interrupts { // A caller that leaves during its call must not cause an INTERRUPT either.
		leaver := dialAs(t, dev.Routers[len(dev.Routers)-1], lib)
		id := leaver.join(lib.anonymous)
		leaver.send("CALL", 0)
		invocation := invoked(args)
		_ = leaver.conn.Close()
		for there := true; there; {
			there = caller.ask("wamp.session.get", id)[0] == int64(50)
		}
		callee.send("YIELD", invocation)
	}

	callee.expect(67, callee.send("UNREGISTER", registration))
	callee.expect(35, callee.send("UNSUBSCRIBE", subscription))
	call = caller.send("CALL", 0)
	if m := caller.read(); len(m) < 5 || !matches(m[:5], []any{8, 48, call, aDict, wamp.ErrNoSuchProcedure}) {
		t.Errorf("a call without a callee got %v, want ERROR with no_such_procedure", m)
	}

	killed := dialAs(t, dev.Routers[0], lib)
	if m := caller.ask("wamp.session.kill", killed.join(lib.anonymous)); m[0] != int64(50) {
		t.Errorf("wamp.session.kill got %v, want RESULT", m)
	}
	killed.expect(6, aDict, aText)

	for _, s := range []*wireSession{callee, caller} {
		s.send("GOODBYE", 0)
		s.expect(6, aDict, wamp.CloseGoodbyeAndOut)
	}

	refused := dialAs(t, dev.Routers[0], lib)
	refused.write(`[1,"nowhere",` + with(lib.hello, lib.anonymous) + `]`)
	if m := refused.expect(3, aDict, wamp.ErrNoSuchRealm); !aText.takes(m[1].(map[string]any)["message"]) {
		t.Errorf("ABORT = %v, want a string in the detail message", m)
	}
}
