package broker

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
)

// A device can reconnect and publish "online" before the routers notice that its earlier connection is dead. The testament of
// that connection would then have the last word. An older session with the same authid and topic may just as well be another
// client, whose testament must not be lost. Only a ping tells them apart.
//
// So a session that adds a testament sends an Announcement to all routers, and its call waits for their answers. Each router pings
// the older sessions with that authid and a testament on that topic, and ends those that stay silent. It answers when their
// testaments have been delivered. successors.go deals with the sessions of a router that could not be asked.

const (
	// predecessorTimeout is how long an older session may leave the ping unanswered.
	predecessorTimeout = 5 * time.Second
	// maxPredecessors is how many sessions of a testatorGroup a router pings, since thousands may share an authid and a topic.
	maxPredecessors = 4
	// leavePollInterval is how often a router checks whether an ending session has published its testaments.
	leavePollInterval = 5 * time.Millisecond
)

// Announcement describes a session that has added a testament.
type Announcement struct {
	Topic string `json:"topic"`
	// Client is the hash of the session's authid, and 0 for all anonymous clients.
	Client uint64 `json:"client"`
	// JoinedAt is when the session joined, in Unix microseconds.
	JoinedAt uint64 `json:"joinedAt"`
	// Traits holds the hash of the testament's payload, and then that of the client's instance name if it has one. They find a
	// client's older session among many that share its authid.
	Traits []uint64 `json:"traits"`
}

// isOtherInstance reports whether two sessions both name their instance, and differ in that name and in their testament. Their
// program has thereby declared them different clients, so one may block while the other starts.
func (a *Announcement) isOtherInstance(other *Announcement) bool {
	return len(a.Traits) == 2 && len(other.Traits) == 2 && a.Traits[0] != other.Traits[0] && a.Traits[1] != other.Traits[1]
}

// testatorGroup identifies the sessions of an authid that have a testament on a topic. If trait is not 0, they share it too.
type testatorGroup struct {
	topic         string
	client, trait uint64
}

func (a *Announcement) widestGroup() testatorGroup {
	return testatorGroup{topic: a.Topic, client: a.Client}
}

func (a *Announcement) groups() []testatorGroup {
	groups := []testatorGroup{a.widestGroup()}
	for _, trait := range a.Traits {
		groups = append(groups, testatorGroup{topic: a.Topic, client: a.Client, trait: trait})
	}
	return groups
}

// newAnnouncement returns the Announcement of the session's first testament on a topic.
func (c *Client) newAnnouncement(topic string, args, kwargs []byte) Announcement {
	a := Announcement{Topic: topic, Client: c.authIDHash(), JoinedAt: c.joinedAt}
	a.Traits = []uint64{xxhash.Sum64(slices.Concat(args, kwargs)) | 1}
	if name := c.session.Identity.Instance; name != "" {
		a.Traits = append(a.Traits, xxhash.Sum64String(name)|1)
	}
	return a
}

// Announcement returns what other routers need to know of the session's testament on a topic, which must exist.
func (c *Client) Announcement(topic string) *Announcement {
	return &c.findTestamentTopic(topic).announcement
}

// testators indexes the sessions of this router that have testaments.
type testators struct {
	mu      sync.Mutex
	byGroup map[testatorGroup]*testatorList
	// checks holds the running check of each session, which all announcements share.
	checks map[*Client]*silenceCheck
}

// silenceCheck is one ping of a session.
type silenceCheck struct {
	done chan struct{}
	// dropped is true if the session has stayed silent. It is set before done is closed.
	dropped bool
}

// testator is a session with its testament on one topic.
type testator struct {
	client       *Client
	announcement *Announcement
}

type testatorList struct {
	// newest holds the last sessions that have entered the group. count includes the earlier ones.
	newest []testator
	count  int
	// askedUpTo is the greatest Announcement.JoinedAt that this router has answered. It is set only in the widest group.
	askedUpTo uint64
}

func (all *testators) add(c *Client, a *Announcement) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byGroup == nil {
		all.byGroup = map[testatorGroup]*testatorList{}
	}
	for _, group := range a.groups() {
		list := all.byGroup[group]
		if list == nil {
			list = &testatorList{}
			all.byGroup[group] = list
		}
		list.count++
		// The session that is added is not its own predecessor, so there is room for one more.
		if len(list.newest) > maxPredecessors {
			list.newest = slices.Delete(list.newest, 0, 1)
		}
		list.newest = append(list.newest, testator{client: c, announcement: a})
	}
}

func (all *testators) remove(c *Client, topics []*testamentTopic) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, t := range topics {
		for _, group := range t.announcement.groups() {
			list := all.byGroup[group]
			list.newest = slices.DeleteFunc(list.newest, func(other testator) bool { return other.client == c })
			list.count--
			if list.count == 0 {
				delete(all.byGroup, group)
			}
		}
	}
	if len(all.byGroup) == 0 {
		all.byGroup = nil // a map does not shrink
	}
}

// olderThan returns the sessions that the announced one may have replaced.
func (all *testators) olderThan(a *Announcement) (older []*Client) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, group := range a.groups() {
		list := all.byGroup[group]
		if list == nil {
			continue
		}
		for _, t := range list.newest {
			if t.client.joinedAt < a.JoinedAt && !a.isOtherInstance(t.announcement) && !slices.Contains(older, t.client) {
				older = append(older, t.client)
			}
		}
	}
	return older
}

// noteAnswered records that the announced session has replaced none of the remaining sessions of this router.
func (all *testators) noteAnswered(a *Announcement) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if list := all.byGroup[a.widestGroup()]; list != nil {
		list.askedUpTo = max(list.askedUpTo, a.JoinedAt)
	}
}

// askedUpTo returns publisherIdentity.askedUpTo for a session's testaments on t.
func (all *testators) askedUpTo(t *testamentTopic) uint64 {
	all.mu.Lock()
	defer all.mu.Unlock()
	return max(t.addedAt, all.byGroup[t.announcement.widestGroup()].askedUpTo)
}

// EndSilentPredecessors pings the sessions of this router that the announced one may have replaced, and ends those that do not
// answer. It returns when their testaments have reached the other routers, or when ctx ends.
func (b *Broker) EndSilentPredecessors(ctx context.Context, a *Announcement) {
	var pings sync.WaitGroup
	for _, older := range b.testators.olderThan(a) {
		pings.Go(func() { older.endIfSilent(ctx) })
	}
	pings.Wait()
	b.testators.noteAnswered(a)
	if b.hadPublisher.Load() { // the testament of a session that has just ended may be in transit too
		b.realm.AwaitDelivery(a.Topic, false)
	}
}

// endIfSilent ends the session unless it answers a ping. If the session ends for any reason, endIfSilent waits until it has published
// its testaments. It may be called from any goroutine.
func (c *Client) endIfSilent(ctx context.Context) {
	s := c.session
	check := c.broker.testators.check(c)
	select {
	case <-check.done:
	case <-ctx.Done():
		return
	}
	if !check.dropped && s.Open() && s.Context().Err() == nil {
		return
	}
	for c.testaments.Load() != nil && ctx.Err() == nil {
		time.Sleep(leavePollInterval)
	}
}

// check returns the running check of a session, and starts one if there is none.
func (all *testators) check(c *Client) *silenceCheck {
	all.mu.Lock()
	defer all.mu.Unlock()
	if running := all.checks[c]; running != nil {
		return running
	}
	if all.checks == nil {
		all.checks = map[*Client]*silenceCheck{}
	}
	started := &silenceCheck{done: make(chan struct{})}
	all.checks[c] = started
	go func() {
		defer close(started.done)
		started.dropped = c.dropIfSilent()
		all.mu.Lock()
		defer all.mu.Unlock()
		delete(all.checks, c)
	}()
	return started
}

// dropIfSilent closes the session's connection unless it answers a ping, and reports whether it did.
func (c *Client) dropIfSilent() bool {
	// The silence does not count while the router does not read the connection.
	ctx, cancel := context.WithTimeout(c.session.Context(), 2*predecessorTimeout)
	defer cancel()
	conn := c.session.Liveness()
	if conn == nil || !c.session.Open() || !liveness.StaysSilent(ctx, conn, predecessorTimeout) {
		return false
	}
	conn.Drop(fmt.Sprintf("a newer session has a testament on the same topic, and this one did not answer a ping within %v", predecessorTimeout))
	return true
}
