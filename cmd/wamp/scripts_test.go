package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

func TestInvalidFlagValueIsAUsageError(t *testing.T) {
	code, _, stderr := execute(t, "", "call", "com.work", "--address", start(t), "--timeout", "soon")
	if code != 2 || !strings.Contains(stderr, "--timeout") {
		t.Errorf("got exit code %d and %q, want 2 and the flag's name", code, stderr)
	}
}

const httpProcedure = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: dev}
spec: {egress: {allow: [{host: 127.0.0.1}]}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: desk}
spec: {clusterRef: {name: dev}, realm: realm1, uri: com.desk.work, invoke: roundrobin, idempotent: true, reroute: true, http: {url: %q, retries: 1}}
`

// A transaction hash alone does not make the command retry through an outage. A script may pass an order number as the hash, and have
// its own fallback for a backend that stays down.
func TestCallWithATransactionHashIsNotRetriedThroughAnOutage(t *testing.T) {
	var requests atomic.Int32
	backend := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 {
			out.WriteHeader(http.StatusBadGateway)
			return
		}
		out.Header().Set("Retry-After", "0")
		out.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer backend.Close()
	documents := filepath.Join(t.TempDir(), "desk.yaml")
	must.Succeed(t, os.WriteFile(documents, fmt.Appendf(nil, httpProcedure, backend.URL), 0o600))
	t.Setenv("WAMP_ADDRESS", start(t, documents))
	awaitOutput(t, "procedures", "com.desk.work exact roundrobin 1")
	exits(t, 1, "call com.desk.work --option transaction_hash=order-7")
	// The router delivers an idempotent call twice, and each delivery is a request and its retry.
	if got := requests.Load(); got != 4 {
		t.Errorf("the backend got %d requests, want 4", got)
	}
}
