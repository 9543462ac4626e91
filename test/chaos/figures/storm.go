package figures

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/wamp"
	"github.com/wamp-operator/wamp-operator/test/chaos/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

const (
	stormConnections = 60
	// stormBatch is how many REGISTERs are written at once.
	stormBatch = 500
	// settled is the time that replicas get to collect garbage after a storm.
	settled = 10 * time.Second
)

// stormResult holds the measurements of one burst of registrations.
type stormResult struct {
	count     int
	took      time.Duration
	refused   int
	waits     samples
	disturbed error   // describes the background calls that got no result
	resident  float64 // growth of a replica's resident memory per registration, in bytes
}

func (g *stormResult) each() time.Duration { return g.took / time.Duration(g.count) }

// storm measures a burst of registrations, and then a burst ten times as large on a new cluster.
func storm(ctx context.Context, b *Bench) (rows []Row, err error) {
	var few *stormResult
	for _, count := range []int{b.Registrations / 10, b.Registrations} {
		g, err := b.storm(ctx, count)
		if err != nil {
			return rows, fmt.Errorf("%s registrations: %w", grouped(int64(count)), err)
		}
		b.logf("%s registrations: %s, %.1f µs each; %d refused; calls beside them: %v; %.0f bytes each at a replica",
			grouped(int64(count)), short(g.took), float64(g.each())/1e3, g.refused, g.waits, g.resident)
		wanted := "0 refused"
		measured := fmt.Sprintf("%s, %d refused", short(g.took), g.refused)
		verdict := promise(g.refused == 0)
		if few != nil {
			ratio := float64(g.took) / float64(g.count) / (float64(few.took) / float64(few.count))
			wanted += fmt.Sprintf("; time for each at most 1.3 times that of %s", grouped(int64(few.count)))
			measured += fmt.Sprintf("; %.2f times", ratio)
			verdict = max(verdict, aim(ratio <= 1.3))
		}
		calls := g.waits.String()
		if g.disturbed != nil {
			calls += "; " + g.disturbed.Error()
		}
		rows = append(rows,
			Row{grouped(int64(count)) + " registrations at once over 60 connections to 3 replicas: until the last REGISTERED", wanted, measured, verdict},
			Row{"... calls of other clients meanwhile", "p99 < 50 ms", calls, max(promise(g.disturbed == nil), aim(g.waits.at(.99) < 50*time.Millisecond))},
			Row{"... memory of a replica for each registration (VmRSS)", "", fmt.Sprintf("%.0f bytes", g.resident), Met})
		few = g
	}
	return rows, nil
}

func (b *Bench) storm(ctx context.Context, count int) (*stormResult, error) {
	most := int32(count)
	c, err := started(b.prepareLab(ctx, lab.Config{Replicas: 3, Documents: []any{openRealm()}, Limits: v1alpha1.RouterLimits{Registrations: &most}}))
	if err != nil {
		return nil, err
	}
	defer c.close()
	beside, err := c.startBackgroundCalls()
	if err != nil {
		return nil, err
	}
	var connections []*client.Plain
	for i := range stormConnections {
		p, err := c.plain(i % len(c.Replicas))
		if err != nil {
			return nil, err
		}
		defer p.Close()
		connections = append(connections, p)
	}
	if err := c.pause(time.Second); err != nil {
		return nil, err
	}
	var before, after int64
	for _, r := range c.Replicas {
		now, err := status(r, "VmRSS")
		if err != nil {
			return nil, err
		}
		before = max(before, now)
	}
	g := &stormResult{count: count}
	var all sync.WaitGroup
	var mu sync.Mutex
	var failed error
	reasons := map[string]int{}
	begun := time.Now()
	for i, p := range connections {
		mine := (count - i + stormConnections - 1) / stormConnections
		all.Go(func() { registerAll(p, i, mine) })
		all.Go(func() {
			refused, err := countRegistered(p, mine)
			mu.Lock()
			defer mu.Unlock()
			failed = errors.Join(failed, err)
			for reason, n := range refused {
				reasons[reason] += n
				g.refused += n
			}
		})
	}
	all.Wait()
	g.took = time.Since(begun)
	if failed != nil {
		return nil, failed
	}
	for reason, n := range reasons {
		b.logf("%d refused with %s", n, reason)
	}
	if g.waits, g.disturbed = beside.stopCalls(c, b); ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err := c.agree(); err != nil {
		return nil, err
	}
	if err := c.pause(settled); err != nil {
		return nil, err
	}
	for _, r := range c.Replicas {
		now, err := status(r, "VmRSS")
		if err != nil {
			return nil, err
		}
		after = max(after, now)
	}
	g.resident = float64(after-before) / float64(count)
	return g, nil
}

// registerAll sends all REGISTERs of a connection as fast as the router reads them.
func registerAll(p *client.Plain, connection, count int) {
	policy := wamp.MustDict(wamp.MessagePack, map[string]any{"invoke": "roundrobin"})
	var batch []*wamp.Message
	for i := range count {
		batch = append(batch, &wamp.Message{
			Type: wamp.Register, Request: wamp.ID(i + 1), Dict: policy, URI: fmt.Sprintf("figures.storm.building.c%d.device.p%d", connection, i),
		})
		if len(batch) == stormBatch || i == count-1 {
			if p.Send(batch...) != nil {
				return // countRegistered reports the broken connection
			}
			batch = batch[:0]
		}
	}
}

// countRegistered reads all answers, and returns the number of refusals by reason.
func countRegistered(p *client.Plain, count int) (refused map[string]int, err error) {
	refused = map[string]int{}
	var m wamp.Message
	for i := range count {
		if err := p.Next(&m); err != nil {
			return refused, fmt.Errorf("a connection ended after %d answers: %w", i, err)
		}
		if m.Type != wamp.Registered {
			refused[strings.Clone(m.URI)]++
		}
	}
	return refused, nil
}
