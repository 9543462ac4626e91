package router

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/transport"
)

// The readiness probe keeps most clients away from a starting router, but a client that knows the address can connect at
// once. Until the router has the other routers' subscriptions, that client's events would miss their subscribers. So log-ins
// wait until the router has joined the cluster. A router that cannot join admits clients after joinWait, and serves them
// alone.
//
// Log-ins also wait until the router has loaded its realms. Otherwise they would get no_such_realm, after which Autobahn|JS
// never reconnects.

const (
	// joinWait is the time after the router's start at which log-ins stop waiting for it to join the cluster.
	joinWait = 2 * time.Second
	// joinPoll is how often a starting router checks whether it has joined the cluster.
	joinPoll = 5 * time.Millisecond
)

// endJoinWait lets waiting log-ins proceed as soon as the router has joined the cluster, or after joinWait.
func (r *Router) endJoinWait() {
	defer close(r.joinWaitOver)
	ctx, cancel := context.WithTimeout(r.ctx, joinWait)
	defer cancel()
	for ctx.Err() == nil && !r.hasJoined() {
		time.Sleep(joinPoll)
	}
}

// awaitJoined delays a log-in until the starting router has loaded its realms, and has joined the cluster or given up
// waiting for that. It waits for at most half of the time until the deadline of ctx, which leaves the rest for the log-in
// itself.
func (r *Router) awaitJoined(ctx context.Context) {
	if r.joined.Load() && r.hasReadDocuments() {
		return
	}
	deadline, limited := ctx.Deadline()
	if limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	for _, over := range []chan struct{}{r.joinWaitOver, r.documentsRead} {
		select {
		case <-over:
		case <-ctx.Done():
		}
	}
}

// httpHandler returns the handler for a path of the HTTP API, or nil. A starting router would answer 404 until it has loaded
// its realms, and clients do not retry a 404. So a request waits for the realms, for at most half of the time that it has to
// send its body.
func (r *Router) httpHandler(path string) transport.RequestHandler {
	if r.hasReadDocuments() || strings.Count(path, "/") < 2 { // a path such as /ws names no realm
		return r.http.Handler(path)
	}
	ctx, cancel := context.WithTimeout(r.ctx, r.cfg.HandshakeTimeout/2)
	defer cancel()
	select {
	case <-r.documentsRead:
		return r.http.Handler(path)
	case <-ctx.Done():
		return refuseWhileStarting
	}
}

func refuseWhileStarting(w http.ResponseWriter, _ *transport.Request) {
	w.Header().Set("Connection", "close")
	w.Header().Set("Retry-After", "1")
	http.Error(w, "This router is starting, and has not read its documents yet.", http.StatusServiceUnavailable)
}
