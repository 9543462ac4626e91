package calls_test

import (
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// joinWorker opens a session with the given instance name. An empty name opens a session without an instance name.
func joinWorker(c *routertest.Cluster, router int, name string) *wamptest.Client {
	time.Sleep(time.Millisecond) // The pause gives the sessions different start times.
	if name == "" {
		return c.Join(router)
	}
	return c.JoinWith(router, map[string]any{"authextra": map[string]any{"instance": name}})
}

// serveInPool registers a procedure of a roundrobin pool.
func serveInPool(t *testing.T, worker *wamptest.Client, uri string, handle func(*wamptest.Message)) {
	t.Helper()
	if _, err := worker.Register(uri, map[string]any{"invoke": "roundrobin"}, handle); err != nil {
		t.Fatal(err)
	}
}

// keyOwners calls a procedure with 100 keys, and returns the worker that answered for each key.
func keyOwners(t *testing.T, caller *wamptest.Client, uri string) map[int]string {
	t.Helper()
	owners := map[int]string{}
	for key := range 100 {
		result, err := caller.Call(uri, key)
		if err != nil {
			t.Fatal(err)
		}
		owners[key] = result.Args[0].(string)
	}
	return owners
}

func TestProceduresOfAServiceShareTheirKeys(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	keyed := routertest.OpenRealm + routertest.Service("cache", "invoke: roundrobin, selection: {by: Key, key: {argument: 0}}")
	for name, test := range map[string]struct {
		names     []string
		documents string
	}{
		"unique names":         {[]string{"a", "b", "c", "d"}, keyed},
		"no names":             {[]string{"", "", "", ""}, keyed},
		"shared names":         {[]string{"a", "a", "a", "b", "b"}, keyed},
		"selection is added":   {[]string{"a", "a", "", "b"}, routertest.OpenRealm + routertest.Service("cache", "invoke: roundrobin")},
		"the service is added": {[]string{"a", "a", "", "b"}, routertest.OpenRealm},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: test.documents}, func(t *testing.T, c *routertest.Cluster) {
				var workers []*wamptest.Client
				serve := func(i int, uri string) {
					worker := workers[i]
					serveInPool(t, worker, uri, func(m *wamptest.Message) { worker.Yield(m, strconv.Itoa(i)) })
				}
				sharedOwners := func(wantWorkers int) map[int]string {
					t.Helper()
					time.Sleep(time.Second)
					put := keyOwners(t, c.Join(0), "cache.put")
					if get := keyOwners(t, c.Join(1), "cache.get"); !maps.Equal(put, get) {
						t.Fatalf("the workers of the keys differ:\nput %v\nget %v", put, get)
					}
					if used := slices.Compact(slices.Sorted(maps.Values(put))); len(used) != wantWorkers {
						t.Fatalf("the workers %v have keys, want %d", used, wantWorkers)
					}
					return put
				}
				for i, instance := range test.names {
					workers = append(workers, joinWorker(c, i, instance))
					serve(i, "cache.put")
				}
				for i := range slices.Backward(workers) {
					serve(i, "cache.get")
				}
				c.Declare(keyed)
				before := sharedOwners(len(workers))

				newcomer := len(workers)
				workers = append(workers, joinWorker(c, 2, test.names[0]))
				serve(newcomer, "cache.put")
				serve(newcomer, "cache.get")
				for key, owner := range sharedOwners(len(workers)) {
					if owner != before[key] && owner != strconv.Itoa(newcomer) {
						t.Errorf("a newcomer moved the key %d from worker %s to %s", key, before[key], owner)
					}
				}

				workers[0].Kill()
				sharedOwners(len(workers) - 1)
			})
		})
	}
}
