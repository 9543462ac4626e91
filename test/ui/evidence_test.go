package ui

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/internal/view/ui"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const plainProcedure = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: greet}
spec: {clusterRef: {name: demo}, realm: shop, uri: com.greet, invoke: first}
`

// One of three routers is left, with the instances and the page. A page that is open, and one that is opened later, both say so.
func TestLostMajority(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("billing", "")+plainProcedure)
	for _, name := range []string{"billing-1", "billing-2"} {
		s.register(s.instance(2, name, 1, nil), "com.greet", "first")
	}
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.page()))
	b.await(time.Now(), "a healthy cluster", text(".verdict.fine", "Both services are served"))
	t.Cleanup(s.load(s.joinAs(2, "front"), "com.billing.p0", 5))
	s.dev.Routers[0].Close()
	s.dev.Routers[1].Close()

	outage := inFirstScreen(".verdict.error", "Nothing is served: 1 of 3 routers is no majority.") + " && " + text(".verdict", "Missing: dev-0, dev-1.")
	b.await(time.Now(), "the outage", outage+" && "+text(".verdict", "standalone.md#recover-a-lost-majority"))
	b.await(time.Now(), "rows that are not served", hasExactTexts(".services .badge.error", "✕ not served", "✕ not served")+` && !!document.querySelector(".unsure")`)
	b.expect("what a minority refuses", text(".problem", "the calls of every policy but random"))
	b.saveScreenshots("minority-overview")
	b.show("#/calls")
	b.await(time.Now(), "the cause of the failed calls", text(".groups .badge", "no majority")+" && "+outage)
	b.saveScreenshots("minority-calls")

	later := open(t, 390, 844)
	later.do(chromedp.Navigate(s.pageOf(s.replicas())))
	later.await(time.Now(), "the declared service", outage+" && "+text(".services tr", "billing")+" && "+text(".services .badge", "not served")+" && "+fitsWidth)
	later.saveScreenshots("minority-phone")
	later.show("#/service/billing")
	later.await(time.Now(), "the view of the service", text(".title .badge", "not served")+" && "+text(".facts", "first"))
	later.saveScreenshots("minority-service")
	later.show("#/realm")
	later.await(time.Now(), "the sessions", text("h2", "Sessions")+` && !document.querySelector(".realm > div[hidden]")`)
}

// faultySource is a cluster whose routers' problems are first withheld, and then refused.
type faultySource struct {
	replicas
	refuse   chan struct{}
	repaired *atomic.Bool
}

// Look implements ui.Source.
func (s faultySource) Look(ctx context.Context) (*ui.Cluster, error) {
	cluster, err := s.replicas.Look(ctx)
	for i := range cluster.Routers {
		get := cluster.Routers[i].Get
		cluster.Routers[i].Get = func(ctx context.Context, path string) (*http.Response, error) {
			if path != "/v1/problems" || s.repaired.Load() {
				return get(ctx, path)
			}
			select {
			case <-s.refuse:
			case <-ctx.Done():
			}
			return &http.Response{StatusCode: http.StatusServiceUnavailable, Body: http.NoBody}, nil
		}
	}
	return cluster, err
}

// recordHeadlines is a script that collects every headline that the page shows from now on in the variable headlines.
const recordHeadlines = `window.headlines = ""; new MutationObserver(() => { headlines += document.querySelector(".verdict")?.textContent }).
	observe(document.body, { subtree: true, childList: true, characterData: true })`

func TestNoVerdictWithoutTheProblems(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("billing", "standbys: 0"))
	s.instance(0, "billing-1", 1, raises)
	t.Cleanup(s.load(s.joinAs(2, "front"), "com.billing.p0", 10))
	source := faultySource{replicas: s.replicas(), refuse: make(chan struct{}), repaired: &atomic.Bool{}}
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.pageOf(source)))
	b.run(recordHeadlines)
	b.await(time.Now(), "a service of unknown state", text(".services .badge.idle", "not known"))
	close(source.refuse)
	b.await(time.Now(), "the warning", text(".verdict.warning", "Whether calls are served is not known.")+" && "+
		text(".problem", "The problems at dev-2 cannot be read")+" && "+text(".problem", "503"))
	b.saveScreenshots("unknown")
	source.repaired.Store(true)
	b.await(time.Now(), "the failing service", text(".verdict.error", "billing is failing."))
	b.expect("no headline that called it served", `headlines.includes("not known") && !/Nothing needs|billing is served/.test(headlines)`)
}

// The only instance freezes, while a caller retries its refused calls.
func TestSilentInstanceIsNamed(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("billing", "hold: 0s, failover: {unresponsiveAfter: 2s}"))
	s.awaitRecording()
	proxy := testproxy.Start(t, s.dev.Routers[0].Address())
	instance, err := client.Dial(t.Context(), client.Config{Addresses: []string{proxy.URL()}, Realm: "shop", Instance: "billing-1"})
	must.Succeed(t, err)
	t.Cleanup(instance.Close)
	s.register(instance, "com.billing.p0", "first")
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.page()))
	b.await(time.Now(), "the instance", text(".services td.active", "billing-1")+" && "+text(".incident", "billing-1"))
	proxy.Cut()
	const silent = `The last instance, "billing-1", went silent`
	b.await(time.Now(), "the cause in the problem", text(".problem.error", silent)+" && !"+text(".problem", "Start one"))
	b.await(time.Now(), "the cause in the incident", text(".incident.failure", "billing lost all instances (billing-1 went silent)"))

	_, err = s.joinAs(2, "front").Call(t.Context(), "com.billing.p0", client.CallOptions{Retry: true, Timeout: 2 * time.Second})
	if err == nil {
		t.Fatal("the call succeeded without an instance")
	}
	b.await(time.Now(), "attempts, not calls", `/\d+ attempts failed/.test(document.querySelector(".incident.failure .what").textContent)`)
	b.saveScreenshots("silent-overview")
	b.show("#/calls")
	b.await(time.Now(), "the cause of the failed call", text(".hint", silent)+" && "+text(".hint", "the count is of attempts"))
	b.saveScreenshots("silent-calls")
}

// One procedure has failed, and only another one is called since, so nothing shows whether the first has recovered.
func TestFailuresThatHaveStoppedAreInThePastTense(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("billing", "standbys: 0"))
	s.register(s.instance(0, "billing-1", 1, raises), "com.billing.p1", "first")
	front := s.joinAs(2, "front")
	stop := s.load(front, "com.billing.p0", 10)
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.page()))
	b.await(time.Now(), "the present tense", text(".verdict.error", "billing is failing."))
	stop()
	t.Cleanup(s.load(front, "com.billing.p1", 10))
	b.await(time.Now(), "the past tense, with the time", `/^Calls of billing failed, last at .*\d\d:\d\d:\d\d\.$/.test(document.querySelector(".verdict.warning strong")?.textContent)`+
		" && "+text(".services .badge.warning", "calls failed")+" && "+text(".problem.warning h2", "calls failed"))
	b.saveScreenshots("past")
}
