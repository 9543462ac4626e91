package httpapi

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/session"
)

// errRevoked is why a request ends whose sender has lost its access.
var errRevoked = errors.New("the realm no longer admits the sender of this request")

// errStopped is why a call ends that has outlasted the drain.
var errStopped = errors.New("the router stopped before the callee answered")

// admitted holds the requests of a realm from their authentication to their end.
type admitted struct{ requests atomic.Pointer[sync.Map] } // a pointer keeps Realm comparable

func (a *admitted) set() *sync.Map {
	if a.requests.Load() == nil {
		a.requests.CompareAndSwap(nil, new(sync.Map))
	}
	return a.requests.Load()
}

func (a *admitted) add(q *request) { a.set().Store(q, nil) }

func (a *admitted) remove(q *request) { a.set().Delete(q) }

func (a *admitted) all() (requests []*request) {
	for q := range a.set().Range {
		requests = append(requests, q.(*request))
	}
	return requests
}

// Recheck ends the requests and streams that the current rules no longer allow.
func (r *Realm) Recheck() {
	for _, q := range r.admitted.all() {
		q.recheck()
	}
}

func (q *request) recheck() {
	if rules := q.realm.Access.Load(); !rules.HTTP() || !rules.StillAdmits(q.session.Identity) {
		q.end(errRevoked)
	} else if q.subscriber != nil {
		q.subscriber.Recheck()
	}
}

// Evict ends the selected streams and batches.
func (r *Realm) Evict(v broker.Eviction) {
	for _, q := range r.admitted.all() {
		if q.lasting && v.Selects(q.session) {
			q.end(errRevoked)
		}
	}
}

// Streams returns the sessions of the open event streams, with their subscribers.
func (r *Realm) Streams() map[*session.Session]*broker.Client {
	streams := map[*session.Session]*broker.Client{}
	for _, q := range r.admitted.all() {
		if q.subscriber != nil {
			streams[q.session] = q.subscriber
		}
	}
	return streams
}

// end ends a request, even while its client does not read. It does not block, and may be called from
// any goroutine.
func (q *request) end(cause error) {
	q.cancel(cause)
	q.output.interrupt()
}
