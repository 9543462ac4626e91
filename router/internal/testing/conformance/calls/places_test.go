package calls_test

import (
	"cmp"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func TestPlaceOfACallThatWasNotInterrupted(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	const (
		pool     = "invoke: random, concurrency: 1"
		observed = 65 * time.Second
	)
	for name, test := range map[string]struct {
		fields string
		// skips makes the caller cancel the call with the mode skip. If it is false, the call times out at a callee without call_canceling.
		skips bool
		// streams makes the callee send a progressive result after the call has ended.
		streams bool
		// freed is when the ended call stops counting against the concurrency limit, or 0 if it counts until the callee answers.
		freed time.Duration
	}{
		"slot stays taken without a timeout":      {fields: pool + ", queue: {}"},
		"slot stays taken without a queue":        {fields: pool + ", timeout: 2s"},
		"slot is freed after a timeout":           {fields: pool + ", queue: {}, timeout: 2s", freed: 30 * time.Second},
		"slot is freed after CANCEL with skip":    {fields: pool + ", queue: {}, timeout: 2s", skips: true, freed: 30 * time.Second},
		"slot of an instance is freed":            {fields: "invoke: random, instanceConcurrency: 1, queue: {}, timeout: 2s", freed: 30 * time.Second},
		"slot is freed with outlier detection":    {fields: pool + ", queue: {}, timeout: 4s, outlierDetection: {}", freed: 30 * time.Second},
		"slot is kept longer with a long timeout": {fields: pool + ", queue: {}, timeout: 40s", freed: 40 * time.Second},
		"slot is kept while results stream":       {fields: pool + ", queue: {}, timeout: 2s", streams: true, freed: time.Minute},
		"slot is kept for finishWithin": {
			fields: "invoke: first, concurrency: 1, queue: {}, timeout: 2s, failover: {finishWithin: 45s}", freed: 45 * time.Second,
		},
	} {
		t.Run(name, func(t *testing.T) {
			withJobs(t, "", test.fields, func(t *testing.T, c *routertest.Cluster) {
				roles := wamptest.Roles("callee.call_canceling")
				if test.skips {
					roles = wamptest.Roles()
				}
				worker := c.JoinWith(0, map[string]any{"roles": roles})
				invocations := suite.NewInbox()
				mustRegister(t, worker, queuedURI, nil, invocations.Put)
				time.Sleep(2 * time.Second)
				caller := c.Join(1)
				request, answer := caller.StartOptions(queuedURI, map[string]any{"timeout": 1000, "receive_progress": test.streams}, nil)
				first := invocations.Next(t)
				if test.skips {
					caller.Cancel(request, map[string]any{"mode": "skip"})
				}
				wamptest.Receive(t, answer)
				if test.streams {
					time.AfterFunc(time.Second, func() { worker.YieldOptions(first, map[string]any{"progress": true}) })
				}

				time.Sleep(cmp.Or(test.freed, observed) - 300*time.Millisecond)
				caller.StartCall(queuedURI)
				wantPending(t, invocations, 0, "invocations while the place is kept")
				if test.freed == 0 {
					worker.Yield(first)
				}
				time.Sleep(400 * time.Millisecond)
				wantPending(t, invocations, 1, "invocations after the place was freed")
				worker.Yield(first)
				caller.StartCall(queuedURI)
				wantPending(t, invocations, 1, "invocations after a late answer")
			})
		})
	}
}

// A callee can never answer an upload that has ended before its last piece, unless it is interrupted. It can answer a complete one.
func TestPlaceOfAnUploadThatWasNotInterrupted(t *testing.T) {
	for name, test := range map[string]struct {
		roles    map[string]any
		mode     string
		complete bool
		want     int
	}{
		"freed after CANCEL with skip":   {roles: wamptest.Roles(), mode: "skip", want: 1},
		"freed without call_canceling":   {roles: wamptest.Roles("callee.call_canceling"), mode: "killnowait", want: 1},
		"kept after the last piece":      {roles: wamptest.Roles(), mode: "skip", complete: true},
		"kept for an interrupted callee": {roles: wamptest.Roles(), mode: "killnowait"},
	} {
		t.Run(name, func(t *testing.T) {
			withJobs(t, "", "invoke: random, concurrency: 1, queue: {}", func(t *testing.T, c *routertest.Cluster) {
				invocations := suite.NewInbox()
				mustRegister(t, c.JoinWith(0, map[string]any{"roles": test.roles}), queuedURI, nil, invocations.Put)
				caller := c.Join(1)
				request, answer := caller.StartOptions(queuedURI, map[string]any{"progress": true}, nil, "first piece")
				invocations.Next(t)
				caller.More(request, queuedURI, test.complete, "second piece")
				invocations.Next(t)
				caller.Cancel(request, map[string]any{"mode": test.mode})
				wamptest.Receive(t, answer)

				caller.StartCall(queuedURI)
				time.Sleep(time.Second)
				wantPending(t, invocations, test.want, "invocations of the next call")
			})
		})
	}
}
