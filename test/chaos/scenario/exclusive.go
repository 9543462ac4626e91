package scenario

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/autobahn"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
	"github.com/wamp-operator/wamp-operator/test/chaos/load"
)

// exclusivePolicies maps the procedures that have failover.exclusive to their invocation policies.
var exclusivePolicies = map[string]string{"exclusive.first": "first", "exclusive.single": "single"}

// holders runs an Autobahn|JS callee and a caller at each replica. These clients never move to another replica, so both
// sides of a split have calls and a callee. Each callee has the number of its replica.
type holders struct {
	*Run
	callees []*autobahn.Callee
}

// exclusive kills, pauses and cuts off the replica of the active callee, and judges the terms of all deliveries.
func exclusive(ctx context.Context, r *Run) error {
	var callers sync.WaitGroup
	defer callers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	h := &holders{Run: r}
	for i, replica := range r.lab.Replicas {
		urls := []string{"ws://" + replica.Address + "/ws"}
		callee, err := autobahn.Start(ctx, r.cfg.Repo, r.lab.Run, autobahn.Config{URLs: urls, Realm: load.Realm, Number: i, Procedures: exclusivePolicies})
		if err != nil {
			return err
		}
		defer callee.Kill()
		h.callees = append(h.callees, callee)
		for uri := range exclusivePolicies {
			caller, err := client.Dial(ctx, client.Config{Addresses: urls, Realm: load.Realm, NetDial: r.lab.Dial, MaxBackoff: time.Second, RedialAfter: 500 * time.Millisecond})
			if err != nil {
				return err
			}
			callers.Go(func() {
				defer caller.Close()
				for sleep(ctx, 10*time.Millisecond) == nil {
					caller.Go(ctx, func(*client.Result, error) {}, uri)
				}
			})
		}
	}
	var err error
	for round := true; err == nil && (round || !r.over()); round = false {
		for uri := range exclusivePolicies {
			for _, fault := range []holderFault{h.split, h.pause, h.kill} {
				if err == nil {
					err = h.forceTakeOver(ctx, uri, fault)
				}
			}
		}
	}
	calls := autobahn.Calls(h.callees...)
	terms, wrong := autobahn.Terms(calls)
	r.note("exclusive: %d deliveries in %d terms", len(calls), terms)
	if len(wrong) > 0 {
		r.broken("%d of %d exclusive calls were delivered outside of their callee's term; the first: %+v", len(wrong), len(calls), wrong[0])
	}
	return err
}

// holderFault injects a fault into a replica, and returns a function that ends the fault.
type holderFault func(victim *lab.Replica) (repair func() error, err error)

func (h *holders) split(victim *lab.Replica) (func() error, error) {
	h.cut(h.others(victim), []*lab.Replica{victim})
	return func() error { h.heal(); return nil }, nil
}

func (h *holders) pause(victim *lab.Replica) (func() error, error) {
	h.markSplit(h.others(victim), []*lab.Replica{victim})
	h.note("stop %s", victim.Name)
	return func() error { h.markReconnecting(); return victim.Resume() }, victim.Pause()
}

func (h *holders) kill(victim *lab.Replica) (func() error, error) {
	h.loadState.Begin(load.Trouble{Replica: victim.Name})
	h.faults.add(victim)
	h.note("kill %s", victim.Name)
	return victim.Start, victim.Kill()
}

// forceTakeOver applies a fault to the replica of the active callee until another callee has served for a while.
func (h *holders) forceTakeOver(ctx context.Context, uri string, fault holderFault) error {
	old, err := h.next(ctx, uri, -1)
	if err != nil {
		return err
	}
	h.churn.Pause()
	since := time.Now()
	repair, err := fault(h.lab.Replicas[old])
	if err != nil {
		return err
	}
	successor, err := h.next(ctx, uri, old)
	h.note("%s: callee %d follows %d after %v", uri, successor, old, time.Since(since))
	h.line.TakeOver = max(h.line.TakeOver, time.Since(since))
	if err := errors.Join(err, sleep(ctx, downtime), repair()); err != nil {
		return err
	}
	if err := h.healed(ctx, time.Now()); err != nil {
		return err
	}
	now, err := h.next(ctx, uri, -1)
	if err == nil && now != successor {
		h.broken("%s: callee %d of the majority was replaced by %d at the healing", uri, successor, now)
	}
	return err
}

// next waits until a callee other than except executes a call, and returns its number.
func (h *holders) next(ctx context.Context, uri string, except int) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, takeOverTimeout)
	defer cancel()
	for before := len(autobahn.Calls(h.callees...)); sleep(ctx, 50*time.Millisecond) == nil; {
		for _, c := range autobahn.Calls(h.callees...)[before:] {
			if c.URI == uri && c.Callee != except {
				return c.Callee, nil
			}
		}
	}
	return 0, fmt.Errorf("no callee has taken over %s: %w", uri, ctx.Err())
}
