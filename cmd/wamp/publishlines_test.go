package main

import (
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// numberedEvents counts the events of the topic t, which must carry the numbers from 1 on.
type numberedEvents struct{ count atomic.Int64 }

func subscribeToNumbers(t *testing.T, address string) *numberedEvents {
	events := &numberedEvents{}
	must.Value(connect(t, "ws://"+address+"/ws").Subscribe(t.Context(), "t", func(e *client.Event) {
		if want := events.count.Load() + 1; e.Args()[0] != want {
			t.Errorf("got line %v, want line %d", e.Args()[0], want)
		}
		events.count.Store(e.Args()[0].(int64))
	}))
	return events
}

func (e *numberedEvents) await(t *testing.T, n int) {
	t.Helper()
	testwait.UntilNoError(t, patience, func() error {
		if got := e.count.Load(); got < int64(n) {
			return fmt.Errorf("%d of %d lines have arrived", got, n)
		}
		return nil
	})
}

func numberedLines(first, last int) string {
	var lines strings.Builder
	for n := first; n <= last; n++ {
		fmt.Fprintln(&lines, n)
	}
	return lines.String()
}

// startPublishing runs publish --lines, and returns its standard input and a function that waits for its end.
func startPublishing(t *testing.T, flags ...string) (feed io.WriteCloser, wait func() (code int, stderr string)) {
	in, feed := io.Pipe()
	t.Cleanup(func() { _ = feed.Close() })
	var stderr output
	ended := make(chan int, 1)
	go func() {
		ended <- run(append([]string{"pub", "t", "--lines"}, flags...), in, io.Discard, &stderr)
		_ = in.Close()
	}()
	return feed, func() (int, string) {
		code := <-ended
		return code, stderr.String()
	}
}

func TestLinesKeepTheirOrderWhenTheirRouterStops(t *testing.T) {
	c := startAdminCluster(t)
	events := subscribeToNumbers(t, c.Routers[2].Address())
	t.Setenv("WAMP_ADDRESS", c.Routers[0].Address()+","+c.Routers[1].Address())
	feed, wait := startPublishing(t)
	sent := 0
	feedMore := func() {
		_, _ = io.WriteString(feed, numberedLines(sent+1, sent+500))
		sent += 500
		events.await(t, sent-400) // the other lines may still be open
	}
	feedMore()
	stopped := make(chan struct{}, 1)
	go func() {
		c.Routers[0].Drain(t.Context())
		stopped <- struct{}{}
	}()
	for len(stopped) == 0 {
		feedMore()
	}
	feedMore()
	_ = feed.Close()
	if code, stderr := wait(); code != 0 {
		t.Fatalf("exit code = %d, want 0: %s", code, stderr)
	}
	events.await(t, sent)
}

func TestLostConnectionNamesTheLinesInDoubt(t *testing.T) {
	address := startRouter(t).Address()
	events := subscribeToNumbers(t, address)
	proxy := testproxy.Start(t, address)
	feed, wait := startPublishing(t, "--address", proxy.Address)
	_, _ = io.WriteString(feed, numberedLines(1, 2))
	events.await(t, 2) // line 2 follows the answer to line 1
	proxy.Mute(testproxy.Targets)
	_, _ = io.WriteString(feed, numberedLines(3, 1000))
	events.await(t, 257)
	proxy.Close()
	code, stderr := wait()
	// The answer to line 2 may have passed the proxy.
	want := regexp.MustCompile(`connection was lost.*\(accepted lines: (1; .*: 2-257|1-2; .*: 3-25[78])\)`)
	if code != 3 || !want.MatchString(stderr) || events.count.Load() > 258 {
		t.Errorf("exit code = %d after %d lines, stderr = %q; want 3 and %q", code, events.count.Load(), stderr, want)
	}
}

func TestRefusedLineStopsThePublication(t *testing.T) {
	subscriber := connect(t, start(t))
	address := subscriber.Session().Address
	var arrived atomic.Int64
	must.Value(subscriber.Subscribe(t.Context(), "t", func(*client.Event) { arrived.Add(1) }))
	const valid, refused = "[]\n", "7\n" // each line is the option exclude, which must be a list

	feed, wait := startPublishing(t, "--address", address, "--option", "exclude=-")
	_, _ = io.WriteString(feed, valid+"\n"+valid+refused+strings.Repeat(valid, 1000))
	code, stderr := wait() // the input is still open
	match := regexp.MustCompile(`line 4: wamp.error.*\(accepted lines: 1-3(?:, (?:5-)?(\d+))?\)`).FindStringSubmatch(stderr)
	if code != 1 || match == nil {
		t.Fatalf("exit code = %d, stderr = %q; want 1, the refusal of line 4 and the accepted lines", code, stderr)
	}
	last, _ := strconv.Atoi(match[1])
	accepted := 2 + max(last-4, 0)
	must.Succeed(t, subscriber.Shutdown(t.Context())) // it handles the events that the router has accepted
	if arrived.Load() != int64(accepted) || last > 4+255 {
		t.Errorf("%d events arrived, and stderr = %q; want those lines, and at most 255 after the refused one", arrived.Load(), stderr)
	}

	for in, want := range map[string]string{
		refused + valid:         "(accepted lines: none)",
		valid + valid + "[1,\n": "(accepted lines: 1-2)",
	} {
		if code, _, stderr := execute(t, in, "pub", "t", "--lines", "--address", address, "--option", "exclude=-"); code == 0 || !strings.Contains(stderr, want) {
			t.Errorf("%q: exit code = %d, stderr = %q; want a failure and %q", in, code, stderr, want)
		}
	}
}
