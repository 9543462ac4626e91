package simulation

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"reflect"
	"slices"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// behavior is what a router does once its container has started.
type behavior int

const (
	works behavior = iota
	exits
	// hangs means that the router runs, and never opens its ports.
	hangs
	refusesSnapshot
	// runsOutOfMemory means that the router works until it has clients, and is then OOM-killed.
	runsOutOfMemory
)

// starts reports whether a router with this behavior loads the snapshot and joins the others.
func (b behavior) starts() bool { return b == works || b == runsOutOfMemory }

// runRouters lets the running routers of a cluster load the snapshot, find each other and report their state.
func (sim *simulator) runRouters(c *cluster) {
	var members []string
	for _, p := range c.pods {
		if p.runs() && sim.flawOf(p.template.Labels).router.starts() {
			members = append(members, p.name)
		}
	}
	slices.Sort(members)
	minority := c.needsMajority() && 2*len(members) <= int(*c.published.Replicas)
	for _, p := range c.pods {
		state := v1alpha1.RouterReplicaState{Replica: p.name, Member: fmt.Sprint(p.uid, "-", p.exits), Version: "test"}
		switch {
		case slices.Contains(members, p.name):
			p.hasWorked = true
			state.Documents.Hash = c.snapshotHash
			state.Members = members
			state.Minority = minority
			state.Draining = !p.goneAt.IsZero()
			state.Ready = !minority && !state.Draining && time.Since(p.runningSince) > time.Second
		case sim.flawOf(p.template.Labels).router == refusesSnapshot:
			state.Documents.Error = `snapshot.yaml: unknown field "newField"`
		}
		report := []byte("\n") // an empty line is the heartbeat of the state stream
		if !reflect.DeepEqual(state, p.state) {
			p.state = state
			report = encode(v1alpha1.RouterState{Router: &state})
		}
		p.streams = slices.DeleteFunc(p.streams, (*stream).isClosed)
		for _, reader := range p.streams {
			reader.send(report)
		}
	}
}

// serveRouter answers a request to the admin port of a router.
func (sim *simulator) serveRouter(r *http.Request) (*http.Response, error) {
	sim.mu.Lock()
	unreachable := sim.routersUnreachable
	delay := latency + sim.routerDelay
	sim.mu.Unlock()
	if unreachable {
		return nil, errors.Join(sleep(r.Context(), 2*time.Second), errors.New("dial tcp: i/o timeout"))
	}
	err := sleep(r.Context(), delay)
	if err != nil {
		return nil, err
	}
	sim.mu.Lock()
	defer sim.mu.Unlock()
	c, p := sim.findPod(func(p *pod) bool { return p.ip == r.URL.Hostname() })
	if p == nil || !p.runs() || slices.Contains([]behavior{exits, hangs}, sim.flawOf(p.template.Labels).router) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	if r.Header.Get("Authorization") != "Bearer "+c.adminToken {
		return response(http.StatusUnauthorized, nil), nil
	}
	reader := newStream(r.Context(), 0)
	reader.send(encode(v1alpha1.RouterState{Complete: true, Router: &p.state}))
	p.streams = append(p.streams, reader)
	return streamResponse(reader), nil
}

// closeStreams ends the connections to the router's admin port.
func (p *pod) closeStreams() {
	for _, reader := range p.streams {
		reader.cancel()
	}
	p.streams = nil
}
