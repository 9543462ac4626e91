package httpapi

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// errRevoked is the cause with which a request is canceled when its sender loses access to the realm.
var errRevoked = errors.New("the realm no longer admits the sender of this request")

// errStopped is the error for a call that is still open when a stopping router gives up waiting for it.
var errStopped = errors.New("the router stopped before the callee answered")

// activeRequests is the set of a realm's HTTP requests that are authenticated and have not ended.
type activeRequests struct {
	requests sync.Map
	// secrets ends the long-lived requests whose secret was replaced.
	secrets auth.SecretWatch

	// bySession and byAuthID index the long-lived requests, so that a log-out does not visit those of other clients.
	mu        sync.Mutex
	bySession map[wamp.ID]*request
	byAuthID  map[string]map[*request]struct{}
}

func (a *activeRequests) add(q *request) {
	a.requests.Store(q, nil)
	if !q.longLived {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.bySession == nil {
		a.bySession = map[wamp.ID]*request{}
		a.byAuthID = map[string]map[*request]struct{}{}
	}
	a.bySession[q.session.ID] = q
	authID := q.session.Identity.AuthID
	if a.byAuthID[authID] == nil {
		a.byAuthID[authID] = map[*request]struct{}{}
	}
	a.byAuthID[authID][q] = struct{}{}
}

func (a *activeRequests) remove(q *request) {
	a.requests.Delete(q)
	if !q.longLived {
		return
	}
	a.secrets.Forget(&q.session.Identity)
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.bySession, q.session.ID)
	authID := q.session.Identity.AuthID
	delete(a.byAuthID[authID], q)
	if len(a.byAuthID[authID]) == 0 {
		delete(a.byAuthID, authID)
	}
}

// candidates returns long-lived requests, among which are all that v selects.
func (a *activeRequests) candidates(v broker.Eviction) []*request {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case v.Session != 0 && a.bySession[v.Session] == nil:
		return nil
	case v.Session != 0:
		return []*request{a.bySession[v.Session]}
	case v.AuthID != "":
		return slices.Collect(maps.Keys(a.byAuthID[v.AuthID]))
	}
	return slices.Collect(maps.Values(a.bySession))
}

func (a *activeRequests) all() (requests []*request) {
	for q := range a.requests.Range {
		requests = append(requests, q.(*request))
	}
	return requests
}

// Recheck ends the requests and streams that the realm's current access rules no longer allow.
func (r *Realm) Recheck() {
	for _, q := range r.admitted.all() {
		q.recheck()
	}
}

func (req *request) recheck() {
	rules := req.realm.Access.Load()
	if !rules.HTTP() || !rules.StillAdmits(req.session.Identity) {
		req.end(errRevoked)
		return
	}
	if req.longLived {
		req.realm.admitted.secrets.Check(req.ctx, rules, &req.session.Identity, req.endForReplacedSecret)
	}
	if req.subscriber != nil {
		req.subscriber.Recheck()
	}
}

// endForReplacedSecret ends an event stream at once. Any other request may finish until ctx ends.
func (req *request) endForReplacedSecret(ctx context.Context) {
	if !req.operation.stream {
		<-ctx.Done()
	}
	if req.ctx.Err() == nil {
		req.end(errRevoked)
	}
}

// Evict ends the open streams and CloudEvents batches of the clients that match the filter v.
func (r *Realm) Evict(v broker.Eviction) {
	for _, q := range r.admitted.candidates(v) {
		if v.Selects(q.session) && !v.Precedes(q.began) {
			q.end(errRevoked)
		}
	}
}

// Streams maps the session of each open event stream to its broker client.
func (r *Realm) Streams() map[*session.Session]*broker.Client {
	streams := map[*session.Session]*broker.Client{}
	for _, q := range r.admitted.all() {
		if q.subscriber != nil {
			streams[q.session] = q.subscriber
		}
	}
	return streams
}

// Callers maps the session of each open call to its dealer client.
func (r *Realm) Callers() map[*session.Session]*dealer.Client {
	callers := map[*session.Session]*dealer.Client{}
	for _, q := range r.admitted.all() {
		if caller := q.startedCaller.Load(); caller != nil {
			callers[q.session] = caller
		}
	}
	return callers
}

// end cancels the request with cause, and interrupts a write that is blocked because the client does not read. It does not
// block, and may be called from any goroutine.
func (req *request) end(cause error) {
	req.cancel(cause)
	req.output.interrupt()
}
