package contract

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// Through nine restarts of routers under load, no call fails and none runs twice.
func rollout(t *testing.T, f *fixture) {
	f.start(setup{routers: 3, lease: "10s"})
	one := f.startActive("one", "steady")
	two := f.service("two", "JOBS=steady")
	l := load{caller: f.caller()}
	for restart := range 9 {
		i := restart % 3
		l.awaitProgress()
		l.during("the router to stop", func() error { return f.routers[i].Terminate(patience) })
		f.startRouter(i)
		l.during("the router to be ready", func() error { return f.awaitReady(i) })
	}
	l.awaitProgress()
	l.verify(one, two)
	// Check the leases only at LEVEL=long. On a busy machine, routers can mistake each other for dead, which ends leases.
	if !testrun.AtLeast(testrun.Long) {
		return
	}
	for _, e := range slices.Concat(one.all("job_ended", ""), two.all("job_ended", "")) {
		if e.Lost {
			t.Errorf("a job has lost its lease instead of finishing: %+v", e)
		}
	}
}

// While its routers restart, a publisher loses no event and sends none twice.
func rolloutOfPublisher(t *testing.T, f *fixture) {
	f.start(setup{routers: 3})
	subscriber := f.caller(addressEnv(f.address(2)), "FOLLOW=com.news")
	l := load{caller: f.caller(addressEnv(f.address(0), f.address(1))), next: func(id string, number int) command {
		return callOf(id, "com.news", number).as("publish")
	}}
	for i := range 2 {
		l.awaitProgress()
		l.during("the router to stop", func() error { return f.routers[i].Terminate(patience) })
		f.startRouter(i)
		l.during("the router to be ready", func() error { return f.awaitReady(i) })
	}
	l.caller.nth(l.begun, "answer", "")
	for _, answer := range l.caller.all("answer", "") {
		if answer.Error != "" {
			t.Fatalf("publication %s failed: %s", answer.ID, answer.Error)
		}
	}
	subscriber.nth(l.begun, "received", "")
	seen := map[int]bool{}
	for _, e := range subscriber.all("received", "") {
		if seen[e.Args[0]] {
			t.Errorf("event %d has arrived twice", e.Args[0])
		}
		seen[e.Args[0]] = true
	}
}

// A call that is lost with its instance is repeated only if it is idempotent, and then with the same transaction hash.
func killedInstance(t *testing.T, f *fixture) {
	f.start(setup{})
	one := f.service("one")
	two := f.service("two")
	caller := f.caller()
	caller.begin(callOf("once", charge, "once", forever))
	caller.begin(callOf("again", charge, "again", forever).idempotent())
	once := one.first("executed", "once")
	first := one.first("executed", "again")
	one.kill()

	if answer := caller.first("answer", "once"); answer.Error != "wamp.error.canceled" || answer.NotExecuted {
		t.Errorf("the killed instance's call ended with %+v, want wamp.error.canceled without NotExecuted", answer)
	}
	second := two.first("executed", "again")
	if first.Hash == "" || first.Hash == once.Hash || second.Hash != first.Hash {
		t.Errorf("transaction hashes: first attempt %q, retry %q, other call %q; want only the first two to be equal", first.Hash, second.Hash, once.Hash)
	}
	if second.Term <= first.Term {
		t.Errorf("the retry's term = %d, want more than the first attempt's %d", second.Term, first.Term)
	}
	if len(two.all("executed", "once")) > 0 {
		t.Error("the call that is not idempotent was executed twice")
	}
}

// awaitTakeover waits until the standby runs its job in a higher term than the former instance ever did.
func awaitTakeover(t *testing.T, former, standby *process) {
	t.Helper()
	testwait.Poll(t, patience, pollInterval, "the standby's job", func() bool {
		before := former.all("job_started", "")
		after := standby.all("job_started", "")
		return len(after) > 0 && after[len(after)-1].Term > before[len(before)-1].Term
	})
}

// awaitLeaseLoss waits until the last job of an instance has ended because its lease is lost.
func awaitLeaseLoss(t *testing.T, p *process) {
	t.Helper()
	testwait.Poll(t, patience, pollInterval, p.name+" to lose its lease", func() bool {
		ended := p.all("job_ended", "")
		return len(ended) == len(p.all("job_started", "")) && ended[len(ended)-1].Lost
	})
}

// An instance that wakes up after a take-over stops its job, and becomes the standby.
func frozenInstance(t *testing.T, f *fixture) {
	f.start(setup{lease: "2s", unresponsive: "3s"})
	one := f.startActive("one", "steady")
	two := f.service("two", "JOBS=steady")
	caller := f.caller()
	one.signal(syscall.SIGSTOP)
	awaitTakeover(t, one, two)
	if got := caller.probe(charge); got.Instance != "two" {
		t.Errorf("the call was answered by %s, want instance two", got.Instance)
	}
	one.signal(syscall.SIGCONT)
	one.first("job_ended", "")
	two.kill()
	awaitTakeover(t, two, one)
	caller.probe(charge)
}

// An instance that is cut off stops its job by its own clock, although its connection seems open.
func cutInstance(t *testing.T, f *fixture) {
	f.start(setup{lease: "2s"})
	l := f.startProxy(0)
	one := f.startActive("one", "steady", addressEnv(l.URL()))
	two := f.service("two", "JOBS=steady")
	l.Cut()
	awaitLeaseLoss(t, one)
	awaitTakeover(t, one, two)
}

func killedRouter(t *testing.T, f *fixture) { lostRouter(t, f, syscall.SIGKILL) }

func frozenRouter(t *testing.T, f *fixture) { lostRouter(t, f, syscall.SIGSTOP) }

// lostRouter kills or freezes the router that the service and the caller use. Both move to another router. The caller cannot know
// whether its open calls were executed, so it repeats only the idempotent one.
func lostRouter(t *testing.T, f *fixture, signal syscall.Signal) {
	t.Helper()
	f.start(setup{routers: 3, lease: "2s"})
	other := f.startProxy(1)
	// Block the path to router 1 until the programs have connected to router 0.
	other.Cut()
	env := append(slices.Clone(defaultTimeouts), addressEnv(f.address(0), other.URL()))
	one := f.startActive("one", "steady", env...)
	caller := f.caller(env...)
	caller.begin(callOf("once", charge, "once", forever))
	caller.begin(callOf("again", charge, "again", forever).idempotent())
	testwait.Poll(t, patience, pollInterval, "the first call", func() bool { return len(one.all("executed", "once"))+len(caller.all("answer", "once")) > 0 })
	one.first("executed", "again")

	must.Succeed(t, f.routers[0].Signal(signal))
	other.Restore()
	if answer := caller.first("answer", "once"); answer.Error == "" || answer.NotExecuted {
		t.Errorf("the open call ended with %+v, want an error without NotExecuted", answer)
	}
	one.nth(2, "executed", "again")
	one.nth(2, "job_started", "")
	caller.probe(charge)
	if n := len(one.all("executed", "once")); n > 1 {
		t.Errorf("the call that is not idempotent was executed %d times, want at most 1", n)
	}
}

// A subscriber that was cut off gets each missed event once, or a gap notice if the history of 20 is too short.
func resume(t *testing.T, f *fixture) {
	f.start(setup{})
	l := f.startProxy(0)
	follower := f.caller(append(slices.Clone(defaultTimeouts), addressEnv(l.URL()), "FOLLOW=com.news")...)
	published := 0
	publish := func(events int) {
		f.withAdminClient(func(ctx context.Context, c *client.Client) error {
			for range events {
				published++
				if err := c.Publish(ctx, "com.news", published, client.Options{"acknowledge": true}); err != nil {
					return err
				}
			}
			return nil
		})
	}
	received := func() []int {
		var numbers []int
		testwait.Poll(t, patience, pollInterval, "the last event", func() bool {
			numbers = nil
			for _, e := range follower.all("received", "") {
				numbers = append(numbers, e.Args...)
			}
			return slices.Contains(numbers, published)
		})
		return numbers
	}
	if answer := f.caller().do(callOf("publish", "com.news", 0).as("publish")); answer.Error != "" {
		t.Fatalf("publishing: %s", answer.Error)
	}
	received()

	l.Cut()
	publish(5)
	l.Restore()
	if got := fmt.Sprint(received()); got != "[0 1 2 3 4 5]" || len(follower.all("gap", "")) > 0 {
		t.Errorf("got the events %s and %d gap notices, want [0 1 2 3 4 5] and none", got, len(follower.all("gap", "")))
	}

	l.Cut()
	publish(30)
	l.Restore()
	received()
	follower.first("gap", "")
}

// Programs with the same list of addresses do not all connect to the same one. The test fails by chance with a probability of 3^-19.
func spread(t *testing.T, f *fixture) {
	f.start(setup{})
	proxies := []*testproxy.Proxy{f.startProxy(0), f.startProxy(0), f.startProxy(0)}
	for range 20 {
		f.caller(addressEnv(proxies[0].URL(), proxies[1].URL(), proxies[2].URL())).kill()
		unused := slices.DeleteFunc(slices.Clone(proxies), func(l *testproxy.Proxy) bool { return l.Accepted.Load() > 0 })
		if len(unused) < 2 {
			return
		}
	}
	t.Error("all 20 programs connected to the same address, want at least two addresses in use")
}
