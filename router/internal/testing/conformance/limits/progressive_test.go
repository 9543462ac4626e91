package limits_test

import (
	"maps"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The calls beyond the limit are refused, and the callee completes no call that lacks a piece. The larger number of uploads
// also exceeds the number of calls that a session tracks.
func TestProgressiveCallsBeyondTheLimitCutNoOtherCall(t *testing.T) {
	t.Parallel()
	const limit = 1024
	for _, uploads := range []int{limit + 1, 3 * limit} {
		routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
			completed := storeUploads(t, c.Join(0))
			caller := c.Join(0)
			ids := make([]wamp.ID, uploads)
			answers := make([]<-chan *wamptest.Message, uploads)
			for i := range uploads {
				ids[i], answers[i] = caller.StartOptions("upload", map[string]any{"progress": true}, nil, "a")
			}
			for _, piece := range []string{"b", "c"} {
				for _, id := range ids {
					caller.More(id, "upload", piece == "c", piece)
				}
			}
			for i, answer := range answers {
				_, err := caller.Await(answer)
				refused := wamptest.URI(err) == wamp.ErrUnavailable && strings.Contains(err.Error(), "1024 progressive calls")
				if i < limit && err != nil || i >= limit && !refused {
					t.Fatalf("upload %d of %d ended with %v, want the first %d to succeed and the limit named to the others", i, uploads, err, limit)
				}
			}
			synctest.Wait()
			if got := completed(); len(got) != 1 || got["abc"] != limit {
				t.Errorf("of %d uploads the callee completed %v, want only %d times abc", uploads, got, limit)
			}
		})
	}
}

func TestRefusedProgressiveCallsDoNotCutALongOne(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		completed := storeUploads(t, c.Join(0))
		caller := c.Join(0)
		progress := map[string]any{"progress": true}
		long, answer := caller.StartOptions("upload", progress, nil, "a")
		for range 2500 {
			_, refusal := caller.StartOptions("absent", progress, nil, "a")
			if _, err := caller.Await(refusal); wamptest.URI(err) != wamp.ErrNoSuchProcedure {
				t.Fatalf("a call without a callee ended with %v, want no_such_procedure", err)
			}
		}
		caller.More(long, "upload", false, "b")
		caller.More(long, "upload", true, "c")
		if _, err := caller.Await(answer); err != nil || completed()["abc"] != 1 {
			t.Errorf("the upload ended with %v, and the callee completed %v, want abc", err, completed())
		}
	})
}

// storeUploads registers the procedure "upload". The returned function counts the completed uploads by their content.
func storeUploads(t *testing.T, callee *wamptest.Client) (completed func() map[string]int) {
	t.Helper()
	var mu sync.Mutex
	pieces := map[wamp.ID]string{}
	counts := map[string]int{}
	_, err := callee.Register("upload", nil, func(m *wamptest.Message) {
		mu.Lock()
		defer mu.Unlock()
		pieces[m.Request] += m.Args[0].(string)
		if more, _ := m.Dict.Bool("progress"); !more {
			counts[pieces[m.Request]]++
			callee.Yield(m)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return func() map[string]int {
		mu.Lock()
		defer mu.Unlock()
		return maps.Clone(counts)
	}
}
