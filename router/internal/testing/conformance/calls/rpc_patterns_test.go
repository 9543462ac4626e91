package calls_test

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The most specific registration gets a call: the exact match, then the longest prefix, then the wildcard pattern with the longest
// literal beginning. The callee of a pattern gets the called URI in the details.
func TestPatternRegistrations(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		for i, r := range []struct{ uri, match string }{
			{"com.example.exact", "exact"},
			{"com.example", "prefix"},
			{"com.example.long", "prefix"},
			{"com..x", "wildcard"},
			{"org..x", "wildcard"},
			{"org.a.", "wildcard"},
			{"org..", "wildcard"},
		} {
			c := suite.Join(t, dev, i)
			if _, err := c.Register(r.uri, map[string]any{"match": r.match}, func(m *wamptest.Message) {
				c.Yield(m, r.match+" "+r.uri, wamptest.Details(m)["procedure"])
			}); err != nil {
				t.Fatal(err)
			}
		}
		for called, want := range map[string]string{
			"com.example.exact":     "exact com.example.exact",
			"com.example.exactly":   "prefix com.example",
			"com.example":           "prefix com.example",
			"com.example.longer.no": "prefix com.example.long",
			"com.example.x":         "prefix com.example",
			"com.other.x":           "wildcard com..x",
			"org.a.x":               "wildcard org.a.",
			"org.b.x":               "wildcard org..x",
			"org.b.y":               "wildcard org..",
			"com.other.y":           "",
			"org.b":                 "",
		} {
			for i := range dev.Routers {
				m, err := suite.Join(t, dev, i).Call(called)
				if want == "" {
					if wamptest.URI(err) != wamp.ErrNoSuchProcedure {
						t.Errorf("calling %s returned %v, %v, want no_such_procedure", called, m, err)
					}
					continue
				}
				if err != nil {
					t.Errorf("calling %s: %v", called, err)
					continue
				}
				var procedure any = called
				if called == "com.example.exact" {
					procedure = nil
				}
				if m.Args[0] != want || m.Args[1] != procedure {
					t.Errorf("the call of %s reached %v, want [%v %v]", called, m.Args, want, procedure)
				}
			}
		}
	})
}

// Several callees can share a pattern registration, and take turns as they do for an exact URI.
func TestSharedPatternRegistration(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		options := map[string]any{"match": "prefix", "invoke": "roundrobin"}
		for i := range 3 {
			c := suite.Join(t, dev, i)
			if _, err := c.Register("com.shared.", options, func(m *wamptest.Message) { c.Yield(m, suite.Name(i)) }); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := suite.Join(t, dev, 1).Register("com.shared.", map[string]any{"match": "prefix"}, nil); wamptest.URI(err) != wamp.ErrInvocationPolicyMismatch {
			t.Errorf("registering the same prefix with another policy: got error %v, want %v", err, wamp.ErrInvocationPolicyMismatch)
		}
		if _, err := suite.Join(t, dev, 1).Register("com.shared.", map[string]any{"match": "wildcard"}, nil); err != nil {
			t.Errorf("registering the same URI with another match policy: %v", err)
		}
		caller := suite.Join(t, dev, 2)
		var got []any
		for range 6 {
			m, err := caller.Call("com.shared.procedure")
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, m.Args[0])
		}
		for i := range 3 {
			if got[i] != got[i+3] || got[i] == got[(i+1)%3] {
				t.Fatalf("the calls went to %v, want a rotation over three callees", got)
			}
		}
	})
}

// disclosing is a realm that permits disclosing the caller only for URIs below "com.open.".
const disclosing = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  name: realm1
spec:
  clusterRef:
    name: dev
  realm: realm1
  anonymous:
    role: guest
  roles:
    - name: guest
      trustLevel: 3
      permissions:
        - uri: ""
          match: prefix
          allow: [call, register]
        - uri: com.open.
          match: prefix
          allow: [call, register, disclose]
`

// A callee learns the caller's identity if either of them asks for it and has the permission. The callee always gets the caller's
// trust level.
func TestCallerIdentification(t *testing.T) {
	t.Parallel()
	for _, replicas := range []int{1, 3} {
		dev := suite.Start(t, replicas, suite.WithDocument(t, disclosing))
		callee, caller := suite.Join(t, dev, 1), suite.Join(t, dev, 0)
		seen := suite.NewInbox()
		for procedure, options := range map[string]map[string]any{
			"com.open.plain": nil, "com.open.curious": {"disclose_caller": true}, "com.secret.plain": nil,
			"com.open.turns": {"disclose_caller": true, "invoke": "roundrobin"},
		} {
			if _, err := callee.Register(procedure, options, func(m *wamptest.Message) {
				seen.Put(m)
				callee.Yield(m)
			}); err != nil {
				t.Fatalf("registering %s: %v", procedure, err)
			}
		}
		_, err := callee.Register("com.secret.curious", map[string]any{"disclose_caller": true}, nil)
		if wamptest.URI(err) != wamp.ErrOptionDisallowedDiscloseMe {
			t.Errorf("REGISTER with disclose_caller without the permission: got error %v, want %v", err, wamp.ErrOptionDisallowedDiscloseMe)
		}
		for _, call := range []struct {
			procedure string
			options   map[string]any
			named     bool
		}{
			{"com.open.plain", nil, false},
			{"com.open.plain", map[string]any{"disclose_me": false}, false},
			{"com.open.plain", map[string]any{"disclose_me": true}, true},
			{"com.open.curious", nil, true},
			{"com.open.curious", map[string]any{"disclose_me": true}, true},
			{"com.open.turns", nil, true},
			{"com.secret.plain", nil, false},
		} {
			_, answer := caller.StartOptions(call.procedure, call.options, nil)
			if _, err := caller.Await(answer); err != nil {
				t.Errorf("calling %s with %v: %v", call.procedure, call.options, err)
				continue
			}
			details := wamptest.Details(seen.Next(t))
			if call.named && (details["caller"] != int64(caller.ID) || details["caller_authid"] != caller.Welcome["authid"] || details["caller_authrole"] != "guest") ||
				!call.named && (details["caller"] != nil || details["caller_authid"] != nil || details["caller_authrole"] != nil) {
				t.Errorf("call of %s with %v on %d replicas: INVOCATION details = %v, want the caller disclosed: %v", call.procedure, call.options, replicas, details, call.named)
			}
			if details["trustlevel"] != int64(3) {
				t.Errorf("call of %s: trustlevel = %v, want 3", call.procedure, details["trustlevel"])
			}
		}
		_, answer := caller.StartOptions("com.secret.plain", map[string]any{"disclose_me": true}, nil)
		suite.Fails(t, caller, answer, wamp.ErrOptionDisallowedDiscloseMe)
	}
}

func TestErrorNamesADrainedPattern(t *testing.T) {
	const prefix = "com.example"
	withProcedures(t, "match: prefix, invoke: first, traffic: [{instances: a, percent: 0}]", []string{prefix}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.JoinWith(0, map[string]any{"authextra": map[string]any{"instance": "a"}})
		if _, err := callee.Register(prefix, map[string]any{"match": "prefix"}, func(m *wamptest.Message) { callee.Yield(m) }); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		for uri, want := range map[string]string{prefix + ".work": "is drained", "org.other": "no callee has registered"} {
			for replica := range 3 {
				_, err := c.Join(replica).Call(uri)
				if wamptest.URI(err) != wamp.ErrNoSuchProcedure || !strings.Contains(err.Error(), want) {
					t.Errorf("%s at replica %d: %v, want %q", uri, replica, err, want)
				}
			}
		}
	})
}
