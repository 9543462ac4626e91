package figures

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"
)

// takeOver is a way in which the active instance of a ledger is replaced.
type takeOver struct {
	load ledgerLoad
	// port is the proxy port to which the instances connect.
	port  int
	fault func(l *ledger, active string) error
	// ends is true if the fault ends the process of the instance.
	ends bool
}

// awaitOtherInstance calls through the proxy until an instance other than active answers, and returns that time. Each
// call has another procedure. Like the callers of the examples, it repeats a call that has failed.
func (l *ledger) awaitOtherInstance(active string) (time.Time, error) {
	ctx, cancel := context.WithTimeout(l.ctx, time.Minute)
	defer cancel()
	for n := 0; ctx.Err() == nil; n += 37 {
		var answer string
		result, err := l.admin.Call(ctx, ledgerProcedure(n%l.procedures), "world")
		if err == nil && result.Decode(&answer) == nil && answer != "booked by "+active {
			return time.Now(), nil
		}
		time.Sleep(time.Millisecond)
	}
	return time.Time{}, fmt.Errorf("no other instance than %s has answered: %w", active, ctx.Err())
}

// measureTakeOver returns the time from the fault until a caller has an answer of another instance.
func (l *ledger) measureTakeOver(t takeOver, active string) (time.Duration, error) {
	faulted := make(chan error, 1)
	began := time.Now()
	go func() { faulted <- t.fault(l, active) }()
	served, err := l.awaitOtherInstance(active)
	return served.Sub(began), errors.Join(err, <-faulted)
}

// takeOvers measures a take-over several times in one cluster.
func (b *Bench) takeOvers(ctx context.Context, t takeOver, rounds int) (samples, error) {
	l, err := b.ledger(ctx, t.load)
	if err != nil {
		return nil, err
	}
	defer l.close()
	active, err := l.startInstances(t.port)
	if err != nil {
		return nil, err
	}
	var all samples
	for range rounds {
		took, err := l.measureTakeOver(t, active.instance)
		if err != nil {
			return nil, err
		}
		b.logf("%d procedures, from %s: %s", l.procedures, active.instance, short(took))
		all = append(all, took)
		l.Heal()
		if t.ends {
			if err := l.startInstance(slices.Index(languages, active.instance), t.port); err != nil {
				return nil, err
			}
		}
		if active, err = l.awaitInstances(); err != nil {
			return nil, err
		}
		if err := l.agree(); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func cutHolder(l *ledger, active string) error {
	l.cutInstance(active)
	return nil
}

func leaseHolderCut(ctx context.Context, b *Bench) ([]Row, error) {
	all, err := b.takeOvers(ctx, takeOver{load: ledgerLoad{procedures: 50}, port: anyRouterPort, fault: cutHolder}, b.rounds(10))
	if err != nil {
		return nil, err
	}
	limit := defaultLease + 1500*time.Millisecond
	return []Row{{"the holder of a lease of 5 s is cut off behind HAProxy: until the standby serves", "≤ 6.5 s", all.String(), aim(all.at(1) <= limit)}}, nil
}

// minorityInstances measures the recovery of a service whose instances are all at a router that is split off. Each
// round needs a new cluster, so that all instances start at that router.
func minorityInstances(ctx context.Context, b *Bench) ([]Row, error) {
	var all samples
	for range b.rounds(5) {
		took, err := b.splitInstancesOff(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, took)
	}
	return []Row{{"all instances are at the router of the minority: until the majority serves", "≤ 10 s", all.String(), aim(all.at(1) <= 10*time.Second)}}, nil
}

// splitInstancesOff returns the time from the split until a call is served in a later term. The same instance may serve
// it, after reconnecting.
func (b *Bench) splitInstancesOff(ctx context.Context) (time.Duration, error) {
	l, err := b.ledger(ctx, ledgerLoad{procedures: 50})
	if err != nil {
		return 0, err
	}
	defer l.close()
	active, err := l.startInstances(firstRouterPort)
	if err != nil {
		return 0, err
	}
	began := time.Now()
	l.cut(0, 1, 2)
	served, err := l.await("call", began, active.term)
	return served.at.Sub(began), err
}

// largeService compares the takeover times of a service with 1,000 procedures and a service with one. Of the measured
// faults, only the network cut has to wait for a lease to expire.
func largeService(ctx context.Context, b *Bench) ([]Row, error) {
	switchOver := func(l *ledger, _ string) error {
		_, err := l.admin.Call(ctx, switchoverURI, firstProcedure)
		return err
	}
	end := func(signal syscall.Signal) func(*ledger, string) error {
		return func(l *ledger, active string) error { return l.endInstance(active, signal) }
	}
	var rows []Row
	for _, change := range []struct {
		name string
		takeOver
	}{
		{"take-over from the holder of a lease that is cut off", takeOver{fault: cutHolder}},
		{"take-over from a killed instance without a lease", takeOver{load: ledgerLoad{noJob: true}, fault: end(syscall.SIGKILL), ends: true}},
		{"take-over from a closed session without a lease", takeOver{load: ledgerLoad{noJob: true}, fault: end(syscall.SIGTERM), ends: true}},
		{"switchover from the holder of a lease", takeOver{fault: switchOver}},
	} {
		b.logf("%s", change.name)
		change.port = anyRouterPort
		medians := map[int]time.Duration{}
		for _, procedures := range []int{1, 1000} {
			change.load.procedures = procedures
			all, err := b.takeOvers(ctx, change.takeOver, b.rounds(9))
			if err != nil {
				return rows, err
			}
			medians[procedures] = all.at(.5)
		}
		rows = append(rows, Row{
			change.name + ": medians with 1,000 procedures, and with one", "≤ 2 times",
			short(medians[1000]) + ", " + short(medians[1]), aim(medians[1000] <= 2*medians[1]),
		})
	}
	return rows, nil
}
