package limits_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	archiveTopic   = "com.example.archive"
	historyReaders = 30
	scrapers       = 16
)

// readerDocuments returns a realm with a history, and a service with as many procedures and entries of traffic as
// the API allows.
func readerDocuments() string {
	var procedures, traffic []string
	for i := range 2000 {
		procedures = append(procedures, fmt.Sprintf("{uri: com.example.api.p%d}", i))
	}
	for i := range 64 {
		traffic = append(traffic, fmt.Sprintf("{instances: api-%d, percent: 1}", i))
	}
	realm := strings.Replace(suite.RealmYAML("archive", suite.Everything), "  roles:", "  eventHistory: [{uri: "+archiveTopic+"}]\n  roles:", 1)
	return realm + fmt.Sprintf(`apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: api}
spec: {clusterRef: {name: dev}, realm: archive, invoke: roundrobin, procedures: [%s], traffic: [%s]}
---
`, strings.Join(procedures, ", "), strings.Join(traffic, ", "))
}

// floodByReaders sends short requests with large answers, all at once: for a history of 4 MB that is three times as
// large in JSON, and for the metrics.
func floodByReaders(t *testing.T, r *suite.Process) {
	publisher := wamptest.Join(t, r.Address, "archive", wamp.MessagePack)
	defer publisher.Kill()
	numbers := make([]any, 200_000)
	for i := range numbers {
		numbers[i] = i % 100
	}
	for range 20 {
		_, err := publisher.Publish(archiveTopic, nil, numbers)
		if err != nil {
			t.Fatal(err)
		}
	}
	subscription, err := publisher.Subscribe(archiveTopic, func(*wamptest.Message) {})
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	var histories atomic.Int32
	start := make(chan struct{})
	for range historyReaders {
		conn := wamptest.Dial(t, r.Address, wamp.JSON)
		suite.Request(t, conn, wamptest.Hello("archive", wamp.JSON))
		all.Go(func() {
			defer conn.Abort()
			<-start
			err := conn.Send(&wamp.Message{Type: wamp.Call, Request: 1, URI: "wamp.subscription.get_events",
				Payload: wamp.MustPayload(wamp.JSON, []any{uint64(subscription)}, nil)})
			if err != nil {
				t.Error(err)
				return
			}
			answer, err := conn.ReadMessage() // The answer is not decoded, because that would take CPU time from the router.
			switch {
			case err != nil:
				t.Errorf("a reader of the history was disconnected: %v", err)
			case len(answer) > 10<<20:
				histories.Add(1)
			case !strings.Contains(string(answer), wamp.ErrUnavailable): // the request may be refused on a slow machine
				t.Errorf("a reader of the history got %.200s, want the history or unavailable", answer)
			}
		})
	}
	for range scrapers {
		all.Go(func() {
			<-start
			scrape(t, r)
		})
	}
	close(start)
	all.Wait()
	t.Logf("by readers: %d of %d got the history; %d MiB at most", histories.Load(), historyReaders, peak(t, r)>>20)
	if histories.Load() == 0 {
		t.Error("no reader got the history")
	}
	if peak := peak(t, r); peak > floodMemory {
		t.Fatalf("the router used %d MiB, want at most %d", peak>>20, floodMemory>>20)
	}
}

func scrape(t *testing.T, r *suite.Process) {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get(r.Metrics)
	if err != nil {
		t.Errorf("scraping the metrics: %v", err)
		return
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Errorf("scraping the metrics returned %s, %v, want 200", response.Status, err)
	}
}
