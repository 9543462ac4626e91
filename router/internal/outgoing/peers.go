package outgoing

import (
	"context"
	"encoding/gob"
	"iter"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Peers connects the webhooks to those of the other routers.
type Peers struct {
	// Live returns a new list of the other routers.
	Live func() []*registry.Member
	// Send sends a note, which the other router passes to Webhooks.ReceiveNote. It does not block, and reports whether this
	// router has a link to the other one.
	Send func(to *registry.Member, content string) bool
}

// note is a request or its answer, encoded with gob. Later releases may add fields.
type note struct {
	ID      uint64 // the number of the request at its sender
	Request *handoverRequest
	Answer  *handoverAnswer
}

// handoverRequest passes events of a webhook to another router. Without events, it only asks for the room in the queue.
type handoverRequest struct {
	Realm, Webhook string
	Events         []handedEvent // the oldest first
}

type handedEvent struct {
	Topic       string
	Details     wamp.Dict
	Payload     wamp.Payload
	Publication wamp.ID
	Published   int64 // in Unix microseconds
}

type handoverAnswer struct {
	Taken int // how many of the request's first events the router has queued
	Room  int // how many more events its queue takes
}

type receivedAnswer struct {
	from   *registry.Member
	answer *handoverAnswer
}

// ask sends a request to each of the routers, and yields their answers until all have answered, answerTimeout is over, or ctx
// ends.
func (ws *Webhooks) ask(ctx context.Context, routers []*registry.Member, request *handoverRequest) iter.Seq2[*registry.Member, *handoverAnswer] {
	return func(yield func(*registry.Member, *handoverAnswer) bool) {
		if ctx.Err() != nil {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, answerTimeout)
		defer cancel()
		id := ws.lastRequest.Add(1)
		answers := make(chan receivedAnswer, len(routers))
		ws.openRequests.Store(id, answers)
		defer ws.openRequests.Delete(id)
		sent := 0
		for _, to := range routers {
			if ws.sendNote(to, &note{ID: id, Request: request}) {
				sent++
			}
		}
		for range sent {
			select {
			case <-ctx.Done():
				return
			case got := <-answers:
				if !yield(got.from, got.answer) {
					return
				}
			}
		}
	}
}

func (ws *Webhooks) sendNote(to *registry.Member, n *note) bool {
	var content strings.Builder
	if err := gob.NewEncoder(&content).Encode(n); err != nil {
		ws.log.Error("cannot encode a note about webhook events", "error", err)
		return false
	}
	return ws.peers.Send(to, content.String())
}

// ReceiveNote handles a note from the webhooks of another router. It does not keep content.
func (ws *Webhooks) ReceiveNote(from *registry.Member, content string) {
	var n note
	err := gob.NewDecoder(strings.NewReader(content)).Decode(&n)
	switch {
	case err != nil:
		ws.log.Warn("ignoring an invalid note about webhook events", "router", from.Replica, "error", err)
	case n.Request != nil:
		ws.sendNote(from, &note{ID: n.ID, Answer: ws.takeOver(n.Request)})
	case n.Answer != nil:
		ws.passAnswer(n.ID, receivedAnswer{from, n.Answer})
	}
}

// passAnswer passes an answer to the call of ask that waits for it, if there still is one.
func (ws *Webhooks) passAnswer(request uint64, got receivedAnswer) {
	answers, open := ws.openRequests.Load(request)
	if !open {
		return
	}
	select {
	case answers.(chan receivedAnswer) <- got:
	default:
	}
}
