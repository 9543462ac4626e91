package suite

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/router"
)

func Get(t *testing.T, r *router.Router, path string) (int, string) {
	t.Helper()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get("http://" + r.AdminAddress() + path)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(body)
}

// ReadyWith reports whether the metrics at the given URL show a ready replica whose cluster has n members.
func ReadyWith(metrics string, n int) bool {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get(metrics)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return err == nil && strings.Contains(string(body), "wamp_router_ready 1\n") &&
		strings.Contains(string(body), fmt.Sprintf("wamp_router_cluster_members %d\n", n))
}

// Logbook collects log output. It is safe to read while other goroutines write to it.
type Logbook struct {
	logbuffer.Buffer
}

// Has reports whether one line of the log contains all the words.
func (l *Logbook) Has(words ...string) bool {
	for line := range strings.Lines(l.String()) {
		all := true
		for _, word := range words {
			all = all && strings.Contains(line, word)
		}
		if all {
			return true
		}
	}
	return false
}

func Inspect[T any](t *testing.T, r *router.Router, path string) (out T) {
	t.Helper()
	code, body := Get(t, r, path)
	if code != http.StatusOK {
		t.Fatalf("GET %s returned %d %s, want status 200", path, code, body)
	}
	if err := json.Unmarshal([]byte(body), &out); err != nil {
		t.Fatalf("decoding the response of GET %s: %v", path, err)
	}
	return out
}

// Metric waits until the metrics of a replica contain the given line.
func Metric(t *testing.T, r *router.Router, line string) {
	t.Helper()
	Eventually(t, line, func() bool {
		_, body := Get(t, r, "/metrics")
		return strings.Contains(body, line+"\n")
	})
}

// LoadOf returns the load of the declared procedure, summed over the replicas.
func LoadOf(t *testing.T, dev *router.Dev) (sum v1alpha1.RouterProcedureLoad) {
	t.Helper()
	for _, r := range dev.Routers {
		load := Inspect[v1alpha1.RouterLoad](t, r, "/v1/load")
		if !load.Complete || load.Replica != r.State().Replica || len(load.Procedures) != 1 {
			t.Fatalf("/v1/load = %+v, want a complete report of this replica with one procedure", load)
		}
		p := load.Procedures[0]
		sum.Realm, sum.URI, sum.Match = p.Realm, p.URI, p.Match
		sum.Callees += p.Callees
		sum.Running += p.Running
		sum.Waiting += p.Waiting
	}
	return sum
}

// ClientMemory returns the bytes that a replica holds for its clients, which count against limits.memory.
func ClientMemory(t *testing.T, r *router.Router) (n float64) {
	t.Helper()
	_, body := Get(t, r, "/metrics")
	for line := range strings.Lines(body) {
		if text, ok := strings.CutPrefix(line, "wamp_router_client_memory_bytes "); ok {
			if _, err := fmt.Sscan(text, &n); err != nil {
				t.Fatal(err)
			}
			return n
		}
	}
	t.Fatal("the metric of client memory is missing")
	return 0
}
