package main

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/config"
)

func TestOnlyAnIdleProcessWithoutStepsIsBlocked(t *testing.T) {
	const never = time.Hour
	always := func(time.Duration) bool { return true }
	oneStep := func(age time.Duration) time.Duration { return age }
	for name, c := range map[string]struct {
		// The argument of sinceLastStep and idle is the time since the process started.
		sinceLastStep func(time.Duration) time.Duration
		idle          func(time.Duration) bool
		blockedAt     time.Duration
	}{
		"blocked in an idle process":                   {oneStep, always, 30 * time.Second},
		"blocked while other goroutines sometimes run": {oneStep, func(age time.Duration) bool { return age/watchdogInterval%2 == 0 }, time.Minute},
		"a long or starved step":                       {oneStep, func(time.Duration) bool { return false }, never},
		"steps finish regularly":                       {func(age time.Duration) time.Duration { return age % (20 * time.Millisecond) }, always, never},
		"stalls that end":                              {func(age time.Duration) time.Duration { return age % (29 * time.Second) }, always, never},
		"the process is paused repeatedly":             {func(age time.Duration) time.Duration { return age / watchdogInterval % 2 * time.Hour }, always, never},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), never)
			defer cancel()
			began := time.Now()
			sinceLastStep := func() time.Duration { return c.sinceLastStep(time.Since(began)) }
			blocked := awaitDeadlock(ctx, sinceLastStep, func() bool { return c.idle(time.Since(began)) })
			took := time.Since(began).Truncate(time.Second)
			if blocked != (c.blockedAt != never) || took != c.blockedAt {
				t.Errorf("%s: blocked is %t after %v, want the end after %v", name, blocked, took, c.blockedAt)
			}
		})
	}
}

// othersAreIdle distinguishes an idle process from a busy one. The test also fails if a Go release drops one of the two runtime metrics.
func TestRuntimeShowsWhetherOthersAreIdle(t *testing.T) {
	testwait.Until(t, time.Minute, "an idle process", othersAreIdle)
	var stop atomic.Bool
	defer stop.Store(true)
	go func() {
		for !stop.Load() {
			_ = time.Now()
		}
	}()
	const checks = 20
	idle := 0
	for range checks {
		if othersAreIdle() {
			idle++
		}
	}
	if idle > checks/2 { // tolerate some wrong results, because the runtime's counts are approximate
		t.Errorf("%d of %d checks missed a busy goroutine, want at most half", idle, checks)
	}
}

func TestWatchdogChecksRarelyUntilTheProtocolStalls(t *testing.T) {
	for stallsAt := time.Minute; stallsAt < time.Minute+relaxedInterval; stallsAt += 50 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			healthyChecks := 0
			awaitDeadlock(t.Context(), func() time.Duration {
				stalled := max(0, time.Since(began)-stallsAt)
				if stalled == 0 {
					healthyChecks++
				}
				return stalled
			}, func() bool { return true })
			late := time.Since(began) - stallsAt - deadlockTimeout
			if healthyChecks > 60 || late < 0 || late > 2*watchdogInterval {
				t.Errorf("%d checks in a healthy minute, and the deadlock is found %v late, want at most 60 and %v", healthyChecks, late, 2*watchdogInterval)
			}
		})
	}
}

func TestWaitingOrClosedRouterLooksNotBlocked(t *testing.T) {
	cfg, err := config.LoadRouter(file(t, "router.yaml", `apiVersion: wamp-operator.io/v1alpha1
kind: RouterConfiguration
listen: 127.0.0.1:0
admin: {listen: "127.0.0.1:0"}
documents: [missing.yaml]
cluster: {name: test, replica: r0, gossip: "127.0.0.1:0", links: "127.0.0.1:0", advertise: 127.0.0.1, join: ["127.0.0.1:`+freePort(t)+`"]}
`))
	if err != nil {
		t.Fatal(err)
	}
	r, err := router.Start(router.Config{Configuration: cfg, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	keepsStepping := func(state string) {
		for range 3 {
			began := time.Now()
			testwait.Until(t, time.Minute, "a step "+state, func() bool { return time.Since(began) > r.SinceLastStep() })
		}
	}
	keepsStepping("without documents and peers")
	drain, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	r.Drain(drain)
	keepsStepping("after a drain")
	r.Close()
	if stalled := r.SinceLastStep(); stalled != 0 {
		t.Errorf("SinceLastStep of a closed router = %v, want 0", stalled)
	}
}
