package contract

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// These tests stop and continue router processes, as a machine does that is short of CPU.

// startThree starts three routers for programs in JavaScript.
func startThree(t *testing.T, s setup) *fixture {
	testrun.Need(t, testrun.Long)
	t.Parallel()
	f := newFixture(t)
	f.command, f.env = javascript(t, newestModules)
	s.routers = 3
	f.start(s)
	return f
}

func (f *fixture) signal(s syscall.Signal, routers ...*routerproc.Process) {
	for _, router := range routers {
		must.Succeed(f.t, router.Signal(s))
	}
}

// withoutBrokenLinks runs attempt up to five times, and reports the error of the first run during which no link broke. A busy
// machine can prolong a short pause until a link breaks, and that run then says nothing about short pauses.
func (f *fixture) withoutBrokenLinks(attempt func() error) {
	breaks := func() (n int) {
		for i := range f.routers {
			n += strings.Count(string(must.Value(os.ReadFile(f.routerLog(i)))), "link to router broke")
		}
		return n
	}
	for range 5 {
		before := breaks()
		err := attempt()
		if breaks() == before {
			must.Succeed(f.t, err)
			return
		}
		// Give the routers time to restore their links before the next attempt.
		time.Sleep(10 * time.Second)
	}
	f.t.Fatal("a link broke in each attempt")
}

// shortage returns n intervals of the given length, preceded by five shorter ones. The shorter ones let a router notice and announce
// that it is short of CPU.
func shortage(interval time.Duration, n int) []time.Duration {
	return slices.Concat(slices.Repeat([]time.Duration{interval * 2 / 5}, 5), slices.Repeat([]time.Duration{interval}, n))
}

func TestJobRunsOnAtASlowRouter(t *testing.T) {
	// The lease outlasts the CPU shortage, so only a change of term can interrupt the job.
	f := startThree(t, setup{lease: "30s"})
	one := f.startActive("one", "steady", addressEnv(f.address(0)))
	f.withoutBrokenLinks(func() error {
		ended := len(one.all("job_ended", ""))
		one.nth(ended+1, "job_started", "")
		for _, pause := range shortage(900*time.Millisecond, 10) {
			f.signal(syscall.SIGSTOP, f.routers[0])
			time.Sleep(pause)
			f.signal(syscall.SIGCONT, f.routers[0])
			time.Sleep(200 * time.Millisecond)
		}
		if n := len(one.all("job_ended", "")) - ended; n > 0 {
			return fmt.Errorf("the job was interrupted %d times", n)
		}
		return nil
	})
}

func TestJobThatIsCutOffStopsSoon(t *testing.T) {
	f := startThree(t, setup{lease: "2s"})
	one := f.startActive("one", "steady", addressEnv(f.address(0)))
	f.signal(syscall.SIGSTOP, f.routers[1:]...)
	time.Sleep(3 * time.Second)
	if len(one.all("job_ended", "")) < len(one.all("job_started", "")) {
		t.Error("the job runs 3 s after its router has lost the majority, with a lease of 2 s")
	}
}

// callSlowRouters makes roundrobin calls while the routers take turns on a processor. check returns the fault of a call, or nil.
func callSlowRouters(t *testing.T, timeout time.Duration, check func(took time.Duration, err error) error) {
	f := startThree(t, setup{partitionPolicy: "AllSides"})
	handler := func(context.Context, *client.Invocation) (any, error) { return nil, nil }
	_, err := f.peer(0).Register(t.Context(), "com.work", handler, client.Options{"invoke": "roundrobin"})
	must.Succeed(t, err)
	caller := f.peer(0)
	f.withoutBrokenLinks(func() error {
		var calls sync.WaitGroup
		turns := shortage(350*time.Millisecond, 19)
		faults := make([]error, len(turns))
		f.signal(syscall.SIGSTOP, f.routers...)
		for i, turn := range turns {
			calls.Go(func() {
				began := time.Now()
				_, err := caller.Call(t.Context(), "com.work", client.Options{"timeout": timeout.Milliseconds()})
				faults[i] = check(time.Since(began), err)
			})
			for _, router := range f.routers {
				f.signal(syscall.SIGCONT, router)
				time.Sleep(turn)
				f.signal(syscall.SIGSTOP, router)
			}
		}
		f.signal(syscall.SIGCONT, f.routers...)
		calls.Wait()
		return errors.Join(faults...)
	})
}

func TestSlowRoutersKeepDealingCalls(t *testing.T) {
	callSlowRouters(t, 10*time.Second, func(_ time.Duration, err error) error { return err })
}

func TestSlowRoutersKeepNoImpatientCallerWaiting(t *testing.T) {
	callSlowRouters(t, 500*time.Millisecond, func(took time.Duration, _ error) error {
		if took > 4*time.Second {
			return fmt.Errorf("a call with a timeout of 500 ms took %v", took)
		}
		return nil
	})
}
