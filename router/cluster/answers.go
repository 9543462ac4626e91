package cluster

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
)

// The callbacks of a batch answer many requests of each session. They leave the writes to a Via, so that a session gets its
// answers in one write, and its connection needs no writer goroutine.

const (
	// callbacksPerWrite is the largest number of callbacks that an answer waits for.
	callbacksPerWrite = 256
	// fewConnections is how many connections the goroutine of the callbacks writes to itself. Later callbacks wait
	// meanwhile, and they may announce a term or a lease.
	fewConnections = 16
)

// AnswerVia returns the Via for the answer to Register or Subscribe. Only their done functions may use it.
func (r *Realm) AnswerVia() *backlog.Via { return r.node.answers }

// runCallbacks calls callbacks in their order, and writes their answers.
func (n *Node) runCallbacks(callbacks []func()) {
	for part := range slices.Chunk(callbacks, callbacksPerWrite) {
		for _, callback := range part {
			callback()
		}
		n.writeAnswers()
	}
}

// writeAnswers writes what callbacks have sent so far. It does not block. A callback that may wait calls it first.
func (n *Node) writeAnswers() {
	connections := n.answers.LeaveLoop(nil)
	if len(connections) <= fewConnections {
		writeTo(connections)
		return
	}
	n.wg.Go(func() { writeTo(connections) })
}

func writeTo(connections []backlog.Flusher) {
	for _, c := range connections {
		c.Flush(true)
	}
}
