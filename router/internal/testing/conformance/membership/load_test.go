package membership_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// rotated is the procedure whose round-robin order is checked.
	rotated = "com.rotate"
	// answerWait is how long a request may stay unanswered.
	answerWait = waiting.RouteWait + 5*time.Second
)

var errNoAnswer = errors.New("no answer")

// load has a caller and a callee at every router, and knows which faults excuse their failures.
type load struct {
	c       *cluster
	ctx     context.Context
	cancel  func()
	workers sync.WaitGroup
	// registering counts the goroutines that register the lasting procedures.
	registering sync.WaitGroup
	// turn makes the callees of first and last register one after the other, so that their order is known.
	turn chan struct{}

	mu       sync.Mutex
	rng      *rand.Rand
	clients  map[int]*clients // by router
	lists    map[string]list  // by URI
	serial   int64            // numbers the callees and the short-lived procedures
	rotation judge.Rotation
	// troubles are the ongoing faults that have been reported to the rotation check.
	troubles []history.Op
	// faulty holds the routers that have a fault, and apart those that a split has cut off. Both are empty without a fault.
	faulty, apart map[int]bool
	// faultChanges lets a request detect a fault that began or ended while it was open.
	faultChanges int
	// mustSucceed is true if calls of procedures with several callees must succeed even during faults.
	mustSucceed bool
}

// clients are the sessions at one router, from its start until it stops.
type clients struct {
	router int
	// retired ends when the router is about to stop, or when the load ends.
	retired context.Context
	retire  func()
	crashed atomic.Bool
	// connected is closed when the sessions have joined, or will never join. caller and callee do not change after that.
	connected      chan struct{}
	caller, callee *wamptest.Client
	// rotating is the number of the callee of rotated, or 0. load.mu guards it.
	rotating int64
}

// callee is a registration. It answers each call with its number.
type callee struct {
	number int64
	at     *clients
	id     wamp.ID
}

// list holds a procedure's registrations as the clients have seen them.
type list struct {
	// callees are in the order of their REGISTERED.
	callees []callee
	// pending counts the unanswered REGISTERs, and changes all changes of the list.
	pending, changes int
}

func newLoad(c *cluster) *load {
	ctx, cancel := context.WithCancel(context.Background())
	return &load{
		c: c, ctx: ctx, cancel: cancel, turn: make(chan struct{}, 1), rng: rand.New(rand.NewPCG(c.seed, 2)),
		clients: map[int]*clients{}, lists: map[string]list{}, faulty: map[int]bool{}, apart: map[int]bool{},
	}
}

// begin starts the cluster-wide load: the round-robin caller, new procedures, and contests for single registrations.
func (l *load) begin() {
	l.every(l.ctx, 5*time.Millisecond, l.callRotation)
	l.every(l.ctx, 200*time.Millisecond, l.callNewProcedure)
	l.every(l.ctx, 500*time.Millisecond, l.raceSingleRegistration)
}

// stop ends the load, and waits for the answers to its requests.
func (l *load) stop() {
	l.cancel()
	l.workers.Wait()
	l.registering.Wait()
}

// every calls do at random intervals around d, until ctx ends.
func (l *load) every(ctx context.Context, d time.Duration, do func()) {
	l.workers.Go(func() {
		for {
			select {
			case <-time.After(d/2 + time.Duration(l.randomBelow(int(d)))):
				do()
			case <-ctx.Done():
				return
			}
		}
	})
}

// connect starts the clients of a router as soon as it is ready.
func (l *load) connect(router int) {
	at := &clients{router: router, connected: make(chan struct{})}
	at.retired, at.retire = context.WithCancel(l.ctx)
	l.mu.Lock()
	l.clients[router] = at
	l.mu.Unlock()
	l.registering.Add(1)
	l.workers.Go(func() {
		defer l.registering.Done()
		defer close(at.connected)
		for len(l.c.Router(router).Missing()) > 0 {
			time.Sleep(10 * time.Millisecond)
			if at.retired.Err() != nil {
				return
			}
		}
		at.caller = l.c.Join(router)
		at.callee = l.c.Join(router)
		at.callee.On(wamp.Unregistered, func(*wamptest.Message) {}) // A healed split revokes one of two single registrations.
		for uri, invoke := range map[string]string{
			rotated: "roundrobin", "com.first": "first", "com.last": "last", "com.random": "random", ownProcedure(router): "first",
		} {
			l.registering.Go(func() { l.keepRegistered(at, uri, invoke) })
		}
		l.every(at.retired, 20*time.Millisecond, func() { l.callRandomProcedure(at) })
	})
}

func ownProcedure(router int) string { return fmt.Sprint("com.own", router) }

// awaitCallees waits until the lasting procedures of all routers are registered.
func (l *load) awaitCallees() { l.registering.Wait() }

// retire ends the new requests at a router that is about to stop, and removes its callees from the lists.
func (l *load) retire(router int) {
	at := l.clientsAt(router)
	at.retire()
	<-at.connected
	l.mu.Lock()
	defer l.mu.Unlock()
	for uri, known := range l.lists {
		known.callees = slices.DeleteFunc(slices.Clone(known.callees), func(c callee) bool { return c.at == at })
		known.changes++
		l.lists[uri] = known
	}
}

// disconnect ends the clients of a router that has stopped.
func (l *load) disconnect(router int) {
	at := l.clientsAt(router)
	l.mu.Lock()
	if at.rotating != 0 {
		l.rotation.Add(history.Op{Kind: history.Unregister, Callee: at.rotating, Start: l.now(), End: l.now()})
	}
	l.mu.Unlock()
	if at.callee != nil {
		at.caller.Kill()
		at.callee.Kill()
	}
}

func (l *load) clientsAt(router int) *clients {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.clients[router]
}

// serving returns the clients that make new requests, in the order of their routers.
func (l *load) serving() (serving []*clients) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, router := range slices.Sorted(maps.Keys(l.clients)) {
		at := l.clients[router]
		if isClosed(at.connected) && at.retired.Err() == nil {
			serving = append(serving, at)
		}
	}
	return serving
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// randomClients returns the clients at a random router, or nil if none make new requests.
func (l *load) randomClients() *clients {
	serving := l.serving()
	if len(serving) == 0 {
		return nil
	}
	return serving[l.randomBelow(len(serving))]
}

func (l *load) randomBelow(n int) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rng.IntN(n)
}

func (l *load) nextSerial() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.serial++
	return l.serial
}

// now returns the current time in the unit of history.Op.
func (l *load) now() int64 { return int64(time.Since(l.c.began)) }

func (l *load) list(uri string) list {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lists[uri]
}

// keepRegistered registers a lasting procedure, and retries after each refusal.
func (l *load) keepRegistered(at *clients, uri, invoke string) {
	for at.retired.Err() == nil && !l.registerListed(at, uri, invoke) {
		time.Sleep(100 * time.Millisecond)
	}
}

// registerListed registers a procedure, records it in the procedure's list, and reports whether it succeeded.
func (l *load) registerListed(at *clients, uri, invoke string) bool {
	if invoke == "first" || invoke == "last" {
		l.turn <- struct{}{}
		defer func() { <-l.turn }()
	}
	l.mu.Lock()
	known := l.lists[uri]
	known.pending++
	known.changes++
	l.lists[uri] = known
	l.mu.Unlock()

	start := l.now()
	registered, err := l.register(at, uri, invoke)

	l.mu.Lock()
	defer l.mu.Unlock()
	known = l.lists[uri]
	known.pending--
	known.changes++
	if err == nil && at.retired.Err() == nil {
		known.callees = append(slices.Clone(known.callees), registered)
	}
	l.lists[uri] = known
	if err == nil && uri == rotated && !isClosed(at.callee.Done()) {
		at.rotating = registered.number
		l.rotation.Add(history.Op{Kind: history.Register, Callee: registered.number, Replica: name(at.router), Start: start, End: l.now()})
	}
	return err == nil
}

// register registers a callee that answers after a short delay.
func (l *load) register(at *clients, uri, invoke string) (callee, error) {
	number := l.nextSerial()
	// The delay is never zero: in a synctest bubble, a timer without a delay runs on the runtime's stack, where the
	// race detector may crash.
	delay := time.Duration(1+number%8) * 500 * time.Microsecond
	reply := at.callee.StartRegister(uri, map[string]any{"invoke": invoke}, func(invocation *wamptest.Message) {
		time.AfterFunc(delay, func() { at.callee.Yield(invocation, fmt.Sprint(number)) })
	})
	answer, err := l.await(at, at.callee, reply, "registering "+uri)
	if err != nil {
		return callee{}, err
	}
	return callee{number: number, at: at, id: answer.ID}, nil
}

// unregister ends a registration. An error is ignored, since the registration may have been revoked, or its session ended.
func (l *load) unregister(c callee) {
	_ = c.at.callee.Unregister(c.id)
}

// call returns the number of the callee that answers a call.
func (l *load) call(at *clients, uri string) (int64, error) {
	answer, err := l.await(at, at.caller, at.caller.StartCall(uri), "calling "+uri)
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(answer.Args[0].(string), 10, 64)
}

// await returns the answer to a request, or errNoAnswer. Only a router that crashes may leave a request unanswered.
func (l *load) await(at *clients, session *wamptest.Client, reply <-chan *wamptest.Message, request string) (*wamptest.Message, error) {
	var answer *wamptest.Message
	select {
	case answer = <-reply:
	case <-session.Done():
	case <-time.After(answerWait):
		l.c.failf("%s: %s got no answer within %v", name(at.router), request, answerWait)
		return nil, errNoAnswer
	}
	switch {
	case answer == nil && !at.crashed.Load():
		l.c.failf("%s: the session ended while %s", name(at.router), request)
		return nil, errNoAnswer
	case answer == nil:
		return nil, errNoAnswer
	case answer.Type == wamp.Error:
		return nil, &wamptest.Err{URI: answer.URI, Args: answer.Args}
	}
	return answer, nil
}
