package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
)

// topicWait is how long a publisher waits, per event, for slow subscribers on other replicas.
const topicWait = time.Second

// maxSlowTime is how long a subscriber is reported as slow at most.
const maxSlowTime = 5 * time.Second

// slowTopics are the topics with a slow subscriber on another replica. Publishers here wait a
// moment before the next event, as they do for a slow subscriber of their own replica.
type slowTopics struct {
	n  atomic.Int64 // number of topics, so that publishers need no lookup if there are none
	mu sync.Mutex
	at map[topicKey]*slowTopic
}

type topicKey struct{ realm, topic string }

type slowTopic struct {
	by   map[*registry.Member]bool
	over chan struct{}
}

// mark notes whether a replica has slow subscribers of a topic.
func (c *slowTopics) mark(k topicKey, by *registry.Member, crowded bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.at[k]
	switch {
	case crowded && t == nil:
		if c.at == nil {
			c.at = map[topicKey]*slowTopic{}
		}
		c.at[k] = &slowTopic{by: map[*registry.Member]bool{by: true}, over: make(chan struct{})}
		c.n.Add(1)
	case crowded:
		t.by[by] = true
	case t != nil:
		if delete(t.by, by); len(t.by) == 0 {
			close(t.over)
			delete(c.at, k)
			c.n.Add(-1)
		}
	}
}

// forget removes the reports of a replica that is no longer linked.
func (c *slowTopics) forget(by *registry.Member) {
	c.mu.Lock()
	var crowded []topicKey
	for k, t := range c.at {
		if t.by[by] {
			crowded = append(crowded, k)
		}
	}
	c.mu.Unlock()
	for _, k := range crowded {
		c.mark(k, by, false)
	}
}

// wait blocks while the topic has slow subscribers, but no longer than topicWait.
func (c *slowTopics) wait(via *backlog.Via, k topicKey) {
	if c.n.Load() == 0 {
		return
	}
	c.mu.Lock()
	t := c.at[k]
	c.mu.Unlock()
	if t == nil {
		return
	}
	via.BeforeWait()
	timer := time.NewTimer(topicWait)
	defer timer.Stop()
	select {
	case <-t.over:
	case <-timer.C:
	}
}

// reportedTopics are the topics for which this replica has reported a slow subscriber to a
// publisher's replica.
type reportedTopics struct {
	mu     sync.Mutex
	topics map[reportedTopic]bool
}

type reportedTopic struct {
	topicKey
	publisher *registry.Member
}

// reportSlow reports to the publisher's replica that a subscriber here is slow, and again when it
// is not any more.
func (n *Node) reportSlow(from *registry.Member, k topicKey, room Waiter) {
	s := reportedTopic{k, from}
	n.reportedTopics.mu.Lock()
	known := n.reportedTopics.topics[s]
	if !known {
		if n.reportedTopics.topics == nil {
			n.reportedTopics.topics = map[reportedTopic]bool{}
		}
		n.reportedTopics.topics[s] = true
	}
	n.reportedTopics.mu.Unlock()
	if known {
		return
	}
	sendTo(from, &frame{kind: frameSlow, realm: k.realm, text: k.topic})
	n.wg.Go(func() {
		ctx, cancel := context.WithTimeout(n.ctx, maxSlowTime)
		defer cancel()
		_ = room.WaitRoom(ctx)
		n.reportedTopics.mu.Lock()
		delete(n.reportedTopics.topics, s)
		n.reportedTopics.mu.Unlock()
		sendTo(from, &frame{kind: frameSlowOver, realm: k.realm, text: k.topic})
	})
}
