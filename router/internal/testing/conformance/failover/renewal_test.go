package failover_test

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// slowAuthorizerDelay is how long the authorizer of withSlowAuthorizer takes. It is longer than the lease.
const slowAuthorizerDelay = 3 * time.Second

// withSlowAuthorizer runs a test with an active instance whose requests for the URI slow wait for an authorizer.
func withSlowAuthorizer(t *testing.T, test func(*testing.T, *fenced, *instance)) {
	t.Helper()
	withFenced(t, "first", "", func(t *testing.T, f *fenced) {
		realm := strings.Replace(rolesRealm(""), "{name: owner, ", "{name: owner, authorizer: {procedure: auth.decide}, ", 1)
		f.c.Declare(realm + routertest.Service("svc", "failover: {leaseDuration: 2s}"))
		authorizer := f.c.Join(2)
		_, err := authorizer.Register("auth.decide", nil, func(m *wamptest.Message) {
			var takes time.Duration
			if m.Args[1] == "slow" {
				takes = slowAuthorizerDelay
			}
			time.AfterFunc(takes, func() { authorizer.Yield(m, true) })
		})
		must.Succeed(f.t, err)
		active := f.logIn(0, "owner", "a")
		active.register("svc.a")
		time.Sleep(2 * time.Second)
		test(t, f, active)
	})
}

func TestLeaseRenewalOvertakesRequestsThatWaitForTheAuthorizer(t *testing.T) {
	t.Parallel()
	for _, request := range []wamp.MessageType{wamp.Call, wamp.Publish, wamp.Register, wamp.Subscribe} {
		t.Run(request.String(), func(t *testing.T) {
			withSlowAuthorizer(t, func(_ *testing.T, f *fenced, active *instance) {
				job := active.runJob("svc.a", 0)
				time.Sleep(time.Second)
				active.Start(&wamp.Message{Type: request, URI: "slow"})
				time.Sleep(slowAuthorizerDelay + time.Second)
				job.expectTerm(f.expectServedBy("a", "svc.a"))
				job.expectLeaseNeverLost()
			})
		})
	}
}

func TestLeaseRenewalByURIOrRegistrationIDDoesNotWaitBehindOtherRequests(t *testing.T) {
	withSlowAuthorizer(t, func(t *testing.T, f *fenced, active *instance) {
		for _, procedure := range []any{"svc.a", uint64(f.registrationID(f.caller))} {
			_, err := active.Call("wamp.service.lease", procedure)
			must.Succeed(f.t, err)
			slow := active.StartCall("slow")
			began := time.Now()
			_, err = active.CallWith("wamp.service.lease", nil, map[string]any{"registration": procedure})
			if took := time.Since(began); err != nil || took > time.Second {
				t.Errorf("the renewal for %v took %v with error %v, want success within 1 s", procedure, took, err)
			}
			<-slow
		}
	})
}

func TestRequestForANewLeaseWaitsBehindEarlierRequestsOfItsSession(t *testing.T) {
	t.Parallel()
	for _, behind := range []string{"the first request for the lease", "a request after a release", "a request after UNREGISTER"} {
		t.Run(behind, func(t *testing.T) {
			withSlowAuthorizer(t, func(t *testing.T, f *fenced, active *instance) {
				if behind != "the first request for the lease" && f.callMeta(active.Client, "wamp.service.lease", nil)["held"] != true {
					t.Fatal("the active instance did not get the lease")
				}
				registration := f.registrationID(f.caller)
				began := time.Now()
				active.StartCall("slow")
				switch behind {
				case "a request after a release":
					active.StartCall("wamp.service.release", "svc.a")
				case "a request after UNREGISTER":
					active.Start(&wamp.Message{Type: wamp.Unregister, ID: registration})
				}
				<-active.StartCall("wamp.service.lease", "svc.a")
				if took := time.Since(began); took < slowAuthorizerDelay {
					t.Errorf("the request for the lease was answered after %v, ahead of the earlier requests", took)
				}
			})
		})
	}
}
