package goclient_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// separateReset is a WampProcedure that makes com.admin.reset fail over separately from the WampService billing.
const separateReset = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: reset}
spec: {clusterRef: {name: test}, realm: realm1, uri: com.admin.reset, invoke: first, failover: {}}
`

const pooledReset = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: admin}
spec: {clusterRef: {name: test}, realm: realm1, invoke: roundrobin, procedures: [{uri: com.admin.reset}]}
`

const separateAdvice = "declare them in one WampService"

func answerZero(context.Context, *client.Invocation) (any, error) { return 0, nil }

func (s *counters) serviceWithReset(name string) *client.Service {
	service := s.service(name, 0)
	service.Procedure("com.admin.reset", answerZero)
	return service
}

func expectStateRefusals(t *testing.T, caller *client.Client, advice string) {
	t.Helper()
	for _, uri := range []string{"com.billing.add", "com.admin.reset"} {
		_, err := caller.Call(within(t), uri)
		if !strings.Contains(fmt.Sprint(err), advice) {
			t.Errorf("%s: got error %v, want one with %q", uri, err, advice)
		}
	}
}

func TestStateNeedsOneElectionForAllProcedures(t *testing.T) {
	for name, mended := range map[string]string{
		"merged":     strings.Replace(billingService, "procedures: [", "procedures: [{uri: com.admin.reset}, ", 1),
		"undeclared": billingService,
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 1, Documents: billingService + separateReset}, func(t *testing.T, c *routertest.Cluster) {
				s := newCounters(t, c)
				startService(t, s.serviceWithReset("one"))
				caller := dial(t, virtual(c, 0))
				s.expect()
				expectStateRefusals(t, caller, separateAdvice)

				c.Declare(mended)
				s.expect("one loads")
				expectCount(t, caller, 1)

				c.Declare(billingService + separateReset)
				s.expect("one saves")
				expectStateRefusals(t, caller, separateAdvice)

				c.Declare(mended)
				s.expect("one loads")
				expectCount(t, caller, 2)
			})
		})
	}
}

func TestStateIsRefusedIfALaterProcedureBelongsToAPool(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 1, Documents: billingService + pooledReset}, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		startService(t, s.serviceWithReset("one"))
		s.expect()
		expectStateRefusals(t, dial(t, virtual(c, 0)), "is a pool")
	})
}

func TestInstanceWhoseStateIsRefusedRunsNoJob(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 1, Documents: billingService}, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		s.stepTime = 10 * time.Millisecond // the job's next request for the lease outlasts the save
		service := s.serviceWithReset("one")
		service.Job(func(ctx context.Context, _ *client.Lease) error {
			s.steps <- "job begins"
			<-ctx.Done()
			s.steps <- "job ends"
			return nil
		})
		startService(t, service)
		s.expect("one loads", "job begins")
		c.Declare(billingService + separateReset)
		s.expect("job ends", "one saves")
	})
}

func TestInstanceWhoseStateIsRefusedComesAfterAHealthyOne(t *testing.T) {
	config := routertest.Config{Replicas: 1, Documents: billingService + separateReset}
	startRefused := func(s *counters) {
		service := s.serviceWithReset("refused")
		service.Procedure("com.billing.added", answerZero)
		startService(s.t, service)
		s.expect()
	}
	t.Run("as a standby", func(t *testing.T) {
		routertest.Run(t, config, func(t *testing.T, c *routertest.Cluster) {
			s := newCounters(t, c)
			s.start("healthy", 0)
			s.expect("healthy loads")
			startRefused(s)
			expectCount(t, dial(t, virtual(c, 0)), 1)
		})
	})
	t.Run("as the active instance", func(t *testing.T) {
		routertest.Run(t, config, func(t *testing.T, c *routertest.Cluster) {
			s := newCounters(t, c)
			startRefused(s)
			s.start("healthy", 0)
			s.expect("healthy loads")
			expectCount(t, dial(t, virtual(c, 0)), 1)
		})
	})
}
