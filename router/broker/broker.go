package broker

import (
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/base/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/base/loglimit"
	"github.com/wamp-operator/wamp-operator/router/pattern"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Realm is the part of the cluster that a broker uses. *cluster.Realm implements it.
type Realm interface {
	Subscribe(s cluster.Subscription, done func(id wamp.ID))
	Unsubscribe(s cluster.Subscription)
	Publish(e *cluster.Event)
	SetTestament(t cluster.Testament)
	RemoveTestament(session wamp.ID, number uint64)
}

// Config configures the broker of one realm on one replica.
type Config struct {
	// Name of the realm.
	Name  string
	Realm Realm
	// Access is the current rules of the realm, for events whose publisher has left.
	Access *atomic.Pointer[auth.Realm]
	Limits Limits
	// Logger logs events that cannot be delivered. Default: none.
	Logger *slog.Logger
}

// Broker is the broker of one realm on this replica.
type Broker struct {
	name   string
	realm  Realm
	access *atomic.Pointer[auth.Realm]
	limits Limits

	// Subscriptions by topic. Publishers read them without mu, which is held to change them.
	mu           sync.Mutex
	topics       sync.Map // string: *topic
	patterns     pattern.Index[*topic]
	patternCount atomic.Int32
	byPattern    map[topicName]*topic

	// watched are the topics of Watch.
	watched    atomic.Pointer[watched]
	exporter   atomic.Pointer[func(*cluster.Event)] // see SetExport
	evict      func(Eviction)                       // see OnEviction
	retained   retained
	losses     retainedLosses
	history    atomic.Pointer[history]
	historyIDs atomic.Pointer[historyIDs]
	memory     *budget.Budget // of retained events and history
	clock      clock
	journal    journal
	pins       pins
	turns      turns
	evictions  evictions
	departures departures
	successors successors
	counts     counts
	log        *slog.Logger
	lines      [reasons]loglimit.Limit // of the log

	malformedLines loglimit.Limit // see refuseOptions
	optionNotes    loglimit.Once

	hadPublisher atomic.Bool // a session has published, or left a testament; see newrules.go
}

// New returns the broker of a realm.
func New(c Config) *Broker {
	b := &Broker{name: c.Name, realm: c.Realm, access: c.Access, limits: c.Limits.withDefaults(), byPattern: map[topicName]*topic{}, log: c.Logger}
	if b.log == nil {
		b.log = slog.New(slog.DiscardHandler)
	}
	b.memory = b.limits.Store.join(b)
	b.retained.init(b.limits, b.noteLoss, b.memory)
	b.journal.origin = rand.Uint32() | 1
	b.journal.began = time.Now()
	b.pins.changed.L = &b.pins.mu
	b.turns = newTurns()
	b.SetHistory(nil)
	return b
}

// watched are topics whose events reach every replica, and what is called there for each event.
type watched struct {
	topics map[string]bool
	call   func()
}

// Watch sets topics whose events reach every replica. call is called there for each event, and must
// return quickly.
func (b *Broker) Watch(topics map[string]bool, call func()) {
	if len(topics) == 0 {
		b.watched.Store(nil)
		return
	}
	b.watched.Store(&watched{topics, call})
}

// Client is the broker's state of one session: its subscriptions, publications and testaments. Its
// methods belong to the goroutine that reads the connection, except for Revoke, Recheck and
// EndSubscriptions.
type Client struct {
	broker  *Broker
	session *session.Session

	// These fields belong to the reading goroutine: the event for the cluster and its buffers, so
	// that a publication costs no allocation.
	event   cluster.Event
	details []byte
	options []byte
	// publisher is nil before the first publication.
	publisher *fanout.Publisher

	testaments    atomic.Pointer[testaments] // nil before the first
	hasTestaments atomic.Bool                // for other goroutines
	retainedEarly uint8                      // see earlyRetained
	joined        uint64                     // see author

	// mu is held across the calls of Realm.Subscribe and Unsubscribe, so that the cluster gets
	// those of one session in order.
	mu            sync.Mutex
	subscriptions map[topicName]*subscription
	byID          map[wamp.ID]*subscription
	uris          *budget.URIs // of the subscriptions; nil before the first

	late lateAnswers
}

// Join returns the broker's state of a new session.
func (b *Broker) Join(s *session.Session) *Client {
	return &Client{broker: b, session: s, joined: uint64(time.Now().UnixMicro())}
}

// Forget drops all references to the last message.
func (c *Client) Forget() { c.event, c.details, c.options = cluster.Event{}, nil, nil }

// EndSubscriptions ends all subscriptions of the session. When it returns, no further event is sent
// to the client. The cluster removes the session elsewhere. It may be called from any goroutine;
// Leave follows.
func (c *Client) EndSubscriptions() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.subscriptions {
		c.broker.end(s, true)
	}
	c.subscriptions = nil
	c.byID = nil
	c.uris.Close()
	c.uris = nil
}

// Leave ends all subscriptions of a session that has ended, and publishes its testaments.
func (c *Client) Leave() {
	c.EndSubscriptions()
	c.publishTestaments()
}

// Event handles an event from another replica: it delivers it to the subscribers on this replica,
// and stores it if it is retained or part of a history. It waits for no client. When a subscriber is slow,
// it returns what the publisher should wait for before its next event.
func (b *Broker) Event(e *cluster.Event) cluster.Waiter {
	switch e.Topic {
	case summaryTopic:
		b.announced(e.Options)
		return nil
	case evictionTopic:
		b.evicted(e)
		return nil
	}
	o, err := parseForDelivery(e.Options, b.rules())
	if err != nil {
		return nil // other replicas only forward valid options
	}
	o.remote = true
	var readers backpressure
	if !b.unlessSucceeded(e, o.retain, func() { readers, _ = b.deliverKeepingState(e, &o, nil) }) && o.recorded {
		b.record(e, 0) // the journal of its origin must have no hole
	}
	if readers.slow != nil && !readers.slow.throttle.Exhausted() {
		return readers
	}
	return nil
}

// PublishLocal delivers an event of the router itself to the subscribers on this replica, except
// for those in exclude.
func (b *Broker) PublishLocal(topic string, payload wamp.Payload, exclude ...wamp.ID) {
	b.deliver(&cluster.Event{Topic: topic, Publication: wamp.RandomID(), Payload: payload}, &options{audience: &audience{exclude: exclude}}, nil)
}
