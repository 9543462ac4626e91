package calls_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const whoURI = "svc.who"

var asDeclared = map[string]any{wampext.InvokeAsDeclaredKey: true}

// whoCluster has three routers, whose callees answer whoURI with their names.
type whoCluster struct {
	*routertest.Cluster
	t *testing.T
}

func withWhoCluster(t *testing.T, documents string, test func(c whoCluster)) {
	t.Helper()
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + documents}, func(t *testing.T, c *routertest.Cluster) {
		test(whoCluster{c, t})
	})
}

func (c whoCluster) declare(documents string) {
	c.Declare(routertest.OpenRealm + documents)
	time.Sleep(3 * time.Second)
}

func registerAs(callee *wamptest.Client, name, uri string, options map[string]any) error {
	_, err := callee.Register(uri, options, func(m *wamptest.Message) { callee.Yield(m, name) })
	return err
}

func (c whoCluster) add(replica int, name string, options map[string]any) *wamptest.Client {
	c.t.Helper()
	callee := c.Join(replica)
	must.Succeed(c.t, registerAs(callee, name, whoURI, options))
	return callee
}

func (c whoCluster) expectRefusal(options map[string]any, want string) {
	c.t.Helper()
	if err := registerAs(c.Join(2), "refused", whoURI, options); wamptest.URI(err) != want {
		c.t.Errorf("REGISTER with %v: got error %v, want %s", options, err, want)
	}
}

// expectAnswers checks which callees answer the calls of each router. want has their names in alphabetical order.
func (c whoCluster) expectAnswers(want string) {
	c.t.Helper()
	time.Sleep(3 * time.Second)
	for replica := range c.Size() {
		caller := c.Join(replica)
		var names []string
		for range 40 {
			result, err := caller.Call(whoURI)
			must.Succeed(c.t, err)
			names = append(names, result.Args[0].(string))
		}
		slices.Sort(names)
		if got := strings.Join(slices.Compact(names), " "); got != want {
			c.t.Errorf("the calls at router %d were answered by %q, want %q", replica, got, want)
		}
	}
}

func TestCalleeWithoutAPolicyTakesTheDeclaredOne(t *testing.T) {
	t.Parallel()
	declarations := map[string]func(fields string) string{
		"WampProcedure": func(fields string) string { return routertest.Procedure(whoURI, fields) },
		"WampService":   func(fields string) string { return routertest.Service("svc", fields) },
	}
	for kind, declaration := range declarations {
		for _, enforcement := range []string{"Require", "Override"} {
			for invoke, want := range map[string]string{"first": "a", "last": "b", "roundrobin": "a b", "random": "a b", "single": "a"} {
				t.Run(kind+"/"+enforcement+"/"+invoke, func(t *testing.T) {
					withWhoCluster(t, declaration("invoke: "+invoke+", enforcement: "+enforcement), func(c whoCluster) {
						c.add(0, "a", asDeclared)
						if invoke == "single" {
							c.expectRefusal(asDeclared, wamp.ErrProcedureAlreadyExists)
						} else {
							c.add(1, "b", asDeclared)
						}
						c.expectAnswers(want)
					})
				})
			}
		}
	}
}

// A WampProcedure with a pattern declares the registration of that pattern, and not those of the URIs that match it.
func TestPatternWithoutAPolicyTakesTheDeclaredOne(t *testing.T) {
	t.Parallel()
	for match, pattern := range map[string]string{"prefix": "svc.", "wildcard": ".who"} {
		t.Run(match, func(t *testing.T) {
			document := routertest.Procedure(pattern, "invoke: roundrobin, match: "+match)
			withWhoCluster(t, strings.Replace(document, "{name: "+pattern, "{name: pattern", 1), func(c whoCluster) {
				options := map[string]any{"match": match, wampext.InvokeAsDeclaredKey: true}
				must.Succeed(c.t, registerAs(c.Join(0), "a", pattern, options))
				must.Succeed(c.t, registerAs(c.Join(1), "b", pattern, options))
				c.expectAnswers("a b")
				c.add(0, "c", asDeclared)
				c.expectRefusal(asDeclared, wamp.ErrProcedureAlreadyExists)
			})
		})
	}
}

func TestOtherRegistrationsAskForTheirOwnPolicy(t *testing.T) {
	withWhoCluster(t, routertest.Procedure(whoURI, "invoke: first"), func(c whoCluster) {
		c.expectRefusal(nil, wamp.ErrInvocationPolicyMismatch)
		c.expectRefusal(map[string]any{wampext.InvokeAsDeclaredKey: false}, wamp.ErrInvocationPolicyMismatch)
		c.expectRefusal(map[string]any{wampext.InvokeAsDeclaredKey: true, "invoke": "single"}, wamp.ErrInvocationPolicyMismatch)
		c.expectRefusal(map[string]any{wampext.InvokeAsDeclaredKey: "yes"}, wamp.ErrInvalidArgument)
	})
}

func TestCalleeWithoutAPolicyFollowsLaterDeclarations(t *testing.T) {
	withWhoCluster(t, "", func(c whoCluster) {
		a := c.add(0, "a", asDeclared)
		c.expectRefusal(asDeclared, wamp.ErrProcedureAlreadyExists)

		c.declare(routertest.Procedure(whoURI, "invoke: first, failover: {}"))
		c.add(1, "b", asDeclared)
		must.Succeed(c.t, registerAs(a, "a", whoURI, asDeclared)) // a session may repeat a shared registration
		c.expectAnswers("a")

		for _, edit := range [][2]string{{"roundrobin", "a b"}, {"last", "b"}, {"single", "a"}, {"roundrobin", "a b"}} {
			c.declare(routertest.Procedure(whoURI, "invoke: "+edit[0]))
			c.expectAnswers(edit[1])
		}
		c.add(2, "c", map[string]any{"invoke": "roundrobin"})
		c.expectAnswers("a b c")
	})
}

// Under enforcement: Require, an edit sends no call to a callee that has registered as a standby.
func TestCalleeWithAPolicyDelaysAnEditUntilItLeaves(t *testing.T) {
	withWhoCluster(t, routertest.Procedure(whoURI, "invoke: first"), func(c whoCluster) {
		c.add(0, "a", asDeclared)
		standby := c.add(1, "b", map[string]any{"invoke": "first"})
		c.add(2, "c", asDeclared)

		c.declare(routertest.Procedure(whoURI, "invoke: roundrobin"))
		c.expectAnswers("a")
		c.expectRefusal(asDeclared, wamp.ErrInvocationPolicyMismatch)

		standby.Kill()
		c.expectAnswers("a c")
	})
}

// The oldest callee has registered before the declaration, and so as single.
func TestPoolOutlivesItsDeclaration(t *testing.T) {
	t.Parallel()
	roundRobin := map[string]any{"invoke": "roundrobin"}
	for name, options := range map[string]map[string]any{"named": roundRobin, "as declared": asDeclared} {
		t.Run(name, func(t *testing.T) {
			withWhoCluster(t, "", func(c whoCluster) {
				c.add(0, "a", asDeclared)
				c.declare(routertest.Procedure(whoURI, "invoke: roundrobin"))
				c.add(1, "b", options)
				c.declare("")
				c.expectAnswers("a b")
				c.add(2, "c", roundRobin)
				c.expectAnswers("a b c")
				c.Kill(2)
				c.Start(2)
				c.expectAnswers("a b")
			})
		})
	}
}
