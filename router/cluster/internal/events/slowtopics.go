package events

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/fanout"
)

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
	by   map[*registry.Member]slowReport
	over chan struct{}
}

// slowReport is what a replica has reported about its subscribers of a topic.
type slowReport uint8

const (
	noneSlow slowReport = iota
	someSlow            // and others keep up
	allSlow             // also what replicas of link protocol 5 and older report
)

// reportIn returns the content of a frameSlow or frameSlowOver.
func reportIn(f *wire.Frame) slowReport {
	switch {
	case f.Kind == wire.KindSlowOver:
		return noneSlow
	case f.Progress:
		return someSlow
	}
	return allSlow
}

func (r slowReport) frame(k topicKey) *wire.Frame {
	if r == noneSlow {
		return &wire.Frame{Kind: wire.KindSlowOver, Realm: k.realm, Text: k.topic}
	}
	return &wire.Frame{Kind: wire.KindSlow, Realm: k.realm, Text: k.topic, Progress: r == someSlow}
}

// mark notes whether a replica has slow subscribers of a topic.
func (c *slowTopics) mark(k topicKey, by *registry.Member, report slowReport) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.at[k]
	switch {
	case report != noneSlow && t == nil:
		if c.at == nil {
			c.at = map[topicKey]*slowTopic{}
		}
		c.at[k] = &slowTopic{by: map[*registry.Member]slowReport{by: report}, over: make(chan struct{})}
		c.n.Add(1)
	case report != noneSlow:
		t.by[by] = report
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
		if t.by[by] != noneSlow {
			crowded = append(crowded, k)
		}
	}
	c.mu.Unlock()
	for _, k := range crowded {
		c.mark(k, by, noneSlow)
	}
}

// wait waits for the slow subscribers of an event that was sent to these receivers.
func (c *slowTopics) wait(e *Event, k topicKey, to []registry.Receiver) {
	t, keptUp := c.find(k, to)
	if keptUp {
		e.Publisher.KeptUp = true
	}
	if t == nil {
		return
	}
	e.Publisher.WaitForSlow(func() {
		e.Via.BeforeWait()
		timer := time.NewTimer(fanout.SubscriberWait)
		defer timer.Stop()
		select {
		case <-t.over:
		case <-timer.C:
		}
	})
}

// find returns a topic if it has a slow subscriber, and whether a receiver has a subscriber that is not slow.
func (c *slowTopics) find(k topicKey, to []registry.Receiver) (t *slowTopic, keptUp bool) {
	if c.n.Load() > 0 {
		c.mu.Lock()
		defer c.mu.Unlock()
		t = c.at[k]
	}
	return t, slices.ContainsFunc(to, func(r registry.Receiver) bool {
		return r.Subscribers > 0 && (t == nil || t.by[r.Member] != allSlow)
	})
}

// reportedTopics are the topics for which this replica has reported a slow subscriber to a
// publisher's replica.
type reportedTopics struct {
	mu     sync.Mutex
	topics map[reportedTopic]slowReport
}

type reportedTopic struct {
	topicKey
	publisher *registry.Member
}

// reportSlow reports to the publisher's replica that a subscriber here is slow, and again when it
// is not any more.
func (n *Router) reportSlow(from *registry.Member, k topicKey, room Waiter) {
	report := allSlow
	if others, ok := room.(interface{ OthersKeepUp() bool }); ok && others.OthersKeepUp() {
		report = someSlow
	}
	if before := n.reportedTopics.report(reportedTopic{k, from}, report); before != noneSlow {
		return
	}
	n.config.Go(func() {
		ctx, cancel := context.WithTimeout(n.config.Context, maxSlowTime)
		defer cancel()
		_ = room.WaitRoom(ctx)
		n.reportedTopics.report(reportedTopic{k, from}, noneSlow)
	})
}

// report sends a report if it differs from the last one, which it returns.
func (r *reportedTopics) report(t reportedTopic, report slowReport) (before slowReport) {
	r.mu.Lock()
	defer r.mu.Unlock()
	before = r.topics[t]
	if report == before {
		return before
	}
	if r.topics == nil {
		r.topics = map[reportedTopic]slowReport{}
	}
	r.topics[t] = report
	if report == noneSlow {
		delete(r.topics, t)
	}
	peer.Send(t.publisher, report.frame(t.topicKey))
	return before
}
