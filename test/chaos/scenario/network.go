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
	// longEnough is the duration of a fault after which the status must name it, if calls were affected throughout.
	longEnough = diagnosis.HangsAfter + diagnosis.Within + 3*time.Second
	// recoverWithin is the 8 s in which a link is replaced or relayed, with time for the calls and for a busy machine.
	recoverWithin = 12 * time.Second
	// recurEvery is the time between two resets, outages or crashes.
	recurEvery = 2500 * time.Millisecond
	outage     = 1500 * time.Millisecond
	wrongMTU   = 1400
	// The narrow link has 2 Mbit/s, and needs four seconds for a bulky call.
	narrowRate = 250_000
	bulkySize  = 4 * narrowRate
)

// networkFault injects a fault between replicas a and b, or around a, until the given time. Run.heal removes any remaining effect.
type networkFault func(ctx context.Context, r *Run, a, b *lab.Replica, until time.Time) error

// expectation holds a scenario's requirements for a networkFault beyond the guarantees.
type expectation struct {
	// recovers requires that no call is affected after recoverWithin. named requires that the status names the fault at its end.
	recovers, named bool
}

// lasting applies each fault in turn, to replicas that the seed selects.
func lasting(expect expectation, faults ...networkFault) func(context.Context, *Run) error {
	return func(ctx context.Context, r *Run) error {
		random := rand.New(rand.NewPCG(r.cfg.Seed, 0))
		for _, fault := range faults {
			order := r.beginTrouble(random)
			began := time.Now()
			err := fault(ctx, r, order[0], order[1], began.Add(max(longEnough, r.cfg.Duration)))
			if err == nil && expect.recovers && r.harmed(began.Add(recoverWithin)) {
				r.broken("calls still hung or failed %v after the fault of %v began", recoverWithin, r.faults.get())
			}
			if err == nil && expect.named {
				r.expectNamed(ctx, began)
			}
			if err := errors.Join(err, r.endTrouble(ctx)); err != nil {
				return err
			}
		}
		return nil
	}
}

// beginTrouble tells the judges that any replica may be out of reach, and returns the replicas in a random order.
func (r *Run) beginTrouble(random *rand.Rand) (order []*lab.Replica) {
	r.churn.Pause()
	for _, i := range random.Perm(len(r.lab.Replicas)) {
		order = append(order, r.lab.Replicas[i])
		r.world.Begin(load.Trouble{Replica: r.lab.Replicas[i].Name})
	}
	return order
}

// endTrouble repairs the network, and waits until the cluster has recovered.
func (r *Run) endTrouble(ctx context.Context) error {
	since := time.Now()
	r.heal()
	// TCP repeats lost data only after a pause, in which a link can still break.
	if err := errors.Join(r.awaitPaths(ctx), sleep(ctx, detour), r.awaitPaths(ctx)); err != nil {
		return err
	}
	return r.healed(ctx, since.Add(detour))
}

func (r *Run) awaitPaths(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, agreePatience)
	defer cancel()
	return r.paths.Await(ctx)
}

// combined kills, stops or cuts off any replica during a fault of the network. The seed selects both.
func combined(ctx context.Context, r *Run) error {
	const minRounds = 3
	random := rand.New(rand.NewPCG(r.cfg.Seed, 0))
	faults := []networkFault{
		forget(callsConnection, oneDirection), forget(callsConnection, bothDirections),
		forget(controlConnection, oneDirection), forget(controlConnection, bothDirections),
		onPath(lab.Rule{MaxSize: wrongMTU}), onPath(lab.Rule{Delay: 200 * time.Millisecond}), onPath(lab.Rule{Rate: narrowRate}),
		resets, outages,
	}
	h := &holders{Run: r}
	others := []holderFault{h.kill, h.pause, h.split}
	for round := 0; round < minRounds || !r.over(); round++ {
		order := r.beginTrouble(random)
		ahead := time.Duration(random.Int64N(int64(2 * recurEvery)))
		if err := faults[random.IntN(len(faults))](ctx, r, order[0], order[1], time.Now().Add(ahead)); err != nil {
			return err
		}
		repair, err := others[random.IntN(len(others))](order[random.IntN(len(order))])
		if err != nil {
			return err
		}
		err = errors.Join(sleep(ctx, between), repair(), sleep(ctx, 2*between))
		if err := errors.Join(err, r.endTrouble(ctx)); err != nil {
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

// The connections of a link, the busiest first.
const (
	callsConnection = iota
	controlConnection
)

const (
	oneDirection   = false
	bothDirections = true
)

// connection returns a connection of the link between two replicas. It waits for a link that is still relayed.
func (r *Run) connection(a, b *lab.Replica, which int) (lab.Connection, error) {
	const watchFor = 500 * time.Millisecond
	for range agreePatience / watchFor {
		if found := r.lab.Switch.Connections(a.Number(), b.Number(), watchFor); len(found) == 2 {
			return found[which], nil
		}
	}
	return 0, fmt.Errorf("%s and %s have no direct link with two connections", a.Name, b.Name)
}

// forget stops one connection, as a firewall does that has lost its state.
func forget(which int, both bool) networkFault {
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

// narrow keeps a narrow link full, so that other calls wait behind the bulky ones.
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
