package programs

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// A cache relies on one worker for each key, whichever release the routers of caller and worker have.
func TestKeysBesideAnOlderRouter(t *testing.T) {
	play := func(w *world) string {
		serve := func(worker *client.Client, answer string) *client.Client {
			handler := answers(func(*client.Invocation) (any, error) { return answer, nil })
			_, err := worker.Register(w.ctx, "com.cache.get", handler, client.Options{"invoke": "roundrobin"})
			must(w.t, err)
			return worker
		}
		ownersAt := func(caller *client.Client) []string {
			owners := make([]string, 200)
			for key := range owners {
				result, err := caller.Call(w.ctx, "com.cache.get", key, client.CallOptions{Timeout: 10 * time.Second, Idempotent: true})
				must(w.t, err)
				must(w.t, result.Decode(&owners[key]))
			}
			return owners
		}
		named := serve(w.joinSecond("named"), "named")
		for i, instance := range []string{"", "twin", "twin"} {
			serve(w.join(instance), fmt.Sprint("first-", i))
			serve(w.joinSecond(instance), fmt.Sprint("second-", i))
		}
		caller := w.join("caller")
		owners := ownersAt(caller)
		agree := slices.Equal(owners, ownersAt(w.joinSecond("caller")))

		must(w.t, named.Close())
		serve(w.join("named"), "named")
		kept := w.await(func() bool { return slices.Equal(owners, ownersAt(caller)) })
		slices.Sort(owners)
		return fmt.Sprintf("%d workers have keys; routers agree: %t; a name keeps its keys: %t", len(slices.Compact(owners)), agree, kept)
	}
	compare(t, scenario{
		release: "0.7.0", mixed: true, documents: service("cache", "roundrobin, selection: {by: Key, key: {argument: 0}}"),
		outcome: "7 workers have keys; routers agree: true; a name keeps its keys: true", play: play,
	})
}
