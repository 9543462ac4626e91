package ui

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// allowRestarts makes the cluster carry out the requests of restart.
func (s *testCluster) allowRestarts() {
	var running sync.WaitGroup
	running.Go(func() {
		if err := s.dev.Run(s.Context()); err != nil {
			s.Error(err)
		}
	})
	s.Cleanup(running.Wait)
}

// restart kills or drains a router, and waits until its successor is ready and has met the other routers.
func (s *testCluster) restart(at int, drain bool) {
	s.Helper()
	admin := view.NewAdminClient(http.DefaultClient, s.admins[at], "")
	var before view.State
	must.Succeed(s, admin.Read(s.Context(), "/v1/state", &before))
	response, err := http.Post(fmt.Sprintf("%s/restart/dev-%d?down=1s&drain=%t", s.admins[at], at, drain), "", nil)
	must.Succeed(s, err)
	must.Succeed(s, response.Body.Close())
	testwait.Poll(s, patience, 50*time.Millisecond, "the router to be ready again", func() bool {
		var now view.State
		err := admin.Read(s.Context(), "/v1/state", &now)
		return err == nil && now.Router.Member != before.Router.Member && now.Router.Ready && len(now.Router.Members) == len(s.admins)
	})
}

// neverAnswers returns a handler that reports each call on started, and then waits until the call is canceled.
func neverAnswers(started chan<- struct{}) client.Handler {
	return func(ctx context.Context, _ *client.Invocation) (any, error) {
		started <- struct{}{}
		<-ctx.Done()
		return nil, ctx.Err()
	}
}

// loseCalls starts n calls, runs fault once all have started, and checks that they fail.
func (s *testCluster) loseCalls(caller *client.Client, uri string, n int, started <-chan struct{}, fault func()) {
	s.Helper()
	ended := make(chan error, n)
	for range n {
		caller.Go(s.Context(), func(_ *client.Result, err error) { ended <- err }, uri)
		select {
		case <-started:
		case err := <-ended:
			s.Fatalf("a call of %s ended before the fault: %v", uri, err)
		}
	}
	fault()
	for range n {
		if <-ended == nil {
			s.Fatalf("a call of %s succeeded, want an error", uri)
		}
	}
}

// callRow returns a JavaScript expression for the cells Calls, Instance, Waited and Ran in the row of failed calls of uri.
func callRow(uri string) string {
	return fmt.Sprintf(`(row => row ? [2, 5, 6, 7].map(i => row.cells[i].textContent).join("|") : "")(
		[...document.querySelectorAll(".groups tbody tr")].find(row => row.querySelector(".uri").textContent === %q))`, uri)
}

// After a router is killed, the lost calls are an incident and no lasting problem, and the page does not guess how long they ran.
func TestKilledRouterLeavesAnIncident(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("orders", ""))
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.page()))
	s.allowRestarts()
	started := make(chan struct{}, 6)
	for i, name := range []string{"orders-1", "orders-2"} {
		_, err := s.instance(i, name, 1, nil).Register(t.Context(), "com.orders.export", neverAnswers(started))
		must.Succeed(t, err)
		b.await(time.Now(), name, hasExactTexts(".services [data-label=connected]", fmt.Sprint(i+1))+" && "+text(".services td.active", "orders-1"))
	}
	front := s.joinAs(2, "front")
	s.loseCalls(front, "com.orders.export", 6, started, func() { s.restart(0, false) })
	t.Cleanup(s.load(front, "com.orders.p0", 10))
	b.await(time.Now(), "the incident", text(".incident.failure .what", "6 calls failed")+" && "+
		text(".incident li", "orders-2 took over orders from orders-1 (its router was lost)"))
	b.await(time.Now(), "no problem", text(".verdict.fine", "orders is served")+` && !document.querySelector(".attention .problem")`)
	b.saveScreenshots("killed-recovered")

	b.show("#/calls")
	b.await(time.Now(), "a duration that is not shown as waiting", `/^6\|[^|]*\|\?\|\?/.test(`+callRow("com.orders.export")+") && "+text(".hint", "The latest call took"))
	b.saveScreenshots("killed-calls")
}

// A rolling restart changes no row of the failed calls, and its take-over names the stopping router.
func TestFailedCallsOutlastARollingRestart(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("orders", "failover: {returnWithin: 0s}"))
	page := s.pageOf(s.replicas())
	s.allowRestarts()
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(page))
	for i, name := range []string{"orders-1", "orders-2"} {
		s.instance(i, name, 1, nil)
		b.await(time.Now(), name, hasExactTexts(".services [data-label=connected]", fmt.Sprint(i+1))+" && "+text(".services td.active", "orders-1"))
	}
	b.show("#/calls")
	b.await(time.Now(), "how far back the empty list goes", text(".coverage", "No call has failed since"))

	connections := make(chan net.Conn, 1)
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		select {
		case connections <- conn:
		default:
		}
		return conn, err
	}
	reports, err := client.Dial(t.Context(), client.Config{Addresses: s.clients[:1], Realm: "shop", Instance: "reports-1", NetDial: dial})
	must.Succeed(t, err)
	t.Cleanup(reports.Close)
	started := make(chan struct{}, 2)
	_, err = reports.Register(t.Context(), "com.reports.build", neverAnswers(started))
	must.Succeed(t, err)
	front := s.joinAs(2, "front")
	s.loseCalls(front, "com.reports.build", 2, started, func() { must.Succeed(t, (<-connections).Close()) })
	row := callRow("com.reports.build")
	b.await(time.Now(), "the lost calls with their instance", `/^2\|reports-1\|.+s\|.+s$/.test(`+row+")")
	before := value[string](b, row)
	reports.Close()
	front.Close()

	b.show("#/events")
	s.restart(0, true)
	b.click(".incident summary", "dev-0")
	b.await(time.Now(), "the cause of the take-over", text(".incident li", "orders-2 took over orders from orders-1 (its router was stopping)"))
	s.restart(1, true)
	s.restart(2, true)
	b.show("#/calls")
	b.await(time.Now(), "the same row", fmt.Sprintf("%s === %q", row, before)+" && "+text(".coverage", "Calls before"))
	b.saveScreenshots("rolled-calls")
}
