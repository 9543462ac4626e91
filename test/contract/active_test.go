package contract

import (
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// watchingActive starts an instance without jobs that connects to one router, and prints each change of service.active.
func (f *fixture) watchingActive(name string, router int) *process {
	f.t.Helper()
	return f.service(name, "ACTIVE=1", addressEnv(f.address(router)))
}

func isActive(p *process) bool { return len(p.all("active", "")) > len(p.all("standby", "")) }

// awaitActive waits until one instance reports that it is active, and the others that they are not.
func awaitActive(t *testing.T, active *process, standbys ...*process) {
	t.Helper()
	testwait.Poll(t, patience, pollInterval, active.name+" to be active", func() bool { return isActive(active) })
	for _, standby := range standbys {
		awaitStandby(t, standby)
	}
}

func awaitStandby(t *testing.T, p *process) {
	t.Helper()
	testwait.Poll(t, patience, pollInterval, p.name+" to be a standby", func() bool { return !isActive(p) })
}

// service.active follows a switchover, a router's restart and a kill. The role may not use the meta API for that, and no
// instance waits for a lease, which would last five minutes.
func activeInstance(t *testing.T, f *fixture) {
	f.start(setup{routers: 3})
	one := f.watchingActive("one", 0)
	awaitActive(t, one)
	two := f.watchingActive("two", 1)
	awaitActive(t, one, two)

	f.switchover("billing", "two")
	awaitActive(t, two, one)

	must.Succeed(t, f.routers[1].Terminate(patience))
	awaitActive(t, one, two)
	f.startRouter(1)
	must.Succeed(t, f.awaitReady(1))

	one.kill()
	awaitActive(t, two)
	if got := f.caller().probe(charge); got.Instance != "two" {
		t.Errorf("the call was answered by %s, want the active instance two", got.Instance)
	}
}

// In a split, the isolated instance becomes inactive, and the majority's instance takes over. The routers share one network,
// so each side is frozen in turn while the other one runs.
func activeInstanceInSplit(t *testing.T, f *fixture) {
	f.start(setup{routers: 3})
	one := f.watchingActive("one", 0)
	awaitActive(t, one)
	two := f.watchingActive("two", 1)
	signalRouters := func(signal syscall.Signal, routers ...int) {
		for _, i := range routers {
			must.Succeed(t, f.routers[i].Signal(signal))
		}
	}

	signalRouters(syscall.SIGSTOP, 1, 2)
	awaitStandby(t, one)
	signalRouters(syscall.SIGSTOP, 0)
	signalRouters(syscall.SIGCONT, 1, 2)
	awaitActive(t, two, one)

	signalRouters(syscall.SIGCONT, 0)
	two.kill()
	awaitActive(t, one)
}
