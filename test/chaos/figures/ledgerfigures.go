package figures

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// defaultLease is the default of failover.leaseDuration.
const defaultLease = 5 * time.Second

// cut drops all packets between a port of the switch and the given others. Routers have the ports from 0,
// and the hosts follow.
func (l *ledger) cut(port int, others ...int) {
	for _, other := range others {
		l.Switch.Set(port, other, lab.Rule{Drop: true})
		l.Switch.Set(other, port, lab.Rule{Drop: true})
	}
}

func (l *ledger) cutInstance(name string) {
	l.cut(len(l.Replicas)+slices.Index(languages, name), len(l.Replicas)+proxyHost)
}

func (l *ledger) restart(r *lab.Replica, end func() error) error {
	before := member(r)
	if err := end(); err != nil {
		return err
	}
	if err := l.startAgain(r, before); err != nil {
		return err
	}
	return l.agree()
}

func (l *ledger) restartInstance(name string, signal syscall.Signal) error {
	if err := l.endInstance(name, signal); err != nil {
		return err
	}
	return l.startInstance(slices.Index(languages, name), anyRouterPort)
}

// renameService replaces the WampService with one of another name over the same procedures.
func (l *ledger) renameService() error {
	l.renamings++
	return l.Declare(ledgerDocuments(fmt.Sprint("ledger", l.renamings))...)
}

// faults returns the faults that can hit an instance or a router for some time, by name.
func (l *ledger) faults(name string, r *lab.Replica, lasts time.Duration) map[string]func() error {
	process := l.instances[name].Cmd.Process
	others := []int{(r.Number() + 1) % 3, (r.Number() + 2) % 3}
	during := func(begin func()) func() error {
		return func() error {
			defer l.Heal()
			begin()
			return l.pause(lasts)
		}
	}
	return map[string]func() error{
		"kill an instance":    func() error { return l.restartInstance(name, syscall.SIGKILL) },
		"replace an instance": func() error { return l.restartInstance(name, syscall.SIGTERM) },
		"pause an instance": func() error {
			l.pauseInstance(name, lasts)
			return errors.Join(process.Signal(syscall.SIGSTOP), l.pause(lasts), process.Signal(syscall.SIGCONT))
		},
		"cut an instance":    during(func() { l.cutInstance(name) }),
		"kill a router":      func() error { return l.restart(r, r.Kill) },
		"pause a router":     func() error { return errors.Join(r.Pause(), l.pause(lasts), r.Resume()) },
		"cut a router":       during(func() { l.cut(r.Number(), append(others, len(l.Replicas)+proxyHost)...) }),
		"split":              during(func() { l.cut(r.Number(), others...) }),
		"reload the proxy":   func() error { return errors.Join(l.startProxy(), l.pause(1500*time.Millisecond)) },
		"rename the service": func() error { return errors.Join(l.renameService(), l.pause(1500*time.Millisecond)) },
		"switch over": func() error {
			if _, err := l.admin.Call(l.ctx, switchoverURI, firstProcedure, client.Options{"timeout": 30 * time.Second}); err != nil {
				l.bench.logf("the switchover was refused: %v", err)
			}
			return nil
		},
		"roll out": func() error {
			for _, r := range l.Replicas {
				if err := l.restart(r, r.Terminate); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

// ledgerViolations counts the writes that violate a guarantee, and the writes of paused processes that the database
// correctly refused.
type ledgerViolations struct{ split, twoJobs, rightfulRefused, fenced int }

// judgeLedger counts the violations in a history of writes. A write in a term that another instance has used means a split service.
// Unless its process was paused, a refused write means a job that overlaps its successor, or a call that should have been served.
func judgeLedger(writes []ledgerWrite, report func(what string, w ledgerWrite)) (v ledgerViolations) {
	holders := map[uint64]string{}
	for _, w := range writes {
		if holders[w.term] == "" {
			holders[w.term] = w.instance
		}
		switch {
		case holders[w.term] != w.instance:
			v.split++
			report("two instances share a term", w)
		case w.accepted:
		case w.afterPause:
			v.fenced++
		case w.kind == "job":
			v.twoJobs++
			report("a job ran beside its successor", w)
		default:
			v.rightfulRefused++
			report("the write of a call was refused", w)
		}
	}
	return v
}

// serviceFaults injects random faults into a service with 50 procedures. Most of them affect the active instance.
func serviceFaults(ctx context.Context, b *Bench) ([]Row, error) {
	l, err := b.ledger(ctx, ledgerLoad{procedures: 50})
	if err != nil {
		return nil, err
	}
	defer l.close()
	active, err := l.startInstances(anyRouterPort)
	if err != nil {
		return nil, err
	}
	if err := l.startExampleCallers(); err != nil {
		return nil, err
	}
	count := b.rounds(200)
	var order []string // the fault kinds that remain in the current cycle, shuffled
	for i := range count {
		name := active.instance
		if rand.N(4) == 0 {
			name = languages[rand.N(len(languages))]
		}
		router := l.Replicas[rand.N(len(l.Replicas))]
		lasts := 500*time.Millisecond + rand.N(7*time.Second)
		if len(order) == 0 {
			for kind := range l.faults(name, router, lasts) {
				order = append(order, kind)
			}
			rand.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
		}
		kind := order[0]
		order = order[1:]
		// Make most pauses outlast the lease, so that the database has to refuse the instance's next write.
		if kind == "pause an instance" && rand.N(3) > 0 {
			lasts = defaultLease + time.Second + rand.N(time.Second)
		}
		b.logf("%s fault %d: %s (%s, %s, %s); %s is active", time.Now().Format(time.StampMilli), i+1, kind, name, router.Name, short(lasts), active.instance)
		if err := errors.Join(l.faults(name, router, lasts)[kind](), l.agree()); err != nil {
			return nil, fmt.Errorf("%s: %w", kind, err)
		}
		if active, err = l.await("job", time.Now(), 0); err != nil {
			return nil, fmt.Errorf("after %s: %w", kind, err)
		}
		if _, err := l.await("call", time.Now(), 0); err != nil {
			return nil, fmt.Errorf("after %s: %w", kind, err)
		}
	}
	writes := l.history()
	v := judgeLedger(writes, func(what string, w ledgerWrite) {
		b.logf("%s %s: %s of %s, term %d", w.at.Format(time.StampMilli), what, w.kind, w.instance, w.term)
	})
	answered, failed, err := l.exampleCalls()
	if err != nil {
		return nil, err
	}
	return []Row{{
		fmt.Sprintf("%d random faults of a service with 50 procedures behind HAProxy: writes in a shared term, of a second job, refused though rightful", count),
		"0, 0, 0",
		fmt.Sprintf("%d, %d, %d of %s", v.split, v.twoJobs, v.rightfulRefused, grouped(int64(len(writes)))),
		promise(v.split+v.twoJobs+v.rightfulRefused == 0),
	}, {
		"writes of paused processes that the fence refused meanwhile", "at least 1 in 200 faults", fmt.Sprint(v.fenced), aim(v.fenced >= count/200),
	}, {
		"calls of the examples' callers that failed meanwhile", "", fmt.Sprintf("%d of %s", failed, grouped(int64(answered+failed))), Met,
	}}, nil
}
