package broker

import (
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Realm is the part of the cluster that a broker uses. *cluster.Realm implements it.
type Realm interface {
	Subscribe(s cluster.Subscription, done func(id wamp.ID))
	Unsubscribe(s cluster.Subscription)
	Publish(e *events.Event)
	SetTestament(t cluster.Testament)
	RemoveTestament(session wamp.ID, number uint64)
	AbsentSince() time.Time
	ConfirmRevocation() error
	NewSubscriptionID(match wamp.Match, topic string) wamp.ID
	AnswerVia() *backlog.Via
	Session(id wamp.ID) (registry.SessionInfo, bool)
	Members() (self string, others map[string]string)
	AwaitDelivery(topic string, calls bool)
}

// Config configures the broker of one realm on one replica.
type Config struct {
	// Name of the realm.
	Name string
	// Namespace is that of the WampRealm.
	Namespace string
	Realm     Realm
	// Access points to the realm's current permissions. They are used to authorize events whose publisher has left.
	Access *atomic.Pointer[auth.Realm]
	Limits Limits
	// Logger logs events that cannot be delivered. Default: none.
	Logger *slog.Logger
}

// Broker is the broker of one realm on this replica.
type Broker struct {
	name      string
	namespace string
	realm     Realm
	access    *atomic.Pointer[auth.Realm]
	limits    Limits
	began     time.Time

	// mu serializes changes to the following indexes of subscribed topics and patterns. Publishers read topics, patterns and
	// patternCount without it.
	mu           sync.Mutex
	topics       sync.Map // maps an exact URI to its *topic
	patterns     pattern.Index[*topic]
	patternCount atomic.Int32
	byPattern    map[topicName]*topic

	// topicWatch holds the topics and the callback that were passed to Watch, or nil.
	topicWatch       atomic.Pointer[topicWatch]
	exporter         atomic.Pointer[func(*events.Event)] // receives events for webhooks; see SetExport
	evict            func(Eviction)                      // ends clients; see OnEviction
	revocations      revocationLog
	retained         retained
	retainedLosses   retainedLosses
	history          atomic.Pointer[history]
	historyIDs       atomic.Pointer[historyIDs]
	memory           *budget.Budget // the budget for retained events and the history
	clock            clock
	sequencer        sequencer
	replays          historyReplays
	readPermits      readSemaphore
	droppedEvents    dropLog
	peerTracker      peerTracker
	testators        testators
	recentPublishers recentPublishers
	counts           counts
	log              *slog.Logger
	logLimits        [reasons]loglimit.Limit // rate limits for logging dropped events, one per Reason

	refusalLogLimit    loglimit.Limit // rate limit for logging refused publications
	testamentLogLimit  loglimit.Limit // rate limit for logging testaments that are not published
	revocationLogLimit loglimit.Limit // rate limit for logging revocations of which the subscriber is not notified
	historyLogLimit    loglimit.Limit // rate limit for logging events that are too large for the history
	optionWarnings     loglimit.Once

	unappliedOptionLogLimit loglimit.Limit // rate limit for logging events that are published without an option

	// hadPublisher is true once a local session has published or added a testament. From then on, this router notifies the
	// others when it starts to keep an event history for further topics, because it may have published events on them
	// without recording them; see newrules.go.
	hadPublisher atomic.Bool
}

// New returns the broker of a realm.
func New(c Config) *Broker {
	b := &Broker{
		name: c.Name, namespace: c.Namespace, realm: c.Realm, access: c.Access, limits: c.Limits.withDefaults(),
		byPattern: map[topicName]*topic{}, log: c.Logger,
	}
	if b.log == nil {
		b.log = slog.New(slog.DiscardHandler)
	}
	b.began = time.Now()
	b.memory = b.limits.Store.join(b)
	b.retained.init(b.limits, b.noteLoss, b.memory)
	b.sequencer.ownRouterID = rand.Uint32() | 1
	b.sequencer.began = time.Now()
	b.replays.changed.L = &b.replays.mu
	b.readPermits = newReadSemaphore()
	b.SetHistory(nil)
	return b
}

// topicWatch holds the arguments of Broker.Watch: a set of topics, and the function to call for each event on them.
type topicWatch struct {
	topics map[string]bool
	call   func()
}

// Watch makes the events on topics revocations, which reach every router, and runs the callback for each such event on this
// router. The callback must return quickly. Watch replaces the topics of an earlier Watch.
func (b *Broker) Watch(topics map[string]bool, call func()) {
	if len(topics) == 0 {
		b.topicWatch.Store(nil)
		return
	}
	b.topicWatch.Store(&topicWatch{topics, call})
}

// Client is the broker's state of one session: its subscriptions, publications and testaments. Only the goroutine that reads
// the session's connection may call its methods, unless a method's comment says otherwise.
type Client struct {
	broker  *Broker
	session *session.Session

	// event and the buffers details and options are reused for each PUBLISH, so that a publication needs no allocation. Only
	// the goroutine that reads the connection uses them.
	event   events.Event
	details []byte
	options []byte
	// publisher holds the session's flow-control state for publishing. It is nil before the first PUBLISH.
	publisher *fanout.Publisher

	testaments    atomic.Pointer[testaments] // nil until the session adds a testament
	hasTestaments atomic.Bool                // lets other goroutines check whether testaments exist
	// retainedWithoutTestament counts the session's retained events on topics where it has no testament yet. Only the first few
	// (maxTaggedWithoutTestament) are tagged with the session's identity, in case a testament follows.
	retainedWithoutTestament uint8
	joinedAt                 uint64 // when the session joined, in Unix microseconds

	// mu guards the session's subscriptions. It is held across Realm.Subscribe and Realm.Unsubscribe, so that the cluster
	// receives one session's changes in order.
	mu            sync.Mutex
	subscriptions map[topicName]*subscription
	byID          map[wamp.ID]*subscription
	// uris charges the subscriptions' URIs to the memory budget. It is nil before the first subscription.
	uris *budget.URIs

	subscribedQueue subscribedQueue
	// reservedBytes is the sum of subscribeRequest.reservedBytes over the session's unanswered requests.
	reservedBytes atomic.Int64
	// subscriberKeyHash identifies the client across its sessions, or is 0; see ownevents.go.
	subscriberKeyHash atomic.Uint64
}

// Join returns the broker's state of a new session.
func (b *Broker) Join(s *session.Session) *Client {
	return &Client{broker: b, session: s, joinedAt: uint64(time.Now().UnixMicro())}
}

// Forget drops the client's references to its last PUBLISH message, so that the memory can be freed.
func (c *Client) Forget() { c.event, c.details, c.options = events.Event{}, nil, nil }

// EndSubscriptions ends all subscriptions of the session. When it returns, no further event is sent to the client. It does
// not remove the session from the cluster's registry. It may be called from any goroutine, and Leave must be called
// afterwards.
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

// Event delivers an event from another router to the local subscribers, and stores it if it is retained or part of a
// history. It never waits for a client. If a subscriber is slow, it returns a Waiter on which the publisher should wait
// before its next event; otherwise nil.
func (b *Broker) Event(e *events.Event) events.Waiter {
	switch e.Topic {
	case historySummaryTopic:
		b.handleAnnouncement(e.Options)
		return nil
	case evictionTopic:
		b.revoke(&revocation{id: e.Publication, at: time.Now(), eviction: parseEviction(e.Options)}, true)
		return nil
	case revocationTopic:
		b.receiveRevocationCopy(e)
		return nil
	}
	o, err := parseForDelivery(e.Options, b.rules())
	if err != nil {
		return nil // other replicas only forward valid options
	}
	o.remote = true
	var pressure backpressure
	if !b.unlessSuperseded(e, o.retain, live, func() { pressure, _ = b.deliverKeepingNewerRetained(e, &o, nil) }) && o.inHistory {
		// A newer session has made the event obsolete, so it was not delivered. The event history still needs its position, or
		// it would show a gap in the events from the publisher's router.
		b.record(placeholderFor(e), 0, nil)
	}
	if pressure.slow != nil && !pressure.slow.throttle.Exhausted() {
		return pressure
	}
	return nil
}

// PublishLocal delivers an event that the router itself has generated to the local subscribers, except for the sessions in
// exclude, which must be sorted.
func (b *Broker) PublishLocal(topic string, payload wamp.Payload, exclude ...wamp.ID) {
	b.deliver(&events.Event{Topic: topic, Publication: wamp.RandomID(), Payload: payload}, &options{audience: &audience{exclude: exclude}}, nil)
}
