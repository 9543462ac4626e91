package operations_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
)

// pageMessage holds the fields of a message to the development page that the tests read.
type pageMessage struct {
	Page    string
	Cluster struct {
		Routers []struct{ Name, State string }
	}
	All bool

	Procedures []struct {
		URI          string
		Registration uint64
		Callees      []struct{ Replica string }
	}
	Activity struct {
		Rotations map[uint64]struct {
			Count uint64
			Owner string
		}
	}
	Events []struct {
		Kind, Replica string
		Milliseconds  float64
	}
}

// watchPage reads the events of the page at a replica until the context of the test ends.
func watchPage(t *testing.T, r *router.Router) (address string, next func() pageMessage) {
	t.Helper()
	address = "http://" + r.AdminAddress()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	t.Cleanup(cancel)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address+"/events", nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = response.Body.Close() })
	lines := bufio.NewScanner(response.Body)
	return address, func() (m pageMessage) {
		t.Helper()
		for lines.Scan() {
			if line, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
				if err := json.Unmarshal([]byte(line), &m); err != nil {
					t.Fatal(err)
				}
				return m
			}
		}
		t.Fatalf("the stream ended: %v", lines.Err())
		return m
	}
}

// The development page receives callees, round-robin turns and takeovers as they happen.
func TestPageOfDevelopmentCluster(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 3)
	address, next := watchPage(t, dev.Routers[2])
	id := ""
	for {
		m := next()
		if m.Page != "" {
			id = m.Page
		}
		if m.All {
			break
		}
	}
	// The page receives an undeclared procedure only after it asks to watch it.
	watch := func(fields string) {
		t.Helper()
		response, err := http.Post(address+"/watch", "application/json", strings.NewReader(fmt.Sprintf(`{"page":%q,%s}`, id, fields)))
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		if response.StatusCode != http.StatusNoContent {
			t.Fatalf("POST /watch returned %s, want 204", response.Status)
		}
	}
	watch(`"window":{"limit":100}`)
	rotating := serving(t, dev, 0, "com.example.rotate", "roundrobin")
	registration := uint64(0)
	for registration == 0 {
		for _, p := range next().Procedures {
			if p.URI == "com.example.rotate" && len(p.Callees) == 1 {
				registration = p.Registration
			}
		}
	}
	watch(fmt.Sprintf(`"window":{"limit":100},"registrations":[%d]`, registration))
	for turns := uint64(0); turns == 0; {
		rotating()
		turns = next().Activity.Rotations[registration].Count
	}

	watch(`"window":{"uri":"com.example.first"}`)
	serving(t, dev, 0, "com.example.first", "first")
	serving(t, dev, 1, "com.example.first", "first")
	for known := false; !known; {
		for _, p := range next().Procedures {
			known = known || p.URI == "com.example.first" && len(p.Callees) == 2
		}
	}
	dev.Routers[0].Close()
	for {
		for _, e := range next().Events {
			if e.Kind == "takeover" {
				// Routers cannot tell how long the procedure was without service, so the event has no duration.
				if e.Replica != "dev-1" || e.Milliseconds != 0 {
					t.Errorf("event = %+v, want replica dev-1 and no duration", e)
				}
				return
			}
		}
	}
}

// serving registers a procedure at a replica, and returns a function that calls it from there.
func serving(t *testing.T, dev *router.Dev, at int, uri, invoke string) (callIt func()) {
	t.Helper()
	_, register, _ := suite.Answering(t, dev, at)
	if err := register(uri, map[string]any{"invoke": invoke}); err != nil {
		t.Fatal(err)
	}
	caller := suite.Join(t, dev, 2)
	return func() { suite.Call(t, caller, uri, nil, nil) }
}
