package lostrouters

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// probeTimeout is how long a router has to answer a probe. A silent router is probed only after another router has received
// nothing from it for linkTimeout, so the two times add up.
const probeTimeout = 300 * time.Millisecond

// probeResult is the result of probing one router.
type probeResult struct {
	// silent is true if the probe got no response at all. It is false for a refused connection: the node is then alive, its
	// kubelet reports the stopped container, and clients fail at once instead of hanging.
	silent bool
	// state is the router's reported state, or nil if the probe got no valid response.
	state *v1alpha1.RouterReplicaState
}

func (r probeResult) ready() bool { return r.state != nil && r.state.Ready }

// prober reads the state of the routers of one WampCluster.
type prober struct {
	client *http.Client
	url    func(routerstate.Target) string
	token  string
}

// probe reads the state of all routers, and returns the results by pod UID. If some routers stay silent, the others are read
// a second time, because the member lists in their first answers are probeTimeout old by then. If the answering routers are
// not a majority, all routers are read a second time.
func (p prober) probe(ctx context.Context, pods []*corev1.Pod) map[types.UID]probeResult {
	answers := p.probeOnce(ctx, pods)
	reached := slices.DeleteFunc(slices.Clone(pods), func(pod *corev1.Pod) bool { return answers[pod.UID].silent })
	switch {
	case len(reached) == len(pods) || len(reached) == 0:
	case 2*len(reached) > len(pods):
		maps.Copy(answers, p.probeOnce(ctx, reached))
	default:
		answers = p.probeOnce(ctx, pods)
	}
	return answers
}

// probeOnce probes the routers concurrently.
func (p prober) probeOnce(ctx context.Context, pods []*corev1.Pod) map[types.UID]probeResult {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	results := make([]probeResult, len(pods))
	var probes sync.WaitGroup
	for i, pod := range pods {
		probes.Go(func() { results[i] = p.read(ctx, pod) })
	}
	probes.Wait()
	answers := make(map[types.UID]probeResult, len(pods))
	for i, pod := range pods {
		answers[pod.UID] = results[i]
	}
	return answers
}

// read returns the first line of a router's state stream.
func (p prober) read(ctx context.Context, pod *corev1.Pod) probeResult {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, p.url(target(pod)), nil)
	if err != nil {
		return probeResult{}
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(p.token))
	response, err := p.client.Do(request)
	if err != nil {
		return probeResult{silent: !errors.Is(err, syscall.ECONNREFUSED)}
	}
	defer response.Body.Close()
	var line v1alpha1.RouterState
	if response.StatusCode != http.StatusOK || json.NewDecoder(response.Body).Decode(&line) != nil {
		return probeResult{}
	}
	return probeResult{state: line.Router}
}

func target(pod *corev1.Pod) routerstate.Target {
	return routerstate.Target{Replica: pod.Name, UID: pod.UID, IP: pod.Status.PodIP}
}

// withoutProcedures wraps url so that the state stream contains only the router's own state, without procedures.
func withoutProcedures(url func(routerstate.Target) string) func(routerstate.Target) string {
	return func(t routerstate.Target) string {
		path, _, _ := strings.Cut(url(t), "?")
		return path + "?watch=true&procedures=none"
	}
}
