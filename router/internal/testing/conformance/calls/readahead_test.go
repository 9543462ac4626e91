package calls_test

import (
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// A callee that stops loses what it has not sent. So a router buffers a slow download, unless that endangers its caller.
func TestCalleeOfASlowDownloadIsHeldOnlyIfBufferingIsUnsafe(t *testing.T) {
	for name, test := range map[string]struct {
		results int
		memory  string
		held    bool
	}{
		"fits outboundHard":    {results: 300, memory: "1Gi"},
		"exceeds outboundHard": {results: 500, memory: "1Gi", held: true},
		"memory is short":      {results: 300, memory: "12Mi", held: true},
	} {
		for callerAt := range 2 {
			t.Run(fmt.Sprintf("%s, caller at router %d", name, callerAt), func(t *testing.T) {
				t.Parallel()
				configure := func(_ int, c *v1alpha1.RouterConfiguration) {
					c.Limits.OutboundHard = new(resource.MustParse("20Mi"))
					c.Limits.MessageSize = new(resource.MustParse("1Mi"))
					c.Limits.Memory = new(resource.MustParse(test.memory))
				}
				routertest.Run(t, routertest.Config{Replicas: 2, Configure: configure}, func(t *testing.T, c *routertest.Cluster) {
					took := downloadSlowly(t, c, callerAt, test.results)
					if held := took > 4*time.Second; held != test.held {
						t.Errorf("the callee could leave after %v", took)
					}
				})
			})
		}
	}
}

func TestSlowDownloadOverHTTPIsBuffered(t *testing.T) {
	t.Parallel()
	documents := strings.Replace(routertest.OpenRealm, "  roles:", "  http: {}\n  roles:", 1)
	// The download exceeds an eighth of this memory, from which HTTP responses count as a burden.
	configure := func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.Memory = new(resource.MustParse("80Mi")) }
	routertest.Run(t, routertest.Config{Documents: documents, Configure: configure}, func(t *testing.T, c *routertest.Cluster) {
		callee := joinPinging(t, c, nil)
		invocations := suite.NewInbox()
		mustRegister(t, callee, suite.URI, nil, invocations.Put)
		conn := must.Value(c.NetDial(t.Context(), "tcp", c.Address(0)))
		defer conn.Close()
		must.Value(fmt.Fprintf(conn, "POST /realm1/call/%s?stream=true HTTP/1.0\r\nHost: router\r\n\r\n", suite.URI))

		const results = 300
		if took := (stalledStream{callee, invocations.Next(t)}).finishAndExit(results); took > 4*time.Second {
			t.Errorf("the callee could leave after %v, want at most 4 s", took)
		}
		if got := strings.Count(string(must.Value(io.ReadAll(conn))), "event: progress"); got != results {
			t.Errorf("%d of %d results arrived", got, results)
		}
	})
}

// Each stream from another router has results of its own in flight when the caller's buffer fills up.
func TestSlowDownloadsOnOneConnectionDoNotOverflowIt(t *testing.T) {
	t.Parallel()
	const streams = 8
	const results = 80
	configure := func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.OutboundHard = new(resource.MustParse("20Mi"))
		c.Limits.MessageSize = new(resource.MustParse("1Mi"))
	}
	routertest.Run(t, routertest.Config{Replicas: 2, Configure: configure}, func(t *testing.T, c *routertest.Cluster) {
		caller := c.Join(1)
		var downloads []stalledStream
		var answers []<-chan *wamptest.Message
		readsFrom := time.Now().Add(15 * time.Second)
		for i := range streams {
			uri := fmt.Sprint("files.download", i)
			callee := joinPinging(t, c, nil)
			invocations := suite.NewInbox()
			mustRegister(t, callee, uri, nil, invocations.Put)
			_, answer := caller.StartOptions(uri, receiveProgress, func(*wamptest.Message) { time.Sleep(time.Until(readsFrom)) })
			answers = append(answers, answer)
			downloads = append(downloads, stalledStream{callee, invocations.Next(t)})
		}
		for _, download := range downloads {
			download.send(results)
			download.callee.Yield(download.invocation)
		}
		time.Sleep(time.Until(readsFrom))
		for _, answer := range answers {
			if _, err := caller.Await(answer); err != nil {
				t.Fatalf("a download ended in %v", err)
			}
		}
	})
}

// finishAndExit sends results and the final answer, and kills the callee as soon as its router has read them. It returns how
// long that took.
func (s stalledStream) finishAndExit(results int) time.Duration {
	began := time.Now()
	s.send(results)
	s.callee.Yield(s.invocation)
	<-s.callee.StartCall("wamp.session.count")
	s.callee.Kill()
	return time.Since(began)
}

// downloadSlowly streams results from router 0 to a caller that reads 100 kB/s, and fails unless all arrive. It returns the
// time until the callee could exit.
func downloadSlowly(t *testing.T, c *routertest.Cluster, callerAt, results int) time.Duration {
	t.Helper()
	callee := joinPinging(t, c, nil)
	invocations := suite.NewInbox()
	mustRegister(t, callee, suite.URI, nil, invocations.Put)
	caller := c.Join(callerAt)
	var read atomic.Int64
	var calleeHasLeft atomic.Bool
	_, answer := caller.StartOptions(suite.URI, receiveProgress, func(*wamptest.Message) {
		// A real socket shows the reader's progress in steps of about 1 MB.
		if read.Add(1)%20 == 0 && !calleeHasLeft.Load() {
			time.Sleep(10 * time.Second)
		}
	})
	stream := stalledStream{callee, invocations.Next(t)}

	took := stream.finishAndExit(results)
	calleeHasLeft.Store(true)

	if _, err := caller.Await(answer); err != nil || read.Load() != int64(results) {
		t.Errorf("%d of %d results arrived, and the error is %v", read.Load(), results, err)
	}
	return took
}
