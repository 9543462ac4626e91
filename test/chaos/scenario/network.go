package scenario

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
	"github.com/wamp-operator/wamp-operator/test/chaos/load"
	"github.com/wamp-operator/wamp-operator/test/internal/diagnosis"
)

// The faults in this file degrade the network without cutting it cleanly. Their scenarios need Scenario.Paths.

const (
	// longEnough is how long a fault must affect calls before `wamp status` is required to report it.
	longEnough = diagnosis.HangsAfter + diagnosis.Within + 3*time.Second
	// recoverWithin is the time within which calls must succeed again. It allows 8 s to replace or relay a link, plus a
	// margin for open calls and a busy machine.
	recoverWithin = 12 * time.Second
	// recurEvery is the time between two resets, outages or crashes.
	recurEvery = 2500 * time.Millisecond
	outage     = 1500 * time.Millisecond
	wrongMTU   = 1400
	// narrowRate limits a link to 2 Mbit/s. At that rate, a call of bulkySize bytes takes four seconds.
	narrowRate = 250_000
	bulkySize  = 4 * narrowRate
)

// networkFault injects a fault between replicas a and b, or around a, until the given time. Run.heal removes any remaining effect.
type networkFault func(ctx context.Context, r *Run, a, b *lab.Replica, until time.Time) error

// expectation holds a scenario's requirements for a networkFault beyond the guarantees.
type expectation struct {
	// recovers requires that no call is affected after recoverWithin. named requires that `wamp status` reports the
	// fault before it is repaired.
	recovers, named bool
}

// networkScenario returns a scenario that injects each of the faults in turn, at replicas that the seed selects.
func networkScenario(expect expectation, faults ...networkFault) func(context.Context, *Run) error {
	return func(ctx context.Context, r *Run) error {
		random := rand.New(rand.NewPCG(r.cfg.Seed, 0))
		for _, fault := range faults {
			order := r.beginFault(random)
			began := time.Now()
			err := fault(ctx, r, order[0], order[1], began.Add(max(longEnough, r.cfg.Duration)))
			if err == nil && expect.recovers && r.harmed(began.Add(recoverWithin)) {
				r.broken("calls still hung or failed %v after the fault of %v began", recoverWithin, r.faults.get())
			}
			if err == nil && expect.named {
				r.expectNamed(ctx, began)
			}
			if err := errors.Join(err, r.endFault(ctx)); err != nil {
				return err
			}
		}
		return nil
	}
}

// beginFault records for the checks that any replica may be unreachable, and returns the replicas in a random order.
func (r *Run) beginFault(random *rand.Rand) (order []*lab.Replica) {
	r.churn.Pause()
	for _, i := range random.Perm(len(r.lab.Replicas)) {
		order = append(order, r.lab.Replicas[i])
		r.loadState.Begin(load.Trouble{Replica: r.lab.Replicas[i].Name})
	}
	return order
}

// endFault repairs the network, and waits until the cluster has recovered.
func (r *Run) endFault(ctx context.Context) error {
	since := time.Now()
	r.heal()
	// Check the paths twice: TCP retransmits lost data only after a backoff, during which a link can still break.
	if err := errors.Join(r.awaitPaths(ctx), sleep(ctx, relayDelay), r.awaitPaths(ctx)); err != nil {
		return err
	}
	return r.healed(ctx, since.Add(relayDelay))
}

func (r *Run) awaitPaths(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, agreeTimeout)
	defer cancel()
	return r.paths.Await(ctx)
}

// combined kills, pauses or cuts off a replica during a network fault. The seed selects the replicas and the faults.
func combined(ctx context.Context, r *Run) error {
	const minRounds = 3
	random := rand.New(rand.NewPCG(r.cfg.Seed, 0))
	faults := []networkFault{
		dropConnection(callsConnection, oneDirection), dropConnection(callsConnection, bothDirections),
		dropConnection(controlConnection, oneDirection), dropConnection(controlConnection, bothDirections),
		onPath(lab.Rule{MaxSize: wrongMTU}), onPath(lab.Rule{Delay: 200 * time.Millisecond}), onPath(lab.Rule{Rate: narrowRate}),
		resets, outages,
	}
	h := &holders{Run: r}
	others := []holderFault{h.kill, h.pause, h.split}
	for round := 0; round < minRounds || !r.over(); round++ {
		order := r.beginFault(random)
		ahead := time.Duration(random.Int64N(int64(2 * recurEvery)))
		if err := faults[random.IntN(len(faults))](ctx, r, order[0], order[1], time.Now().Add(ahead)); err != nil {
			return err
		}
		repair, err := others[random.IntN(len(others))](order[random.IntN(len(order))])
		if err != nil {
			return err
		}
		err = errors.Join(sleep(ctx, between), repair(), sleep(ctx, 2*between))
		if err := errors.Join(err, r.endFault(ctx)); err != nil {
			return err
		}
	}
	return nil
}

// setPath applies a rule to both directions between two replicas.
func (r *Run) setPath(a, b *lab.Replica, rule lab.Rule) {
	r.note("between %s and %s: %+v", a.Name, b.Name, rule)
	r.lab.Switch.Set(a.Number(), b.Number(), rule)
	r.lab.Switch.Set(b.Number(), a.Number(), rule)
}

func onPath(rule lab.Rule) networkFault {
	return func(ctx context.Context, r *Run, a, b *lab.Replica, until time.Time) error {
		r.faults.add(a, b)
		r.setPath(a, b, rule)
		return sleep(ctx, time.Until(until))
	}
}

func onAllPaths(rule lab.Rule) networkFault {
	return func(ctx context.Context, r *Run, a, _ *lab.Replica, until time.Time) error {
		r.faults.add(a)
		for _, other := range r.others(a) {
			r.setPath(a, other, rule)
		}
		return sleep(ctx, time.Until(until))
	}
}

// These constants index a link's connections in the result of Switch.Connections, which lists the busiest first.
const (
	callsConnection = iota
	controlConnection
)

const (
	oneDirection   = false
	bothDirections = true
)

// connection returns a connection of the link between two replicas. If the link is relayed, it waits until the link is
// direct.
func (r *Run) connection(a, b *lab.Replica, which int) (lab.Connection, error) {
	const watchFor = 500 * time.Millisecond
	for range agreeTimeout / watchFor {
		if found := r.lab.Switch.Connections(a.Number(), b.Number(), watchFor); len(found) == 2 {
			return found[which], nil
		}
	}
	return 0, fmt.Errorf("%s and %s have no direct link with two connections", a.Name, b.Name)
}

// dropConnection returns a fault that drops all packets of one connection, like a firewall that has lost the connection's
// state.
func dropConnection(which int, both bool) networkFault {
	return func(ctx context.Context, r *Run, a, b *lab.Replica, until time.Time) error {
		connection, err := r.connection(a, b, which)
		if err != nil {
			return err
		}
		r.faults.add(a, b)
		r.note("stop connection %d from %s to %s; the way back too: %t", which, a.Name, b.Name, both)
		r.lab.Switch.Set(a.Number(), b.Number(), lab.Rule{Forget: connection})
		if both {
			r.lab.Switch.Set(b.Number(), a.Number(), lab.Rule{Forget: connection})
		}
		return sleep(ctx, time.Until(until))
	}
}

// recur causes a fault again and again until a time.
func recur(ctx context.Context, until time.Time, cause func() error) error {
	for time.Now().Before(until) {
		if err := errors.Join(cause(), sleep(ctx, recurEvery)); err != nil {
			return err
		}
	}
	return nil
}

func resets(ctx context.Context, r *Run, a, b *lab.Replica, until time.Time) error {
	r.faults.add(a, b)
	return recur(ctx, until, func() error {
		connection, err := r.connection(a, b, callsConnection)
		if err == nil {
			r.setPath(a, b, lab.Rule{Reset: connection})
		}
		return err
	})
}

func outages(ctx context.Context, r *Run, a, b *lab.Replica, until time.Time) error {
	return recur(ctx, until, func() error {
		defer r.lab.Heal()
		return onAllPaths(lab.Rule{Drop: true})(ctx, r, a, b, time.Now().Add(outage))
	})
}

// crashes repeatedly kills a replica and restarts it at once, so that the replica appears to be running whenever the status is read.
func crashes(ctx context.Context, r *Run, a, _ *lab.Replica, until time.Time) error {
	r.faults.add(a)
	return recur(ctx, until, func() error {
		r.note("kill and start %s", a.Name)
		return errors.Join(a.Kill(), a.Start(), r.awaitPaths(ctx))
	})
}

// narrow limits the bandwidth of a link and saturates it with large calls, so that other calls wait behind them.
func narrow(ctx context.Context, r *Run, a, b *lab.Replica, until time.Time) error {
	r.faults.add(a, b)
	r.setPath(a, b, lab.Rule{Rate: narrowRate})
	for time.Now().Before(until) && ctx.Err() == nil {
		if err := r.paths.Call(a.Number(), b.Number(), bulkySize, 0); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// longCall reads the status of a healthy cluster during a call that lasts longer than the threshold for a hanging call.
func longCall(ctx context.Context, r *Run) error {
	answered := make(chan error, 1)
	go func() { answered <- r.paths.Call(0, 1, bulkySize, longEnough) }()
	for {
		select {
		case err := <-answered:
			return err
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(recurEvery):
			r.expectHealthy(ctx)
		}
	}
}
