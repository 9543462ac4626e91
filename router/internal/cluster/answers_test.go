package cluster

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// flushFunc is a connection that calls a function for each write.
type flushFunc func()

func (f flushFunc) Flush(bool) { f() }

func nodeWithAnswers() *Node {
	return &Node{table: registry.New(), replyBatch: new(backlog.Via), callbacks: newQueue[func()](), metaEvents: newMetaQueue()}
}

func TestCallbacksDoNotWaitForTheWritesOfManyAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := nodeWithAnswers()
		slow := make(chan struct{})
		written := 0
		connection := flushFunc(func() {
			<-slow
			written++
		})
		answer := func() { n.replyBatch.Promise(connection) }
		n.runCallbacks(slices.Repeat([]func(){answer}, maxInlineFlushes+1)) // If runCallbacks waits for the writes, synctest reports a deadlock.
		close(slow)
		n.wg.Wait()
		if written != maxInlineFlushes+1 {
			t.Errorf("%d of %d connections were written to", written, maxInlineFlushes+1)
		}
	})
}

// revokingHost calls a function for each revocation.
type revokingHost struct {
	silentHost
	revoked func()
}

func (h revokingHost) Revoke(string, wamp.ID, wamp.ID) { h.revoked() }

func TestAnswersAreWrittenBeforeARevocation(t *testing.T) {
	n := nodeWithAnswers()
	var order []string
	n.host = revokingHost{revoked: func() { order = append(order, "revoked") }}
	answer := func() { n.replyBatch.Promise(flushFunc(func() { order = append(order, "written") })) }
	(&driver{n}).Output(control.Output{Callbacks: []func(){answer}, Revoked: []registry.RecordKey{{}}})
	n.runCallbacks(n.callbacks.waiting)
	if !slices.Equal(order, []string{"written", "revoked"}) {
		t.Errorf("order = %v, want [written revoked]", order)
	}
}
