package figures

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
	"github.com/wamp-operator/wamp-operator/test/previous"
)

const (
	overheadCallers  = 16
	overheadCalls    = 20_000 // in a round
	overheadSessions = 5000
)

// overhead compares a router without failover with that of the last release. The two take turns, so that
// changes in the machine's speed affect both.
func overhead(ctx context.Context, b *Bench) (rows []Row, err error) {
	old := b.Previous
	if old == "" {
		if old, err = previous.Router(ctx, b.Repo); err != nil {
			return nil, err
		}
	}
	var (
		routers [2]*cluster
		cpu     [2]samples
		heap    [2]float64
	)
	for i, program := range []string{old, b.Router} {
		c, err := b.prepareLab(ctx, lab.Config{Replicas: 1, Pprof: true, Documents: []any{openRealm()}})
		if err != nil {
			return nil, err
		}
		c.Replicas[0].Runs(program)
		if routers[i], err = started(c, nil); err != nil {
			return nil, err
		}
		defer c.close()
		if _, err := c.callee(0, "echo", "first", number(1)); err != nil {
			return nil, err
		}
	}
	for range b.rounds(41) {
		for i, c := range routers {
			spent, err := c.costOf(c.callMany)
			if err != nil {
				return nil, err
			}
			cpu[i] = append(cpu[i], spent.busy/overheadCalls)
		}
	}
	for i, c := range routers {
		spent, err := c.costOf(c.joinMany)
		if err != nil {
			return nil, err
		}
		heap[i] = float64(spent.heap) / overheadSessions
	}
	row := func(what, unit string, before, now float64) Row {
		measured := fmt.Sprintf("%+.1f %%: %.0f %s, before %.0f %s", 100*(now/before-1), now, unit, before, unit)
		return Row{what, "≤ +3 %", measured, now <= 1.03*before}
	}
	return []Row{
		row("without `failover`, compared with the last release: CPU of a call, median of "+strconv.Itoa(len(cpu[0])), "ns", float64(cpu[0].at(.5)), float64(cpu[1].at(.5))),
		row("... heap of an idle session", "B", heap[0], heap[1]),
	}, nil
}

// costOf returns what the first replica spends on f.
func (c *cluster) costOf(f func() error) (cost, error) {
	if _, err := c.collected(); err != nil { // pools are emptied by the second collection
		return cost{}, err
	}
	before, err := c.collected()
	if err != nil {
		return cost{}, err
	}
	if err := f(); err != nil {
		return cost{}, err
	}
	after, err := c.collected()
	return cost{after.busy - before.busy, after.heap - before.heap}, err
}

func (c *cluster) callMany() error {
	var callers sync.WaitGroup
	failed := make([]error, overheadCallers)
	for i := range failed {
		callers.Go(func() {
			p, err := c.join(0, nil)
			if err == nil {
				defer p.Close()
			}
			for n := 0; err == nil && n < overheadCalls/overheadCallers; n++ {
				_, err = p.Call(c.ctx, "echo")
			}
			failed[i] = err
		})
	}
	callers.Wait()
	return errors.Join(failed...)
}

// joinMany opens sessions, and waits until the router has released their buffers.
func (c *cluster) joinMany() error {
	for range overheadSessions {
		if _, err := c.plain(0); err != nil {
			return err
		}
	}
	return c.pause(8 * time.Second)
}
