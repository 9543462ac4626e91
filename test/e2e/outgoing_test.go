package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

const outgoingManifest = `
apiVersion: v1
kind: Secret
metadata: {name: outgoing}
stringData: {token: Bearer sesame}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: outgoing}
spec:
  clusterRef: {name: %[1]s}
  realm: shop
  http: {}
  anonymous: {role: visitor}
  roles: [{name: visitor, permissions: [{uri: com.example., match: prefix, allow: [call, publish]}]}]
  webhooks:
  - name: orders
    uri: com.example.paid
    url: %[2]s/orders
    headers: [{name: Authorization, secretRef: {name: outgoing, key: token}}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: outgoing}
spec:
  clusterRef: {name: %[1]s}
  realm: shop
  uri: com.example.quote
  invoke: roundrobin
  http:
    url: %[2]s/quote
    headers: [{name: Authorization, secretRef: {name: outgoing, key: token}}]
`

// backend answers authorized requests with their path and argument, and records these answers.
type backend struct {
	mu       sync.Mutex
	answered []string
}

func (b *backend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body struct{ Args [1]string }
	if r.Header.Get("Authorization") != "Bearer sesame" || json.NewDecoder(r.Body).Decode(&body) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	answer := r.URL.Path + " " + body.Args[0]
	b.mu.Lock()
	defer b.mu.Unlock()
	b.answered = append(b.answered, answer)
	_ = json.NewEncoder(w).Encode(answer)
}

func (b *backend) sortedAnswers() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Sorted(slices.Values(b.answered))
}

// outgoingRequests has each router send an event to a webhook and a call to an HTTP service.
func outgoingRequests(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("A webhook and an HTTP service")
	receiver := &backend{}
	server := serverForPods(t, ctx, receiver)
	server.Start()
	defer server.Close()
	before := s.incarnations(t, ctx)
	s.do(t, ctx, "patch", "wampcluster", s.cluster, "--type=merge", "-p", `{"spec":{"egress":{"allow":[{"host":"`+hostAddress+`"}]}}}`)
	must.Succeed(t, s.Cluster.Apply(ctx, s.namespace, fmt.Sprintf(outgoingManifest, s.cluster, server.URL)))
	s.kubectl(t, ctx, "wait", "--for=condition=Ready", "--timeout=60s", "wamprealm/outgoing", "wampprocedure/outgoing")

	var want []string
	for _, p := range s.pods(t, ctx) {
		args := `["` + p.Name + `"]`
		requestPod(t, ctx, http.MethodPost, p.Status.PodIP, "/shop/publish/com.example.paid", args)
		if got := requestPod(t, ctx, http.MethodPost, p.Status.PodIP, "/shop/call/com.example.quote", args); got != `{"args":["/quote `+p.Name+`"]}` {
			t.Errorf("the call at %s returns %s, want the backend's answer for /quote", p.Name, got)
		}
		want = append(want, "/orders "+p.Name, "/quote "+p.Name)
	}
	slices.Sort(want)
	s.eventually(t, ctx, time.Minute, "one request for each event and call", func() (bool, string) {
		got := receiver.sortedAnswers()
		return slices.Equal(got, want), fmt.Sprint(got)
	})
	s.Good("each event and call is one request, with the header from the Secret")

	s.kubectl(t, ctx, "delete", "wampprocedure/outgoing", "wamprealm/outgoing", "secret/outgoing")
	s.kubectl(t, ctx, "patch", "wampcluster", s.cluster, "--type=merge", "-p", `{"spec":{"egress":null}}`)
	s.awaitHealthy(t, ctx, 3, time.Minute)
	if n := countRestarts(before, s.incarnations(t, ctx)); n != 0 {
		t.Errorf("%v routers were restarted, want 0", n)
	}
}
