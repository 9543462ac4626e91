package cluster

import (
	"net"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
)

// A link that comes up while its predecessor breaks stays the link in use. Otherwise a replica that resumes after a pause would be
// treated as silent and then removed, although its links work.
func TestLinkReplaced(t *testing.T) {
	t.Parallel()
	n, err := Start(Config{Cluster: "test", Replica: "a", Logger: testLogger(), Host: silentHost{}})
	if err != nil {
		t.Fatal(err)
	}
	enough := make(chan struct{})
	var busy, serving sync.WaitGroup
	for range 2 { // contend for the lock, so that the steps of the links interleave
		busy.Go(func() {
			for {
				select {
				case <-enough:
					return
				default:
					n.step(func(*control.Machine) { time.Sleep(50 * time.Microsecond) })
				}
			}
		})
	}
	var last *link.Link
	for range 100 {
		last = link.FromConns("b.1", "b", pipe(t), pipe(t))
		n.lists.missed.Store(last.Replica, last.To) // the node has no gossip, so it must invite no push
		serving.Go(func() { n.serveLink(last) })
		for used := false; !used; time.Sleep(100 * time.Microsecond) {
			n.core.Lock()
			current, ok := n.core.LinkTo("b.1").(*nodeLink)
			used = ok && current.Link == last
			n.core.Unlock()
		}
	}
	close(enough)
	busy.Wait()
	n.core.Lock()
	if p := n.m.Peer("b.1"); p == nil || !p.Linked {
		t.Error("the link in use counts as broken")
	}
	n.core.Unlock()
	last.Close(link.ErrClosed)
	serving.Wait()
	if err := n.Close(); err != nil {
		t.Error(err)
	}
}

// pipe returns one connection of a link whose peer sends nothing.
func pipe(t *testing.T) net.Conn {
	here, there := net.Pipe()
	t.Cleanup(func() { _ = there.Close() })
	return here
}
