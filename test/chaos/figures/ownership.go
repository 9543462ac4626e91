package figures

import (
	"context"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// ownerChange measures how long calls wait while the slots of a replica without clients move to another owner. The load is 24 roundrobin
// procedures, with callers and callees at the other two replicas.
type ownerChange struct {
	what, aim string
	limit     time.Duration
	rounds    int
	leave     func(c *cluster, victim int) error
	// settle is how long calls are observed after the replica has left.
	settle time.Duration
	back   func(c *cluster, victim int, before string) error
	// If both is true, the return of the replica is measured as well as its departure.
	both bool
	// losesCalls is true if the calls that the replica holds when it leaves may fail with wamp.error.canceled.
	losesCalls bool
}

// ownershipProcedures is the number of procedures that are called while their owners change.
const ownershipProcedures = 24

func (o ownerChange) measure(ctx context.Context, b *Bench) ([]Row, error) {
	c, err := b.cluster(ctx, 3)
	if err != nil {
		return nil, err
	}
	defer c.close()
	const victim = 2
	var callers []*replicaClient
	for i := range victim {
		s, err := c.join(i, nil)
		if err != nil {
			return nil, err
		}
		callers = append(callers, s)
		for p := range ownershipProcedures {
			if _, err := c.callee(i, fmt.Sprintf("figures.change.p%d", p), "roundrobin", number(standby)); err != nil {
				return nil, err
			}
		}
	}
	var longest, leaving samples
	calls, failed, unanswered := 0, 0, 0
	during := func(f func() error, settle time.Duration) error {
		var all []*watch
		for p := range ownershipProcedures {
			all = append(all, c.caller(callers[p%len(callers)], fmt.Sprintf("figures.change.p%d", p)))
		}
		err := c.pause(100 * time.Millisecond)
		if err == nil {
			err = f()
		}
		if err == nil {
			err = c.pause(settle)
		}
		var most time.Duration
		for _, w := range all {
			unanswered += w.stopCalls(c)
			calls, failed, most = calls+w.sent, failed+w.failed, max(most, w.longest)
		}
		longest = append(longest, most)
		return err
	}
	for round := range o.rounds {
		before := member(c.Replicas[victim])
		if err := during(func() error { return o.leave(c, victim) }, o.settle); err != nil {
			return nil, err
		}
		leaving = append(leaving, longest[len(longest)-1])
		comeBack := func() error {
			if err := o.back(c, victim, before); err != nil {
				return err
			}
			return c.agree()
		}
		if o.both {
			err = during(comeBack, 300*time.Millisecond)
		} else {
			err = comeBack()
		}
		if err != nil {
			return nil, fmt.Errorf("round %d: %w", round+1, err)
		}
	}
	b.answered(int64(calls), int64(unanswered))
	b.logf("%d changes: longest waits %v, when it left %v; of %d calls %d ended in an error, %d without an answer", len(longest), longest, leaving, calls, failed, unanswered)
	rows := []Row{{o.what + ": longest wait of a call", o.aim, longest.String(), aim(longest.at(.99) < o.limit)}}
	if !o.losesCalls {
		rows = append(rows, Row{"... calls that ended in an error", "0", fmt.Sprintf("%d of %d", failed, calls), promise(failed == 0)})
	}
	return rows, nil
}

func planned(ctx context.Context, b *Bench) ([]Row, error) {
	return ownerChange{
		what: "owner leaves (SIGTERM) and comes back", aim: "p99 < 50 ms", limit: 50 * time.Millisecond, rounds: 12, both: true,
		leave:  func(c *cluster, i int) error { return c.Replicas[i].Terminate() },
		settle: 300 * time.Millisecond,
		back:   func(c *cluster, i int, before string) error { return c.startAgain(c.Replicas[i], before) },
	}.measure(ctx, b)
}

func crashed(ctx context.Context, b *Bench) ([]Row, error) {
	return ownerChange{
		what: "owner killed (SIGKILL)", aim: "p99 < 150 ms", limit: 150 * time.Millisecond, rounds: 12, losesCalls: true,
		leave:  func(c *cluster, i int) error { return c.Replicas[i].Kill() },
		settle: 1500 * time.Millisecond,
		back:   func(c *cluster, i int, before string) error { return c.startAgain(c.Replicas[i], before) },
	}.measure(ctx, b)
}

func silent(ctx context.Context, b *Bench) ([]Row, error) {
	return ownerChange{
		what: "owner silent (SIGSTOP)", aim: "p99 < 1.5 s", limit: 1500 * time.Millisecond, rounds: 12, losesCalls: true,
		leave:  func(c *cluster, i int) error { return c.Replicas[i].Pause() },
		settle: 3 * time.Second,
		back:   func(c *cluster, i int, _ string) error { return c.Replicas[i].Resume() },
	}.measure(ctx, b)
}

// heal splits three replicas with AllSides, registers on both sides, and measures from the end of the split until
// all hold the same lists.
func heal(ctx context.Context, b *Bench) ([]Row, error) {
	const rounds = 15
	allSides := fields{
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": "WampCluster", "metadata": fields{"name": "figures"},
		"spec": fields{"partitionPolicy": v1alpha1.PartitionAllSides},
	}
	c, err := started(b.prepareLab(ctx, lab.Config{Replicas: 3, Documents: []any{openRealm(), allSides}}))
	if err != nil {
		return nil, err
	}
	defer c.close()
	var at []*replicaClient
	for i := range c.Replicas {
		s, err := c.join(i, number(i+1))
		if err != nil {
			return nil, err
		}
		at = append(at, s)
	}
	var took samples
	for round := range rounds {
		lone := round % 3
		c.Switch.Split([]int{(lone + 1) % 3, (lone + 2) % 3}, []int{lone})
		if err := c.agree(c.except(lone)...); err != nil {
			return nil, fmt.Errorf("round %d, during the split: %w", round+1, err)
		}
		if err := c.agree(c.Replicas[lone]); err != nil {
			return nil, fmt.Errorf("round %d, during the split: %w", round+1, err)
		}
		for i, s := range at {
			if err := c.register(s, fmt.Sprintf("figures.heal.p%d.r%d", round, i), "roundrobin"); err != nil {
				return nil, err
			}
			if err := c.register(s, fmt.Sprintf("figures.heal.p%d", round), "roundrobin"); err != nil {
				return nil, err
			}
		}
		healed := time.Now()
		c.Heal()
		if err := c.agree(); err != nil {
			return nil, fmt.Errorf("round %d, after the split: %w", round+1, err)
		}
		took = append(took, time.Since(healed))
	}
	b.logf("%d splits healed: %v", rounds, took)
	return []Row{{"split of 3 replicas ends -> equal lists on all (as they tell within 50 ms)", "p99 < 3 s", took.String(), aim(took.at(.99) < 3*time.Second)}}, nil
}
