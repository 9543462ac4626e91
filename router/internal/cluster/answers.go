package cluster

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// Callbacks send the replies to client requests such as REGISTER, and one batch of callbacks can send many to each session.
// The replies are buffered and flushed together, so that a session gets them in one write, and its connection needs no
// writer goroutine.

const (
	// callbacksPerWrite is the maximum number of completion callbacks, such as those of Register, that run before their
	// buffered replies are flushed to the clients.
	callbacksPerWrite = 256
	// maxInlineFlushes is the maximum number of connections that the callback goroutine flushes itself, instead of starting
	// a goroutine. Flushing delays later callbacks, which may be urgent, such as the answer to a lease request.
	maxInlineFlushes = 16
)

// AnswerVia returns the object that batches the socket writes of REGISTERED and SUBSCRIBED messages. Only the done callbacks
// of Register and Subscribe may use it.
func (r *Realm) AnswerVia() *backlog.Via { return r.node.replyBatch }

// runCallbacks calls callbacks in order, and flushes the messages that they have buffered for clients.
func (n *Node) runCallbacks(callbacks []func()) {
	for part := range slices.Chunk(callbacks, callbacksPerWrite) {
		for _, callback := range part {
			callback()
		}
		n.flushReplies()
	}
}

// flushReplies flushes the messages that callbacks have buffered for clients. It does not block. It must be called before a
// callback that may block.
func (n *Node) flushReplies() {
	connections := n.replyBatch.LeaveLoop(nil)
	if len(connections) <= maxInlineFlushes {
		flushConnections(connections)
		return
	}
	n.wg.Go(func() { flushConnections(connections) })
}

func flushConnections(connections []backlog.Flusher) {
	for _, c := range connections {
		c.Flush(true)
	}
}
