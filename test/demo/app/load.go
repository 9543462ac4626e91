package app

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/gammazero/nexus/v3/client"
)

// loadPause is each caller's pause between an answer and its next call. loadWorkMS is the callee's work for each call, so that a few
// calls are in flight at any time.
const (
	loadPause  = 3 * time.Millisecond
	loadWorkMS = 2
)

// Load holds the outcomes of the calls of many callers.
type Load struct {
	Calls   int            `json:"calls"`
	Results int            `json:"results"`
	Errors  map[string]int `json:"errors,omitempty"` // the number of failed calls for each error URI
	// Unanswered calls ended in neither RESULT nor ERROR: the connection was lost, or ten
	// seconds passed.
	Unanswered int `json:"unanswered"`
	// Resent counts the calls that were sent again on the next connection, because the router had sent GOODBYE before it began them.
	// Each counts as one call.
	Resent int `json:"resent,omitempty"`
	// Callees counts the RESULTs of each callee.
	Callees map[string]int `json:"callees"`
	// LongestGap is the longest time between two RESULTs, over all callers.
	LongestGap time.Duration `json:"longestGap"`
}

// LoadEvent is a line that `wamp-demo load` prints. It names a callee that has answered for the first time, or holds the final totals.
type LoadEvent struct {
	Callee string `json:"callee,omitempty"`
	Sum    *Load  `json:"sum,omitempty"`
}

// Failed returns the number of calls that were answered by ERROR.
func (l Load) Failed() int {
	n := 0
	for _, count := range l.Errors {
		n += count
	}
	return n
}

// Call calls procedure continuously, with callersEach callers at every router, until stop is closed. It then waits for the last answer.
// A caller that loses its connection reconnects to its own router or to the next available one. newcomer is called at once, and in
// order, for each callee that answers for the first time.
func Call(ctx context.Context, routers Routers, procedure string, callersEach int, stop <-chan struct{}, newcomer func(callee string)) (Load, error) {
	l := loader{Errors: map[string]int{}, Callees: map[string]int{}, newcomer: newcomer}
	var all sync.WaitGroup
	var callers []*caller
	for range callersEach {
		// Each caller gets its own session, because the library does not keep the ids of concurrent calls in one session in order.
		sessions, leave, err := routers.joinAll(ctx)
		if err != nil {
			return Load{}, err
		}
		defer leave()
		for i, s := range sessions {
			callers = append(callers, &caller{loader: &l, routers: routers, at: i, session: s})
		}
	}
	for _, c := range callers {
		all.Go(func() {
			c.run(ctx, procedure, stop)
			_ = c.session.Close()
		})
	}
	all.Wait()
	return l.Load, nil
}

type loader struct {
	mu sync.Mutex
	Load
	last     time.Time // the time of the last RESULT
	newcomer func(callee string)
}

// caller makes one call after the other.
type caller struct {
	*loader
	routers Routers
	at      int // the index of the router that the caller is connected to
	session *client.Client
}

func (c *caller) run(ctx context.Context, procedure string, stop <-chan struct{}) {
	for {
		select {
		case <-stop:
			return
		case <-ctx.Done():
			return
		case <-time.After(loadPause):
		}
		callee, err := call(ctx, c.session, procedure, loadWorkMS)
		for err != nil && c.receivedGoodbye(err) && c.reconnect(ctx) {
			c.resent()
			callee, err = call(ctx, c.session, procedure, loadWorkMS)
		}
		c.answered(callee, err)
		if !c.session.Connected() && !c.reconnect(ctx) {
			return
		}
	}
}

// receivedGoodbye reports whether the router has sent GOODBYE, in which case the failed call can be resent. A router sends GOODBYE
// only to a caller without open calls, so it never started a call that crossed that message. It refuses a held call just
// before.
func (c *caller) receivedGoodbye(err error) bool {
	if answer, ok := errors.AsType[client.RPCError](err); ok && answer.Err.Error == "wamp.error.unavailable" {
		select {
		case <-c.session.Done():
		case <-time.After(time.Second):
		}
	}
	return c.session.RouterGoodbye() != nil
}

// reconnect reconnects the caller. It returns false if ctx ends first.
func (c *caller) reconnect(ctx context.Context) bool {
	_ = c.session.Close()
	for ; ctx.Err() == nil; c.at = (c.at + 1) % len(c.routers.Names) {
		s, err := c.routers.Join(ctx, c.routers.Names[c.at])
		if err == nil {
			c.session = s
			return true
		}
		select {
		case <-ctx.Done():
		case <-time.After(reconnectEvery):
		}
	}
	return false
}

func (l *loader) resent() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.Resent++
}

func (l *loader) answered(callee string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.Calls++
	var answer client.RPCError
	switch {
	case err == nil:
		now := time.Now()
		if !l.last.IsZero() {
			l.LongestGap = max(l.LongestGap, now.Sub(l.last))
		}
		l.last = now
		l.Results++
		l.Callees[callee]++
		if l.Callees[callee] == 1 {
			l.newcomer(callee)
		}
	case errors.As(err, &answer):
		l.Errors[string(answer.Err.Error)]++
	default:
		l.Unanswered++
	}
}
