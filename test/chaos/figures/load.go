package figures

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
	"github.com/wamp-operator/wamp-operator/test/chaos/load"
)

// loadedCluster is a cluster together with the clients that package load runs on it.
type loadedCluster struct {
	*cluster
	loadState *load.World
	lanes     *load.Lanes
}

func (b *Bench) loadedCluster(ctx context.Context, replicas int, cfg load.LanesConfig, procedures ...*v1alpha1.WampProcedure) (*loadedCluster, error) {
	c, err := b.cluster(ctx, replicas, procedures...)
	if err != nil {
		return nil, err
	}
	var routers []load.Router
	for _, r := range c.Replicas {
		routers = append(routers, load.Router{Name: r.Name, Address: r.Address})
	}
	u := &loadedCluster{cluster: c, loadState: load.NewWorld(routers, c.Dial, 1)}
	if u.lanes, err = u.loadState.StartLanes(ctx, cfg); err != nil {
		u.close()
		return nil, err
	}
	return u, nil
}

func (u *loadedCluster) close() {
	if u.lanes != nil {
		u.lanes.Leave()
	}
	u.loadState.Wait()
	u.cluster.close()
}

// report stops the load and returns its report.
func (u *loadedCluster) report() load.Report {
	u.lanes.Stop()
	return u.loadState.Report()
}

// restart restarts a replica and waits until it has rejoined the cluster.
func (u *loadedCluster) restart(r *lab.Replica, end func() error) error {
	u.loadState.Begin(load.Trouble{Replica: r.Name})
	before := member(r)
	if err := end(); err != nil {
		return err
	}
	if err := u.startAgain(r, before); err != nil {
		return err
	}
	if err := u.agree(); err != nil {
		return fmt.Errorf("after the restart of %s: %w", r.Name, err)
	}
	u.loadState.Well()
	return nil
}

// rotation makes millions of calls while replicas are killed, stopped, cut off and restarted, and
// checks the round-robin order of all calls.
func rotation(ctx context.Context, b *Bench) ([]Row, error) {
	const lanes = 240
	u, err := b.loadedCluster(ctx, 3, load.LanesConfig{Lanes: lanes, Callees: 4, CalleeClients: 6})
	if err != nil {
		return nil, err
	}
	defer u.close()
	deadline, _ := ctx.Deadline()
	deadline = deadline.Add(-40 * time.Second) // Leave time to stop the load and report before the time limit.
	random := rand.New(rand.NewPCG(1, 1))
	faults := map[string]int{}
	var times []string
	begun := time.Now()
	for u.loadState.Calls() < b.Calls && time.Now().Before(deadline) {
		if err := u.pause(2 * time.Second); err != nil {
			return nil, err
		}
		from := u.loadState.Now()
		what, whom, err := u.fault(random)
		if err != nil {
			return nil, err
		}
		faults[what]++
		times = append(times, fmt.Sprintf("from %.3f to %.3f s %s of %s", from.Seconds(), u.loadState.Now().Seconds(), what, whom))
	}
	if err := u.pause(time.Second); err != nil {
		return nil, err
	}
	took := time.Since(begun)
	r := u.report()
	b.logf("%d calls in %s, faults %v, errors %v, lost with the caller's connection %d, turns excused %d, delivered twice %d, longest wait %s",
		r.Calls, short(took), faults, r.Errors, r.Lost, r.Rotation.Excused, r.Twice, short(r.Longest))
	for _, f := range r.Rotation.First {
		b.logf("%v", f)
	}
	if len(r.Rotation.First) > 0 {
		b.logf("%s", strings.Join(times, "\n    "))
	}
	sum := 0
	for _, n := range faults {
		sum += n
	}
	b.answered(r.Calls, r.Unanswered)
	enough := r.Calls >= b.Calls
	return []Row{
		{fmt.Sprintf("roundrobin: callees passed over or repeated, %d procedures, while replicas are killed, stopped, cut off and restarted", lanes), fmt.Sprintf("0 in %s calls", grouped(b.Calls)),
			fmt.Sprintf("%d in %s calls, %d faults", r.Rotation.PassedOver, grouped(r.Calls), sum), max(promise(r.Rotation.PassedOver == 0), aim(enough))},
		{"... calls that were delivered twice", "0", fmt.Sprint(r.Twice), promise(r.Twice == 0)},
	}, nil
}

// retransmitDelay is how long replicas may still be unable to reach each other after they agree. TCP retransmits on a briefly silent connection
// after up to a second.
const retransmitDelay = 1500 * time.Millisecond

// fault injects one random fault, and waits until the cluster has recovered.
func (u *loadedCluster) fault(random *rand.Rand) (what, whom string, err error) {
	i := random.IntN(len(u.Replicas))
	r := u.Replicas[i]
	switch random.IntN(4) {
	case 0:
		return "kill -9", r.Name, u.restart(r, r.Kill)
	case 1:
		return "restart", r.Name, u.restart(r, r.Terminate)
	case 2:
		what = "SIGSTOP"
		// To the paused replica's own clients, the other replicas are the unreachable ones. When it resumes, no other replica knows
		// which turns it has given to its own callees.
		all := []load.Trouble{{Replica: r.Name}}
		rest := u.except(i)
		for _, other := range rest {
			all = append(all, load.Trouble{Replica: other.Name, Except: names(rest), Well: true})
		}
		u.loadState.Begin(all...)
		if err = r.Pause(); err == nil {
			err = u.pause(time.Duration(200+random.IntN(2000)) * time.Millisecond)
		}
		if err == nil {
			err = r.Resume()
		}
	default:
		what = "cut"
		to := (i + 1) % len(u.Replicas)
		u.loadState.Begin(load.Trouble{Replica: r.Name}, load.Trouble{Replica: u.Replicas[to].Name})
		u.Switch.Set(i, to, lab.Rule{Drop: true})
		if random.IntN(2) == 0 {
			u.Switch.Set(to, i, lab.Rule{Drop: true})
			what += " both ways"
		}
		err = u.pause(time.Duration(200+random.IntN(2000)) * time.Millisecond)
		u.Heal()
	}
	if err == nil {
		err = u.pause(retransmitDelay)
	}
	if err == nil {
		err = u.agree()
	}
	u.loadState.Well()
	if err != nil {
		err = fmt.Errorf("%s, %s: %w", what, r.Name, err)
	}
	return what, r.Name, err
}

func names(replicas []*lab.Replica) (all []string) {
	for _, r := range replicas {
		all = append(all, r.Name)
	}
	return all
}

// grouped formats a number with thousands separators.
func grouped(n int64) string {
	text := fmt.Sprint(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
