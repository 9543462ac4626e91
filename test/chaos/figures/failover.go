package figures

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const (
	active, standby = 1, 2
	// every is how often a caller calls, whether or not earlier calls have been answered.
	every = 2 * time.Millisecond
)

// watch is a caller that calls at a high rate, and records when the standby first answers.
type watch struct {
	replica  string // the replica that the caller is connected to
	mu       sync.Mutex
	heard    time.Time // time of the standby's first RESULT
	lastElse time.Time // time of the last answer that was not a RESULT of the standby
	longest  time.Duration
	sent     int
	answered int
	failed   int
	stop     chan struct{}
	ended    sync.WaitGroup
}

// caller starts a watch that calls a procedure until stopCalls is called.
func (c *cluster) caller(s *replicaClient, uri string) *watch {
	w := &watch{replica: s.replica, stop: make(chan struct{})}
	w.ended.Go(func() {
		tick := time.NewTicker(every)
		defer tick.Stop()
		for {
			begun := time.Now()
			w.mu.Lock()
			w.sent++
			w.mu.Unlock()
			s.Go(c.ctx, func(r *client.Result, err error) { w.note(begun, replied(r, err)) }, uri)
			select {
			case <-w.stop:
				return
			case <-c.ctx.Done():
				return
			case <-tick.C:
			}
		}
	})
	return w
}

func (w *watch) note(begun time.Time, r reply) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.answered++
	w.longest = max(w.longest, r.at.Sub(begun))
	if r.err != nil {
		w.failed++
	}
	switch {
	case r.callee != standby:
		w.lastElse = r.at
	case w.heard.IsZero():
		w.heard = r.at
	}
}

// firstStandbyAnswer returns when the standby first answered, or the zero time if it has not.
func (w *watch) firstStandbyAnswer() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.heard
}

// stopCalls stops the calls, and returns how many were not answered.
func (w *watch) stopCalls(c *cluster) (unanswered int) {
	close(w.stop)
	w.ended.Wait()
	open := func() int {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.sent - w.answered
	}
	for deadline := time.Now().Add(answerTimeout); open() > 0 && time.Now().Before(deadline); {
		if c.pause(time.Millisecond) != nil {
			break
		}
	}
	return open()
}

// failover repeatedly breaks the replica of the active callee of a `first` procedure, and measures when callers at the other replicas
// get the standby's first answer.
type failover struct {
	what, aim string
	limit     time.Duration
	rounds    int
	// elected declares the procedure with `failover: {}`, so that a majority has to elect the standby.
	elected bool
	// fail breaks the replica, and mend repairs it. If both are nil, the active callee closes its connection instead.
	fail func(c *cluster, victim int) error
	mend func(c *cluster, victim int, before string) error
	// calm is the recovery time after each repair, which keeps the faults independent. A replica that was silent for less than the
	// failure timeout stays a member throughout.
	calm time.Duration
}

func failoverURI(round int) string { return fmt.Sprintf("figures.failover.p%d", round) }

// procedures returns a WampProcedure for each round, or nil if the procedures are undeclared.
func (f failover) procedures() (all []*v1alpha1.WampProcedure) {
	for round := 0; f.elected && round < f.rounds; round++ {
		p := declared(fmt.Sprintf("p%d", round), failoverURI(round))
		p.Spec.Invoke = v1alpha1.InvokeFirst
		p.Spec.Failover = &v1alpha1.Failover{}
		all = append(all, p)
	}
	return all
}

func (f failover) measure(ctx context.Context, b *Bench) ([]Row, error) {
	f.rounds = b.rounds(f.rounds)
	c, err := b.cluster(ctx, 3, f.procedures()...)
	if err != nil {
		return nil, err
	}
	defer c.close()
	var took, waits samples
	unanswered, calls, failed := 0, 0, 0
	for round := range f.rounds {
		victim := round % 3
		uri := failoverURI(round)
		first, err := c.callee(victim, uri, "first", number(active))
		if err != nil {
			return nil, err
		}
		second, err := c.callee((victim+1)%3, uri, "first", number(standby))
		if err != nil {
			return nil, err
		}
		var callers []*watch
		for _, i := range []int{(victim + 1) % 3, (victim + 2) % 3} {
			s, err := c.join(i, nil)
			if err != nil {
				return nil, err
			}
			callers = append(callers, c.caller(s, uri))
		}
		if err := c.pause(50 * time.Millisecond); err != nil {
			return nil, err
		}
		before := member(c.Replicas[victim])
		broken := time.Now()
		if f.fail == nil {
			first.crash()
		} else if err := f.fail(c, victim); err != nil {
			return nil, err
		}
		for _, w := range callers {
			for w.firstStandbyAnswer().IsZero() {
				if time.Since(broken) > answerTimeout {
					return nil, fmt.Errorf("round %d: the standby was not heard within %v after %s failed; logs in %s", round+1, answerTimeout, c.Replicas[victim].Name, b.Dir)
				}
				if err := c.pause(time.Millisecond); err != nil {
					return nil, err
				}
			}
			after := w.firstStandbyAnswer().Sub(broken)
			took = append(took, after)
			if after > f.limit {
				b.logf("round %d: after %s failed, at %s, %s heard the standby (at %s) after %s", round+1, c.Replicas[victim].Name,
					broken.Format(time.RFC3339Nano), w.replica, second.replica, short(after))
			}
		}
		for _, w := range callers {
			unanswered += w.stopCalls(c)
			calls, failed = calls+w.sent, failed+w.failed
			waits = append(waits, w.longest)
		}
		if f.mend != nil {
			if err := f.mend(c, victim, before); err != nil {
				return nil, err
			}
		}
		first.crash() // Disconnect both callees, so that their registrations do not accumulate over the rounds.
		second.crash()
		if err := c.pause(f.calm); err != nil {
			return nil, err
		}
		if err := c.agree(); err != nil {
			return nil, fmt.Errorf("round %d: %w", round+1, err)
		}
	}
	b.answered(int64(calls), int64(unanswered))
	b.logf("%d times: %v; longest wait of a call %s; of %d calls %d ended in an error, %d without an answer", f.rounds, took, short(waits.at(1)), calls, failed, unanswered)
	return []Row{
		{f.what + " -> a call from another replica answered by the standby", f.aim, took.String(), aim(took.at(.99) < f.limit)},
	}, nil
}

func killed(ctx context.Context, b *Bench) ([]Row, error) {
	return failover{
		what: "replica killed (kill -9)", aim: "p99 < 100 ms", limit: 100 * time.Millisecond, rounds: 51, calm: time.Second,
		fail: func(c *cluster, i int) error { return c.Replicas[i].Kill() },
		mend: func(c *cluster, i int, before string) error { return c.startAgain(c.Replicas[i], before) },
	}.measure(ctx, b)
}

// killedElected is like killed, for a procedure with failover. Between the faults, the restarted replica waits out the votes
// that it may have forgotten.
func killedElected(ctx context.Context, b *Bench) ([]Row, error) {
	return failover{
		what: "replica killed (kill -9), `failover: {}`", aim: "p99 < 1.5 s", limit: 1500 * time.Millisecond, rounds: 21, elected: true, calm: 2 * time.Second,
		fail: func(c *cluster, i int) error { return c.Replicas[i].Kill() },
		mend: func(c *cluster, i int, before string) error { return c.startAgain(c.Replicas[i], before) },
	}.measure(ctx, b)
}

func closedElected(ctx context.Context, b *Bench) ([]Row, error) {
	return failover{
		what: "callee's session closed, `failover: {}`", aim: "p99 < 50 ms", limit: 50 * time.Millisecond, rounds: 102, elected: true,
	}.measure(ctx, b)
}

func stopped(ctx context.Context, b *Bench) ([]Row, error) {
	return failover{
		what: "replica stopped (SIGSTOP)", aim: "p99 < 1 s", limit: time.Second, rounds: 20, calm: 2 * time.Second,
		fail: func(c *cluster, i int) error { return c.Replicas[i].Pause() },
		mend: func(c *cluster, i int, _ string) error { return c.Replicas[i].Resume() },
	}.measure(ctx, b)
}

func isolated(ctx context.Context, b *Bench) ([]Row, error) {
	return failover{
		what: "replica cut off from the others", aim: "p99 < 1 s", limit: time.Second, rounds: 20, calm: 2 * time.Second,
		fail: func(c *cluster, i int) error {
			c.Switch.Split([]int{(i + 1) % 3, (i + 2) % 3}, []int{i})
			return nil
		},
		mend: func(c *cluster, _ int, _ string) error {
			c.Heal()
			return nil
		},
	}.measure(ctx, b)
}

// closed closes the session of the active callee of a `first` procedure while callers at all replicas call it. It measures how long
// calls get any answer other than the standby's.
func closed(ctx context.Context, b *Bench) ([]Row, error) {
	const rounds = 200
	c, err := b.cluster(ctx, 3)
	if err != nil {
		return nil, err
	}
	defer c.close()
	var callers []*replicaClient
	for i := range c.Replicas {
		s, err := c.join(i, nil)
		if err != nil {
			return nil, err
		}
		callers = append(callers, s)
	}
	var took samples
	failed := 0
	for round := range rounds {
		uri := fmt.Sprintf("figures.closed.p%d", round)
		first, err := c.callee(round%3, uri, "first", number(active))
		if err != nil {
			return nil, err
		}
		second, err := c.callee((round+1)%3, uri, "first", number(standby))
		if err != nil {
			return nil, err
		}
		var all sync.WaitGroup
		var last, errors atomic.Int64
		epoch := time.Now()
		until := epoch.Add(60 * time.Millisecond)
		for _, s := range callers {
			all.Go(func() {
				for time.Now().Before(until) {
					r, err := c.call(s, uri)
					if err != nil {
						return
					}
					if r.callee != standby {
						for at := int64(r.at.Sub(epoch)); ; {
							before := last.Load()
							if before >= at || last.CompareAndSwap(before, at) {
								break
							}
						}
					}
					if r.err != nil {
						errors.Add(1)
					}
				}
			})
		}
		if err := c.pause(20 * time.Millisecond); err != nil {
			return nil, err
		}
		left := time.Since(epoch)
		first.crash()
		all.Wait()
		took = append(took, max(0, time.Duration(last.Load())-left))
		failed += int(errors.Load())
		second.crash()
	}
	b.logf("%d sessions closed: %v; %d calls that were in flight ended in an error", rounds, took, failed)
	return []Row{{"callee's session closed -> last call, from any of 3 replicas, that was not answered by the next callee", "p99 < 5 ms",
		took.String(), aim(took.at(.99) < 5*time.Millisecond)}}, nil
}
