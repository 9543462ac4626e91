package failover_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// payService is an idempotent service whose exact, prefix and wildcard entries override its settings.
const payService = `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: pay}
spec:
  clusterRef: {name: test}
  realm: realm1
  idempotent: true
  procedures:
  - {uri: com.pay., match: prefix}
  - {uri: com.pay.charge, idempotent: false}
  - {uri: com.pay.cards., match: prefix, idempotent: false}
  - {uri: com.pay..refund, match: wildcard, idempotent: false}
  - {uri: com.pay.quick, timeout: 500ms}
`

// The entries of a service, and the WampProcedures inside it, apply to the called URI, whichever way the instances have
// registered it.
func TestPerProcedureSettingsApplyToExactAndPrefixRegistrations(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + payService +
		routertest.Procedure("com.pay.transfer", "idempotent: false") + routertest.Procedure("com.pay.statement", "hold: 5s")
	type outcome struct {
		err  string
		runs int32
	}
	for uri, want := range map[string]outcome{
		"com.pay.balance":      {"", 2},
		"com.pay.charge":       {wamp.ErrCanceled, 1},
		"com.pay.cards.add":    {wamp.ErrCanceled, 1},
		"com.pay.bills.refund": {wamp.ErrCanceled, 1},
		"com.pay.transfer":     {wamp.ErrCanceled, 1},
		"com.pay.statement":    {"", 2},
		"com.pay.quick":        {wamp.ErrTimeout, 1},
	} {
		for match, registered := range map[string]string{"exact": uri, "prefix": "com.pay."} {
			t.Run(uri+" at "+match, func(t *testing.T) {
				t.Parallel()
				routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
					var runs atomic.Int32
					for i := range 2 {
						callee := c.Join(i)
						_, err := callee.Register(registered, map[string]any{"match": match}, func(m *wamptest.Message) {
							if runs.Add(1) > 1 {
								callee.Yield(m)
								return
							}
							time.AfterFunc(1200*time.Millisecond, callee.Kill)
						})
						if err != nil {
							t.Fatal(err)
						}
						time.Sleep(time.Second)
					}
					_, err := c.Join(2).Call(uri)
					time.Sleep(3 * time.Second)
					got := outcome{wamptest.URI(err), runs.Load()}
					if got != want {
						t.Errorf("the call's error and number of runs = %+v, want %+v", got, want)
					}
				})
			})
		}
	}
}

func TestWampProcedureCanTurnOffTheRerouteOfItsService(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("svc", "invoke: roundrobin, reroute: true") +
		routertest.Procedure("svc.charge", "invoke: roundrobin, reroute: false") + routertest.Procedure("svc.balance", "invoke: roundrobin")
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		for uri, want := range map[string]int32{"svc.charge": 1, "svc.balance": 2} {
			var runs atomic.Int32
			for i := range 2 {
				callee := c.JoinWith(i, map[string]any{"roles": wamptest.Roles("callee.call_reroute")})
				_, err := callee.Register(uri, nil, func(m *wamptest.Message) {
					runs.Add(1)
					callee.Fail(m, wamp.ErrUnavailable)
				})
				if err != nil {
					t.Fatal(err)
				}
			}
			_, err := c.Join(2).Call(uri)
			if runs.Load() != want {
				t.Errorf("%s ended with %v after %d runs, want %d", uri, err, runs.Load(), want)
			}
		}
	})
}

func TestProcedureServedByAPrefixRegistrationIsNotReportedMissing(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: routertest.OpenRealm + payService}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.Join(0)
		for _, step := range []struct {
			prefix  string
			missing bool
		}{{"com.pay.cards.", true}, {"com.pay.", false}} {
			_, err := callee.Register(step.prefix, map[string]any{"match": "prefix"}, func(*wamptest.Message) {})
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(3 * time.Second)
			problems := c.Admin(0, "/v1/problems")
			if strings.Contains(problems, "ProceduresMissing") != step.missing {
				t.Errorf("with %s registered, /v1/problems = %s, want ProceduresMissing: %v", step.prefix, problems, step.missing)
			}
		}
	})
}

func TestCallThatCrashesItsCalleesIsDeliveredAsOftenAsMaxAttemptsAllows(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Procedure(countURI, "invoke: roundrobin, idempotent: true, failover: {maxAttempts: 6}")
	routertest.Everywhere(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		var deliveries atomic.Int32
		for i := range 8 {
			callee := c.Join(i)
			startCounter(t, callee, func(*wamptest.Message) {
				deliveries.Add(1)
				go callee.Kill()
			})
		}
		_, err := c.Join(0).Call(countURI, strings.Repeat("x", 40_000))
		if wamptest.URI(err) != wamp.ErrCanceled || deliveries.Load() != 6 {
			t.Errorf("the call ended with %v after %d deliveries, want 6", err, deliveries.Load())
		}
	})
}

// A call whose answer exceeds limits.messageSize fails and is not sent again. Another open call of the same callee is sent again.
func TestOversizedAnswerFailsItsCallWithoutARetry(t *testing.T) {
	t.Parallel()
	for _, format := range []wamp.Format{wamp.JSON, wamp.MessagePack, wamp.CBOR} {
		for _, answer := range []string{"YIELD", "ERROR"} {
			t.Run(format.String()+" "+answer, func(t *testing.T) {
				t.Parallel()
				cfg := routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + routertest.Procedure(countURI, "invoke: first, idempotent: true")}
				cfg.Configure = func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.MessageSize = new(resource.MustParse("64Ki")) }
				routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
					var largeAnswers atomic.Int32
					for i := range 3 {
						conn := c.DialFrom(c.ClientHost(fmt.Sprint("10.1.0.", i+1)), "ws://"+c.Address(i)+"/ws", format)
						callee, err := wamptest.Enter(t, conn, wamptest.Hello(routertest.Realm, format), nil)
						if err != nil {
							t.Fatal(err)
						}
						_, err = callee.Register(countURI, map[string]any{"invoke": "first"}, func(m *wamptest.Message) {
							if m.Args[0] == "small" {
								time.AfterFunc(5*time.Second, func() { callee.Yield(m) })
								return
							}
							largeAnswers.Add(1)
							large := strings.Repeat("x", 100_000)
							if answer == "YIELD" {
								go callee.Yield(m, large)
							} else {
								go callee.Fail(m, "com.example.error", large)
							}
						})
						if err != nil {
							t.Fatal(err)
						}
					}
					caller := c.Join(2)
					small := caller.StartCall(countURI, "small")
					_, err := caller.Call(countURI, "large")
					if wamptest.URI(err) != wamp.ErrPayloadSizeExceeded || !strings.Contains(err.Error(), "limits.messageSize") || largeAnswers.Load() != 1 {
						t.Errorf("the call ended with %v after %d deliveries, want payload_size_exceeded that names limits.messageSize after 1", err, largeAnswers.Load())
					}
					_, err = caller.Await(small)
					if err != nil {
						t.Errorf("the other call: unexpected error: %v", err)
					}
				})
			})
		}
	}
}

func TestIdempotentCallWithoutACalleeGetsNoSuchProcedureWhileARouterIsLost(t *testing.T) {
	t.Parallel()
	for kind, declaration := range map[string]string{
		"declared as a WampService":                 routertest.Service("pay", "idempotent: true, hold: 0s"),
		"declared as a WampProcedure with a prefix": routertest.Procedure("pay", "match: prefix, idempotent: true"),
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + declaration}, func(t *testing.T, c *routertest.Cluster) {
				caller := c.Join(2)
				c.PowerOff(0)
				var answers []<-chan *wamptest.Message
				for i := range 30 {
					answers = append(answers, caller.StartCall(fmt.Sprint("pay.p", i)))
				}
				for _, answer := range answers {
					_, err := caller.Await(answer)
					if wamptest.URI(err) != wamp.ErrNoSuchProcedure {
						t.Errorf("a call ended with %v, want %v", err, wamp.ErrNoSuchProcedure)
					}
				}
			})
		})
	}
}
