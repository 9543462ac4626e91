package contract

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// awaitRefusals waits until a front has refused a number of handshakes, and returns their times.
func awaitRefusals(t *testing.T, fr *testproxy.Proxy, count int) []time.Time {
	t.Helper()
	testwait.Poll(t, patience, pollInterval, fmt.Sprint(count, " attempts to connect"), func() bool { return len(fr.Refusals()) >= count })
	return fr.Refusals()
}

// With WAMP_MAX_BACKOFF, the pauses between attempts grow beyond the second at which they otherwise stay.
func growingPauses(t *testing.T, f *fleet) {
	f.start(setup{})
	fr := f.startProxy(0)
	fr.Refuse(0)
	caller := f.launch("caller", "caller", addressEnv(fr.URL()), "WAMP_MAX_BACKOFF=4")
	awaitVerdict(t, func() error {
		times := fr.Refusals()
		if len(times) == 0 || time.Since(times[len(times)-1]) < 1500*time.Millisecond {
			return fmt.Errorf("the client has made %d attempts without a pause of 1.5 s", len(times))
		}
		return nil
	})
	fr.Admit()
	caller.first("ready", "")
}

// With WAMP_MAX_BACKOFF, a client honors Retry-After up to that value, and only for the address that has sent it.
func retryAfter(t *testing.T, f *fleet) {
	f.start(setup{})
	const pause = 2 * time.Second
	asksLittle := f.startProxy(0)
	asksLittle.Refuse(pause)
	f.launch("caller", "patient caller", addressEnv(asksLittle.URL()), "WAMP_MAX_BACKOFF=3600")

	asksTooMuch := f.startProxy(0)
	asksTooMuch.Refuse(time.Hour)
	f.launch("caller", "impatient caller", addressEnv(asksTooMuch.URL()), "WAMP_MAX_BACKOFF=2")

	closed := f.startProxy(0)
	closed.Refuse(time.Hour)
	other := f.startProxy(0)
	other.Refuse(0)
	caller := f.launch("caller", "caller with two addresses", addressEnv(closed.URL(), other.URL()), "WAMP_MAX_BACKOFF=3600")
	awaitRefusals(t, closed, 1)
	awaitRefusals(t, other, 2)
	other.Admit()
	caller.first("ready", "")
	if attempts := len(closed.Refusals()); attempts != 1 {
		t.Errorf("the address that asked for an hour got %d attempts, want 1", attempts)
	}

	// A longer Retry-After than the setting gets a random 80 to 100% of the setting.
	for fr, want := range map[*testproxy.Proxy]time.Duration{asksLittle: pause, asksTooMuch: pause * 8 / 10} {
		times := awaitRefusals(t, fr, 2)
		// A timer of Node.js can fire a little early.
		if got := times[1].Sub(times[0]); got < want-50*time.Millisecond {
			t.Errorf("the client paused for %v, want at least %v", got, want)
		}
	}
}

// With WAMP_MAX_BACKOFF=30, a client makes at most 25 attempts in the five minutes after an outage's second minute, however many
// addresses it has. It connects again when the outage ends.
func TestLongOutageWithMaxBackoff(t *testing.T) {
	testrun.Need(t, testrun.Long)
	t.Parallel()
	f := newFixture(t)
	f.start(setup{routers: 3})
	// One test runs all clients, so that their seven minutes overlap whatever -parallel is.
	frontsOf := map[string][]*testproxy.Proxy{}
	for _, l := range languages {
		if l.variant {
			continue
		}
		f.command, f.env = l.prepare(t)
		for _, routers := range []int{1, 3} {
			name := fmt.Sprintf("%s (addresses: %d)", l.name, routers)
			var addresses []string
			for router := range routers {
				fr := f.startProxy(router)
				frontsOf[name] = append(frontsOf[name], fr)
				addresses = append(addresses, fr.URL())
			}
			f.launch("caller", name, addressEnv(addresses...), "WAMP_MAX_BACKOFF=30").first("ready", "")
		}
	}
	for _, fronts := range frontsOf {
		for _, fr := range fronts {
			fr.Refuse(0)
		}
		for _, fr := range fronts {
			fr.Disconnect()
		}
	}
	began := time.Now()
	time.Sleep(7 * time.Minute)

	connections := map[string]int64{}
	for name, fronts := range frontsOf {
		connections[name] = connectionsOf(fronts)
		var times []time.Time
		for _, fr := range fronts {
			fr.Admit()
			times = append(times, fr.Refusals()...)
		}
		attempts := len(slices.DeleteFunc(times, func(at time.Time) bool { return at.Sub(began) < 2*time.Minute }))
		t.Logf("%s made %d attempts", name, attempts)
		// Pauses of at most 30 s allow no fewer than 9.
		if attempts < 9 || attempts > 25 {
			t.Errorf("%s made %d attempts in five minutes, want 9 to 25", name, attempts)
		}
	}
	for name, fronts := range frontsOf {
		testwait.Poll(t, patience, pollInterval, name+" to connect", func() bool { return connectionsOf(fronts) > connections[name] })
	}
}

// connectionsOf returns how many connections have reached a router through any of the fronts.
func connectionsOf(fronts []*testproxy.Proxy) int64 {
	var sum int64
	for _, fr := range fronts {
		sum += fr.Forwarded.Load()
	}
	return sum
}
