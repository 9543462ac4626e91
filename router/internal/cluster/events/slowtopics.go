package events

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// maxSlowTime is how long a subscriber is reported as slow at most.
const maxSlowTime = 5 * time.Second

// slowTopics are the topics with a slow subscriber on another router. Publishers here wait a
// moment before the next event, as they do for a slow subscriber of their own router.
type slowTopics struct {
	count   atomic.Int64 // len(byTopic), so that publishers need no lock while it is empty
	mu      sync.Mutex
	byTopic map[topicKey]*slowTopic
}

type topicKey struct{ realm, topic string }

type slowTopic struct {
	reportsByRouter map[*registry.Member]slowReport // whether some or all subscribers are slow, by router; never empty, never noneSlow
	recovered       chan struct{}                   // closed when no router reports a slow subscriber any more

	allowance fanout.Allowance
}

// slowReport says whether none, some or all of a router's subscribers of a topic are slow.
type slowReport uint8

const (
	noneSlow slowReport = iota
	someSlow            // some subscribers are slow, and others keep up
	allSlow
)

// reportOf returns whether some or all subscribers are slow, at a router that has at least one slow subscriber.
func reportOf(othersKeepUp bool) slowReport {
	if othersKeepUp {
		return someSlow
	}
	return allSlow
}

func (r slowReport) send(to *registry.Member, k topicKey) {
	if r == noneSlow {
		wire.Send(to, nil, wire.SlowSubscriberCleared{Realm: k.realm, Topic: k.topic})
		return
	}
	wire.Send(to, nil, wire.SlowSubscriber{Realm: k.realm, Topic: k.topic, OthersKeepUp: r == someSlow})
}

// set notes whether a router has slow subscribers of a topic.
func (s *slowTopics) set(k topicKey, by *registry.Member, report slowReport) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.byTopic[k]
	switch {
	case report != noneSlow && t == nil:
		if s.byTopic == nil {
			s.byTopic = map[topicKey]*slowTopic{}
		}
		s.byTopic[k] = &slowTopic{reportsByRouter: map[*registry.Member]slowReport{by: report}, recovered: make(chan struct{})}
		s.count.Add(1)
	case report != noneSlow:
		t.reportsByRouter[by] = report
	case t != nil:
		delete(t.reportsByRouter, by)
		if len(t.reportsByRouter) == 0 {
			close(t.recovered)
			delete(s.byTopic, k)
			s.count.Add(-1)
		}
	}
}

// forget discards the reports of slow subscribers from a router that is no longer linked.
func (s *slowTopics) forget(by *registry.Member) {
	s.mu.Lock()
	var reported []topicKey
	for k, t := range s.byTopic {
		if t.reportsByRouter[by] != noneSlow {
			reported = append(reported, k)
		}
	}
	s.mu.Unlock()
	for _, k := range reported {
		s.set(k, by, noneSlow)
	}
}

// wait briefly blocks the publisher of e if another router has reported a slow subscriber of topic k. The last argument
// lists the routers that e was sent to.
func (s *slowTopics) wait(e *Event, k topicKey, to []registry.Receiver) {
	t, keptUp := s.find(k, to)
	if keptUp {
		e.Publisher.KeptUp = true
	}
	if t == nil {
		return
	}
	e.Publisher.WaitForSlow(uint64(e.Publication), e.Size(), &t.allowance, func() {
		e.Via.BeforeWait()
		timer := time.NewTimer(fanout.SubscriberWait)
		defer timer.Stop()
		select {
		case <-t.recovered:
		case <-timer.C:
		}
	})
}

// find returns the state of topic k, or nil if it has no slow subscriber. keptUp is true if any of the given routers has a
// subscriber that is not slow.
func (s *slowTopics) find(k topicKey, to []registry.Receiver) (t *slowTopic, keptUp bool) {
	if s.count.Load() > 0 {
		s.mu.Lock()
		defer s.mu.Unlock()
		t = s.byTopic[k]
	}
	return t, slices.ContainsFunc(to, func(r registry.Receiver) bool {
		return r.Subscribers > 0 && (t == nil || t.reportsByRouter[r.Member] != allSlow)
	})
}

// reportedTopics are the topics for which this router has reported a slow subscriber to a
// publisher's router.
type reportedTopics struct {
	mu     sync.Mutex
	topics map[reportedTopic]slowReport
}

type reportedTopic struct {
	topicKey
	publisher *registry.Member
}

// reportSlow reports to the publisher's router that a subscriber here is slow, and again when it
// is not any more.
func (r *Router) reportSlow(from *registry.Member, k topicKey, room Waiter) {
	before := r.reportedTopics.report(reportedTopic{k, from}, reportOf(room.OthersKeepUp()))
	if before != noneSlow {
		return // a goroutine is already waiting to report the recovery
	}
	r.config.Go(func() {
		ctx, cancel := context.WithTimeout(r.config.Context, maxSlowTime)
		defer cancel()
		_ = room.WaitRoom(ctx)
		r.reportedTopics.report(reportedTopic{k, from}, noneSlow)
	})
}

// report sends the state of t's local subscribers to the publisher's router if it has changed, and returns the previous
// state.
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
	report.send(t.publisher, t.topicKey)
	return before
}
