package e2e

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

const lowMemoryCluster = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: example}
spec: {linkTimeout: 5s, pod: {resources: {requests: {memory: 8Mi}, limits: {memory: 256Mi}}}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec: {clusterRef: {name: example}, realm: realm1, anonymous: {role: guest}, roles: [{name: guest}]}
`

const (
	// lowMemory is enough for a router to start, but three such routers cannot hold idleClients.
	lowMemory   = "24Mi"
	idleClients = 6000
)

// memoryLimitTooLow lowers the routers' memory limit below what their clients need. The new routers become full only when the
// last old one stops. They must then refuse clients, and not run out of memory.
func memoryLimitTooLow(t *testing.T, ctx context.Context, h *harness) {
	h.Step("The memory limit is lowered below what the clients need")
	s := &testCluster{harness: h, namespace: "wamp-low-memory", cluster: "example"}
	s.resetNamespace(t, ctx)
	must.Succeed(t, h.Cluster.Apply(ctx, s.namespace, lowMemoryCluster))
	s.awaitHealthy(t, ctx, 3, 2*time.Minute)
	joined, stop := holdIdleSessions(ctx, s.service(t, ctx))
	defer stop()
	s.eventually(t, ctx, 2*time.Minute, "all idle clients", func() (bool, string) {
		return joined.Load() == idleClients, fmt.Sprintf("%d have joined", joined.Load())
	})

	worst := s.unready(t, ctx, 3)
	s.do(t, ctx, "patch", "wampcluster", s.cluster, "--type=merge", "-p", `{"spec":{"pod":{"resources":{"limits":{"memory":"`+lowMemory+`"}}}}}`)
	s.eventually(t, ctx, 5*time.Minute, "three routers with the new limit", func() (bool, string) {
		limits := s.kubectl(t, ctx, "get", "pods", "-o", "jsonpath={.items[*].spec.containers[0].resources.limits.memory}")
		return strings.Count(limits, lowMemory) == 3, limits
	})
	s.awaitHealthy(t, ctx, 3, 2*time.Minute)
	sleep(ctx, 30*time.Second) // the refused clients keep trying

	if unready := worst(); unready > 1 {
		t.Errorf("%d routers were unready at once, want at most 1", unready)
	}
	pods := s.pods(t, ctx)
	for i := range pods {
		if restarts := restartsOf(&pods[i]); restarts > 0 {
			t.Errorf("%s was restarted %d times, want never", pods[i].Name, restarts)
		}
	}
	connected := joined.Load()
	if connected < idleClients/3 || connected == idleClients {
		t.Errorf("%d of %d clients are connected, want at least a third and not all", connected, idleClients)
	}
	h.Good("the routers hold %d of %d clients, and refuse the others", connected, idleClients)
	stop()
	s.kubectl(t, ctx, "delete", "namespace", s.namespace, "--timeout=2m")
}

// holdIdleSessions runs idleClients clients that reconnect after a random pause, until stop is called. joined is the number of
// those that have a session.
func holdIdleSessions(ctx context.Context, address string) (joined *atomic.Int64, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	joined = new(atomic.Int64)
	var clients sync.WaitGroup
	for range idleClients {
		clients.Go(func() {
			for sleep(ctx, rand.N(10*time.Second)); ctx.Err() == nil; sleep(ctx, rand.N(10*time.Second)) {
				holdIdleSession(ctx, address, joined)
			}
		})
	}
	return joined, func() {
		cancel()
		clients.Wait()
	}
}

// holdIdleSession joins by RawSocket, and returns when the router refuses the client or ends its session. The router pings no
// RawSocket client of an unknown library, so anything after WELCOME is that end.
func holdIdleSession(ctx context.Context, address string, joined *atomic.Int64) {
	nc, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "tcp", address)
	if err != nil {
		return
	}
	defer nc.Close()
	defer context.AfterFunc(ctx, func() { _ = nc.Close() })()
	const handshake = "\x7f\xf1\x00\x00"
	const hello = `[1,"realm1",{"roles":{"subscriber":{}}}]`
	_, _ = nc.Write(append(binary.BigEndian.AppendUint32([]byte(handshake), uint32(len(hello))), hello...))
	head := make([]byte, len(handshake)+4)
	if _, err := io.ReadFull(nc, head); err != nil {
		return
	}
	answer := make([]byte, binary.BigEndian.Uint32(head[len(handshake):]))
	if _, err := io.ReadFull(nc, answer); err != nil || !strings.HasPrefix(string(answer), "[2,") {
		return
	}
	joined.Add(1)
	defer joined.Add(-1)
	_, _ = nc.Read(head)
}
