package figures

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// visible registers one procedure after the other, and calls each from every other replica as soon
// as REGISTERED was read.
func visible(ctx context.Context, b *Bench) ([]Row, error) {
	c, err := b.cluster(ctx, 3)
	if err != nil {
		return nil, err
	}
	defer c.close()
	var at []*replicaClient
	for i := range c.Replicas {
		s, err := c.join(i, number(1))
		if err != nil {
			return nil, err
		}
		at = append(at, s)
	}
	var registered, called samples
	missed := 0
	for i := range 2000 {
		uri := fmt.Sprintf("figures.visible.p%d", i)
		callee := i % len(at)
		begun := time.Now()
		if err := c.register(at[callee], uri, "roundrobin"); err != nil {
			return nil, err
		}
		registered = append(registered, time.Since(begun))
		var all sync.WaitGroup
		var nobody atomic.Int64
		for other, s := range at {
			if other == callee {
				continue
			}
			all.Add(1)
			s.Go(ctx, func(r *client.Result, err error) {
				if replied(r, err).callee != 1 {
					nobody.Add(1)
				}
				all.Done()
			}, uri)
		}
		all.Wait()
		called = append(called, time.Since(begun))
		missed += int(nobody.Load())
	}
	b.logf("REGISTER sent to calls from the two other replicas answered: %v", called)
	return []Row{
		{"REGISTER sent -> REGISTERED, which says that every replica has it; one at a time, 3 replicas", "p50 2 ms, p99 10 ms", registered.String(),
			aim(registered.at(.5) <= 2*time.Millisecond && registered.at(.99) <= 10*time.Millisecond)},
		{"calls from the other replicas right after REGISTERED that found nobody", "0", fmt.Sprintf("%d of %d", missed, 2*len(called)), promise(missed == 0)},
	}, nil
}

// burst sends 10,000 REGISTER at once over two connections to each of three replicas.
func burst(ctx context.Context, b *Bench) ([]Row, error) {
	c, err := b.cluster(ctx, 3)
	if err != nil {
		return nil, err
	}
	defer c.close()
	var all samples
	for round := range 3 {
		took, again, err := c.burst(fmt.Sprintf("figures.burst%d", round), 10_000, 2, 2000)
		if err != nil {
			return nil, err
		}
		b.logf("10,000 registrations: %s, %d sent again", short(took), again)
		all = append(all, took)
	}
	return []Row{{"10,000 registrations at once over 6 connections to 3 replicas: until the last REGISTERED", "< 1 s",
		fmt.Sprintf("median %s (n = %d)", short(all.at(.5)), len(all)), aim(all.at(.5) < time.Second)}}, nil
}

// burst registers many procedures at once, over several connections to each running replica. The connections stay open, and each has up
// to window unanswered REGISTERs. A REGISTER that fails with wamp.error.unavailable is counted and sent again, as clients do.
func (c *cluster) burst(prefix string, count, connections, window int) (took time.Duration, repeated int64, err error) {
	const attempts = 5
	var callees []*replicaClient
	for range connections {
		for i := range c.Replicas {
			if c.Replicas[i].PID() == 0 {
				continue
			}
			s, err := c.join(i, number(1))
			if err != nil {
				return 0, 0, err
			}
			callees = append(callees, s)
		}
	}
	var all sync.WaitGroup
	var failed atomic.Pointer[error]
	var again atomic.Int64
	begun := time.Now()
	for k, p := range callees {
		for w := range min(window, (count+len(callees)-1)/len(callees)) {
			all.Go(func() {
				for i := k + w*len(callees); i < count; i += window * len(callees) {
					uri := fmt.Sprintf("%s.p%d", prefix, i)
					err := c.register(p, uri, "roundrobin")
					for left := attempts - 1; left > 0 && errorURI(err) == wamp.ErrUnavailable; left-- {
						again.Add(1)
						err = c.register(p, uri, "roundrobin")
					}
					if err != nil {
						failed.Store(&err)
					}
				}
			})
		}
	}
	all.Wait()
	took = time.Since(begun)
	if err := failed.Load(); err != nil {
		return took, again.Load(), fmt.Errorf("registering %d procedures: %w", count, *err)
	}
	return took, again.Load(), c.ctx.Err()
}

// single tries to register each of 10,000 procedures on all replicas at once.
func single(ctx context.Context, b *Bench) ([]Row, error) {
	const procedures, flying = 10_000, 32
	c, err := b.cluster(ctx, 3)
	if err != nil {
		return nil, err
	}
	defer c.close()
	var at []*replicaClient
	for i := range c.Replicas {
		s, err := c.join(i, number(1))
		if err != nil {
			return nil, err
		}
		at = append(at, s)
	}
	var winners [procedures]atomic.Int64
	var odd atomic.Pointer[error]
	var won [3]atomic.Int64
	var all sync.WaitGroup
	begun := time.Now()
	for first := range flying {
		all.Go(func() {
			for i := first; i < procedures && ctx.Err() == nil; i += flying {
				var asked sync.WaitGroup
				for k, p := range at {
					asked.Go(func() {
						switch err := c.register(p, fmt.Sprintf("figures.single.p%d", i), "single"); {
						case err == nil:
							winners[i].Add(1)
							won[k].Add(1)
						case errorURI(err) != wamp.ErrProcedureAlreadyExists:
							odd.Store(&err)
						}
					})
				}
				asked.Wait()
			}
		})
	}
	all.Wait()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if err := odd.Load(); err != nil {
		return nil, *err
	}
	right := 0
	for i := range winners {
		if winners[i].Load() == 1 {
			right++
		}
	}
	b.logf("%d procedures in %s; won by %s %d, %s %d, %s %d", procedures, short(time.Since(begun)),
		c.Replicas[0].Name, won[0].Load(), c.Replicas[1].Name, won[1].Load(), c.Replicas[2].Name, won[2].Load())
	return []Row{{"`single` asked for on 3 replicas at once, 10,000 procedures: with exactly one winner", "10,000",
		fmt.Sprint(right), promise(right == procedures)}}, nil
}
