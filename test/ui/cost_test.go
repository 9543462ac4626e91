package ui

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/router/client"
)

var cost = flag.Duration("cost", 0, "measure the cost of the page for so long with each view")

// TestCost logs the routers' CPU time per call with and without an open page, and the browser's CPU time. The cluster has
// 15,000 procedures with three callees each, and serves 1000 calls a second.
func TestCost(t *testing.T) {
	if *cost == 0 {
		t.Skip("no duration given: make test-ui RUN=TestCost TESTFLAGS='-v -cost 20s'")
	}
	const port, all = 18480, 15000
	binary := filepath.Join(t.TempDir(), "wamp-router")
	build := exec.Command("go", "build", "-o", binary, "./cmd/wamp-router")
	build.Dir = "../.."
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building wamp-router: %v\n%s", err, output)
	}
	routers := testproc.StartFor(t, exec.Command(binary, "dev", "--listen", fmt.Sprintf("127.0.0.1:%d", port)), testproc.Options{Output: true})
	// wamp-router dev prints its first line when all replicas are ready.
	if _, err := routers.Output.ReadString('\n'); err != nil {
		t.Fatalf("the routers exited before they were ready: %v", err)
	}
	join := func(at int) *client.Client {
		c, err := client.Dial(t.Context(), client.Config{Addresses: []string{fmt.Sprintf("ws://127.0.0.1:%d/ws", port+10*at)}, Realm: "realm1"})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	var calls atomic.Int64
	answer := func(context.Context, *client.Invocation) (any, error) { calls.Add(1); return nil, nil }
	var wg sync.WaitGroup
	for at := range 3 {
		for half := range 2 {
			c := join(at)
			for part := range 16 {
				wg.Go(func() {
					for i := 2*part + half; i < all; i += 32 {
						if _, err := c.Register(t.Context(), fmt.Sprintf("com.shop.article-%05d", i), answer, client.Options{"invoke": "roundrobin"}); err != nil {
							t.Error(err)
							return
						}
					}
				})
			}
		}
	}
	wg.Wait()
	s := &testCluster{T: t}
	// Call the procedures in the first rows of the list, which are visible in the window.
	for i := range 10 {
		t.Cleanup(s.load(join(i%3), fmt.Sprintf("com.shop.article-%05d", i), 100))
	}

	measure := func(what string, browser int) {
		time.Sleep(3 * time.Second)
		began, calls0, router0, browser0 := time.Now(), calls.Load(), processorTime(t, routers.Pid), processorTime(t, browser)
		time.Sleep(*cost)
		passed, made := time.Since(began), calls.Load()-calls0
		used := processorTime(t, routers.Pid) - router0
		t.Logf("%-22s %5.0f calls/s, routers %4d µs a call, browser %4.1f %% of a processor", what,
			float64(made)/passed.Seconds(), used.Microseconds()/max(made, 1), 100*(processorTime(t, browser)-browser0).Seconds()/passed.Seconds())
	}
	measure("no page", 0)
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(fmt.Sprintf("http://127.0.0.1:%d/#/procedures", port+1)))
	b.await(time.Now(), "the list", text(".tools", "15,000 procedures"))
	process := chromedp.FromContext(b.ctx).Browser.Process().Pid
	measure("procedures", process)
	b.do(chromedp.Evaluate[chromedp.Void](`location.hash = "#/procedure/realm1/exact/com.shop.article-00001"`))
	measure("one procedure", process)
	b.do(chromedp.Evaluate[chromedp.Void](`location.hash = "#/"`))
	measure("services", process)
	b.do(chromedp.Navigate("about:blank"))
	measure("no page", process)
}

// processorTime returns the processor time of a process and its descendants.
func processorTime(t *testing.T, root int) time.Duration {
	t.Helper()
	if root == 0 {
		return 0
	}
	parents, ticks := map[int]int{}, map[int]int64{}
	stats, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, path := range stats {
		content, err := os.ReadFile(path)
		if err != nil {
			// The process has exited since /proc was listed.
			continue
		}
		fields := strings.Fields(string(content[strings.LastIndexByte(string(content), ')')+1:]))
		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
		parents[pid], _ = strconv.Atoi(fields[1])
		// These fields of /proc/PID/stat are utime and stime.
		for _, at := range []int{11, 12} {
			n, _ := strconv.ParseInt(fields[at], 10, 64)
			ticks[pid] += n
		}
	}
	var sum int64
	for pid := range parents {
		for up := pid; up > 1; up = parents[up] {
			if up == root {
				sum += ticks[pid]
				break
			}
		}
	}
	return time.Duration(sum) * 10 * time.Millisecond // the kernel counts in hundredths of a second
}
