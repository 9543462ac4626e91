package load

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

const (
	// pathSize is the payload size of a call in bytes. It is large enough to need several packets.
	pathSize = 3000
	// The calls overlap, because each lasts longer than the interval between them. So a call is open whenever a link
	// breaks.
	pathDuration = 500 * time.Millisecond
	pathInterval = 200 * time.Millisecond
)

// ErrUnanswered is the error of a call that got neither a RESULT nor an ERROR.
var ErrUnanswered = errors.New("no answer")

// Paths keeps calls open between every pair of replicas. Unlike the clients of Lanes, its clients never move to another
// replica.
type Paths struct {
	w       *World
	clients []*client.Client
	stop    context.CancelFunc
	calling sync.WaitGroup

	mu sync.Mutex
	// due holds the expected end time of each open call, by call number.
	due         map[int]time.Time
	calls       int
	failures    []error
	lastFailure time.Time
}

func pathURI(replica int) string { return fmt.Sprint("chaos.at.", replica) }

// StartPaths connects a client to each replica, and begins the calls.
func (w *World) StartPaths(ctx context.Context) (*Paths, error) {
	running, stop := context.WithCancel(context.Background())
	p := &Paths{w: w, stop: stop, due: map[int]time.Time{}}
	for i, r := range w.Routers {
		c, err := client.Dial(ctx, client.Config{Addresses: []string{"tcp://" + r.Address}, Realm: Realm, NetDial: w.Dial, MaxBackoff: maxBackoff})
		if err == nil {
			p.clients = append(p.clients, c)
			_, err = c.Register(ctx, pathURI(i), answerLate, client.Options{"invoke": "last"})
		}
		if err != nil {
			p.Leave()
			return nil, err
		}
	}
	for from := range p.clients {
		for to := range p.clients {
			if from != to {
				p.calling.Go(func() { p.keepCalling(running, from, to) })
			}
		}
	}
	return p, nil
}

func answerLate(ctx context.Context, call *client.Invocation) (any, error) {
	var nanoseconds int64
	var payload []byte
	if err := call.Decode(&nanoseconds, &payload); err != nil {
		return nil, err
	}
	select {
	case <-time.After(time.Duration(nanoseconds)):
		return len(payload), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (p *Paths) keepCalling(ctx context.Context, from, to int) {
	for {
		p.calling.Go(func() { _ = p.Call(from, to, pathSize, pathDuration) }) // Call also records its error, and Stop returns it.
		select {
		case <-ctx.Done():
			return
		case <-time.After(pathInterval):
		}
	}
}

// Call makes a call of a size and a duration from one replica to another. It returns [ErrUnanswered] if no answer comes.
func (p *Paths) Call(from, to, size int, duration time.Duration) error {
	// Cancel with a timer instead of a deadline, because the client would send a deadline to the router as the call's
	// timeout.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	defer time.AfterFunc(duration+bound, cancel).Stop()
	p.mu.Lock()
	p.calls++
	number := p.calls
	p.due[number] = time.Now().Add(duration)
	p.mu.Unlock()

	_, err := p.clients[from].Call(ctx, pathURI(to), int64(duration), make([]byte, size))
	if ctx.Err() != nil {
		err = ErrUnanswered
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.due, number)
	if err != nil {
		err = p.describe(from, to, err)
		p.failures = append(p.failures, err)
		p.lastFailure = time.Now()
	}
	return err
}

// Await returns when a call has succeeded on each path. Replicas can hold equal lists while a link between them is missing.
func (p *Paths) Await(ctx context.Context) error {
	for from, c := range p.clients {
		for to := 0; to < len(p.clients); {
			_, err := c.Call(ctx, pathURI(to), 0, make([]byte, pathSize))
			switch {
			case err == nil:
				to++
			case ctx.Err() != nil:
				return p.describe(from, to, err)
			default:
				time.Sleep(pathInterval)
			}
		}
	}
	return nil
}

func (p *Paths) describe(from, to int, err error) error {
	return fmt.Errorf("calling from %s to %s: %w", p.w.Routers[from].Name, p.w.Routers[to].Name, err)
}

// Harmed reports whether a call has failed since a time, or is overdue by more than patience.
func (p *Paths) Harmed(since time.Time, patience time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, due := range p.due {
		if time.Since(due) > patience {
			return true
		}
	}
	return p.lastFailure.After(since)
}

// Stop waits for the open calls, and returns the errors of all that have failed.
func (p *Paths) Stop() []error {
	p.stop()
	p.calling.Wait()
	return p.failures
}

// Leave disconnects the clients.
func (p *Paths) Leave() {
	p.stop()
	for _, c := range p.clients {
		c.Close()
	}
	p.calling.Wait()
}
