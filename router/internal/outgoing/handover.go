package outgoing

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A stopping router hands the events that it could not deliver to another router. For each webhook, it
//
//  1. asks the other routers how much room their queues have. Routers that stop too, or lack the webhook, have none.
//  2. stops sending, and lets its open requests finish if there is time.
//  3. sends its events to the router with the most room, oldest first, in batches that each get an answer.
//
// It keeps the events that no answer confirms, so a lost answer can repeat events, but loses none. The other router sorts
// the events into its queue by the time of their publication.

const (
	// handoverDelay is how long a stopping router tries to deliver its events itself before each attempt to hand them over.
	handoverDelay = time.Second
	// handoverOvertime is how long a handover may outlast the drain, whose time the sessions may have used up.
	handoverOvertime = 1500 * time.Millisecond
	// answerTimeout is how long a stopping router waits for the answer of another router.
	answerTimeout = time.Second
	// maxRequestWait is the longest time that a handover waits for open requests. It then aborts them, and the other router
	// repeats them.
	maxRequestWait = 5 * time.Second
	// batchBytes is the size at which a batch takes no further event. Calls share the link, and wait behind a batch.
	batchBytes = 256 << 10
)

// Drain delivers the queued events, or hands them to other routers. It returns when the queues are empty, or at most
// handoverOvertime after ctx has ended. From now on, the webhooks retry failed requests sooner, and take no events of other
// routers.
func (ws *Webhooks) Drain(ctx context.Context) {
	ws.mu.Lock()
	ws.draining = true
	for _, w := range ws.all {
		w.drain()
	}
	ws.mu.Unlock()
	for {
		soon, cancel := context.WithTimeout(ctx, handoverDelay)
		await(soon, func() bool { return len(ws.unfinished()) == 0 })
		cancel()
		unfinished := ws.unfinished()
		var handovers sync.WaitGroup
		for key, w := range unfinished {
			handovers.Go(func() { ws.handOver(ctx, key, w) })
		}
		handovers.Wait()
		if len(unfinished) == 0 || ctx.Err() != nil {
			return
		}
	}
}

// unfinished returns the webhooks that have undelivered events.
func (ws *Webhooks) unfinished() map[webhookKey]*webhook {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	found := map[webhookKey]*webhook{}
	for key, w := range ws.all {
		if w.queued.Load() > 0 {
			found[key] = w
		}
	}
	return found
}

// handOver passes as many of a webhook's events to other routers as they take. The webhook goes on with the rest.
func (ws *Webhooks) handOver(drain context.Context, key webhookKey, w *webhook) {
	ctx, cancel := withOvertime(drain)
	defer cancel()
	candidates := slices.DeleteFunc(ws.peers.Live(), func(m *registry.Member) bool { return !m.Up.Load() || m.Draining.Load() })
	to := ws.findRoom(ctx, candidates, key, int(w.queued.Load()))
	if to == nil {
		return
	}
	patience, stop := context.WithTimeout(drain, maxRequestWait)
	defer stop()
	events := w.suspend(patience)
	for to != nil {
		if taken := ws.transfer(ctx, to, key, events); taken > 0 {
			w.log.Info("undelivered events handed to another router", "events", taken, "router", to.Replica)
			w.release(events[:taken]...)
			events = events[taken:]
		}
		if len(events) == 0 {
			break
		}
		candidates = slices.DeleteFunc(candidates, func(m *registry.Member) bool { return m == to })
		to = ws.findRoom(ctx, candidates, key, len(events))
	}
	w.resume(events)
}

// withOvertime returns a context that ends handoverOvertime after drain, or after now if drain has ended already.
func withOvertime(drain context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(drain))
	stop := context.AfterFunc(drain, func() {
		pause(ctx, handoverOvertime, nil)
		cancel()
	})
	return ctx, func() {
		stop()
		cancel()
	}
}

// findRoom returns the first router that has room for all events of a webhook, or else the one with the most room. It returns
// nil if none has any.
func (ws *Webhooks) findRoom(ctx context.Context, candidates []*registry.Member, key webhookKey, events int) (best *registry.Member) {
	most := 0
	for from, answer := range ws.ask(ctx, candidates, &handoverRequest{Realm: key.realm, Webhook: key.name}) {
		if answer.Room > most {
			best = from
			most = answer.Room
		}
		if most >= events {
			break
		}
	}
	return best
}

// transfer sends events to a router until it takes no more, and returns how many it has confirmed.
func (ws *Webhooks) transfer(ctx context.Context, to *registry.Member, key webhookKey, events []*event) (taken int) {
	for taken < len(events) {
		request := &handoverRequest{Realm: key.realm, Webhook: key.name, Events: firstBatch(events[taken:])}
		confirmed := 0
		for _, answer := range ws.ask(ctx, []*registry.Member{to}, request) {
			confirmed = min(answer.Taken, len(request.Events))
		}
		taken += confirmed
		if confirmed < len(request.Events) {
			break
		}
	}
	return taken
}

func firstBatch(events []*event) (batch []handedEvent) {
	size := 0
	for _, e := range events {
		size += e.size()
		if size > batchBytes && len(batch) > 0 {
			break
		}
		batch = append(batch, handedEvent{Topic: e.uri, Details: e.details, Payload: e.payload, Publication: e.publication, Published: e.at.UnixMicro()})
	}
	return batch
}

// takeOver queues the events of a stopping router, as far as they fit.
func (ws *Webhooks) takeOver(request *handoverRequest) *handoverAnswer {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	w := ws.all[webhookKey{request.Realm, request.Webhook}]
	if w == nil || ws.draining {
		return &handoverAnswer{}
	}
	now := time.Now().UnixMicro()
	var events []*event
	for _, e := range request.Events {
		at := time.UnixMicro(min(e.Published, now)) // the other router's clock may be ahead
		events = append(events, &event{message{e.Topic, e.Details, e.Payload}, e.Publication, at})
	}
	taken := w.adopt(events)
	return &handoverAnswer{Taken: taken, Room: w.room()}
}
