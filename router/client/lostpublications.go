package client

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// outcomeGrace is how long a stop waits for the done functions of the publications that it has ended.
const outcomeGrace = time.Second

// lostPublications records the failures of Client.GoPublish that no done function gets.
type lostPublications struct {
	log errorLog

	mu    sync.Mutex
	first error
	// signaled ends with the signal that stops Service.Main. It is nil without Main.
	signaled context.Context
}

// onlyLogUntil keeps failures out of the result of the stop until signaled ends. A service must not fail at its stop for an
// outage weeks earlier.
func (l *lostPublications) onlyLogUntil(signaled context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.signaled = signaled
}

// record takes the outcome of a publication.
func (l *lostPublications) record(topic string, err error) {
	if err == nil {
		return
	}
	l.log.write("WAMP publication failed", topic, err)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.first == nil && (l.signaled == nil || l.signaled.Err() != nil) {
		// err is not wrapped, because programs take context.Canceled and ErrClosed for a regular stop.
		l.first = errors.New("a publication to " + topic + " that was not awaited has failed: " + err.Error())
	}
}

func (l *lostPublications) err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.first
}

// finishPublications waits until the publications of a closed client have passed on their outcomes, since the process may exit
// next. It returns the first failure that no done function got. earlier is the counter that the stop has replaced.
func (c *Client) finishPublications(earlier *atomic.Int64) error {
	later := c.openPublications.Swap(new(atomic.Int64))
	waitWhile(outcomeGrace, func() bool { return earlier.Load() > 0 || later.Load() > 0 })
	return c.lostPublications.err()
}
