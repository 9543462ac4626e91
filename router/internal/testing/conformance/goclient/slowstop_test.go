package goclient_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// stopLog is a log destination that forwards, from each line, the description of what a stop is waiting for.
type stopLog chan string

func (l stopLog) Write(line []byte) (int, error) {
	if _, awaited, found := strings.Cut(string(line), "waiting_for="); found {
		l <- strings.Trim(awaited, "\"\n")
	}
	return len(line), nil
}

func TestSlowStopLogsWhatItWaitsFor(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	restoreLog(t)
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		log := make(stopLog, 10)
		slog.SetDefault(slog.New(slog.NewTextHandler(log, nil)))
		begun := make(chan string, 10)
		service := newService(c, "one", 0)
		for uri, takes := range map[string]time.Duration{"com.billing.short": 13 * time.Second, "com.billing.long": 28 * time.Second} {
			service.Procedure(uri, func(context.Context, *client.Invocation) (any, error) {
				begun <- "call"
				time.Sleep(takes)
				return nil, nil
			})
		}
		service.Job(func(ctx context.Context, _ *client.Lease) error {
			begun <- "job"
			<-ctx.Done()
			time.Sleep(7 * time.Second)
			return nil
		})
		stop := startService(t, service)
		expectEvents(t, begun, "job")
		caller := dial(t, virtual(c, 1))
		for _, uri := range []string{"com.billing.short", "com.billing.long", "com.billing.long"} {
			caller.Go(t.Context(), func(*client.Result, error) {}, uri)
			expectEvents(t, begun, "call")
		}

		go stop()
		for i, want := range []string{"the jobs", "the handlers of com.billing.long, com.billing.short", "the handlers of com.billing.long"} {
			time.Sleep(5*time.Second - time.Millisecond)
			if len(log) > 0 {
				t.Fatalf("line %d is early: %s", i+1, <-log)
			}
			time.Sleep(time.Millisecond)
			synctest.Wait()
			if len(log) != 1 {
				t.Fatalf("got %d lines, want %q", len(log), want)
			}
			expectEvents(t, log, want)
		}
		time.Sleep(time.Minute)
		if len(log) > 0 {
			t.Errorf("unexpected further log line: %s", <-log)
		}
	})
}

func TestSlowStopNamesTheProgramsOwnStream(t *testing.T) {
	logged := captureLog(t)
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		register(t, dial(t, virtual(c, 0)), "com.ticks", hang)
		service := newService(c, "one", 0)
		stop := startService(t, service)
		reading, cancel := context.WithCancel(t.Context())
		go func() { _, _ = service.Call(reading, "com.ticks", client.Progress(func(*client.Result) {})) }()
		synctest.Wait()

		time.AfterFunc(time.Minute, cancel)
		stop()
		if log := logged(); strings.Count(log, "the program's own calls and streams") != 1 {
			t.Errorf("want one line about the stream, got\n%s", log)
		}
	})
}

// A Go handler's progressive results are dropped, and cost no memory, if the caller did not ask for them. The packages for
// Python and JavaScript collect the items for such a caller.
func TestPlainCallDropsProgress(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		callee := dial(t, virtual(c, 0))
		item := strings.Repeat("x", 1<<20)
		register(t, callee, "export", func(ctx context.Context, call *client.Invocation) (any, error) {
			for range 400 {
				if err := call.Progress(ctx, item); err != nil {
					return nil, err
				}
			}
			return "done", nil
		})
		result, err := callee.Call(t.Context(), "export")
		if err != nil || len(result.Args()) != 1 || result.Args()[0] != "done" {
			t.Errorf("the call did not return only done; error: %v", err)
		}
	})
}
