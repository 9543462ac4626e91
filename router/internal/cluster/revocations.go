package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file has the cluster's part in revocations, which broker/revocations.go explains.

// AbsentSince returns when the longest absence of another router began, or the zero time if none is absent. A router that has stopped
// in order, or was replaced by a new process, is not absent.
func (r *Realm) AbsentSince() time.Time { return r.node.absences.earliest() }

// ConfirmRevocation waits at most barrierTimeout until the other routers have the events that the realm has published so far. It returns an
// error if an absent router might never get a revocation among them.
func (r *Realm) ConfirmRevocation() error {
	n := r.node
	members := n.table.AllMembers()
	ctx, cancel := context.WithTimeout(n.ctx, barrierTimeout)
	defer cancel()
	events.AwaitQueued(ctx, r.name, members)
	done := make(chan struct{})
	n.barriers.Send(members, barrierOfRealm(r.name), func() { close(done) })
	select {
	case <-done:
	case <-ctx.Done():
	}

	reached := n.table.Side()
	for _, m := range members {
		if m != n.self && m.Up.Load() {
			reached.Add(m.Voter())
		}
	}
	if !reached.IsMajority() {
		return errors.New("this router reaches no majority of the routers")
	}
	return nil
}

// WatchRouterOf returns a function that reports whether the router of a session has stayed in reach since this call. If not, it may have
// missed a message of SendToSession.
func (r *Realm) WatchRouterOf(session wamp.ID) (stayedInReach func() bool) {
	info, listed := r.node.table.Sessions.Get(session)
	if !listed {
		return func() bool { return true }
	}
	router := info.Member
	links := router.LinkCount.Load()
	return func() bool { return router.Up.Load() && router.LinkCount.Load() == links }
}
