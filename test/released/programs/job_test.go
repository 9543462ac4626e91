package programs

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// compareJob runs two instances of a program with a job. Its first procedure belongs to a service with invoke single, so
// the second instance is refused. Its other procedure belongs to a pool.
func compareJob(t *testing.T, file string) {
	compare(t, scenario{
		release:   "0.5.0",
		documents: service("ledger", "single") + service("search", "roundrobin"),
		outcome:   "first: working; second: ",
		play: func(w *world) string {
			first := w.start(file, "first")
			first.prints("working")
			second := w.start(file, "second")
			second.awaitLog("cannot register")
			time.Sleep(3 * time.Second) // no event says that a job has not begun
			return "first: " + first.output() + "; second: " + second.output()
		},
	})
}

// checkWithBacklog returns a scenario that runs status --check while a job has yet to handle 30 events.
func checkWithBacklog(historyLimit int) scenario {
	play := func(w *world) string {
		check := func() int {
			_, status := w.inspect("status", "--check")
			return status
		}
		if !w.start("reading.js", "mailer").prints("reading") || !w.await(func() bool { return check() == 0 }) {
			return "the service does not become healthy"
		}
		shop := w.join("shop")
		for order := range 30 {
			must(w.t, shop.Publish(w.ctx, "com.orders", order, client.PublishOptions{Acknowledge: true}))
		}
		time.Sleep(8 * time.Second) // a job reports its position when it renews its lease of 5 s
		return fmt.Sprint("exit status ", check())
	}
	return scenario{
		release: "0.7.0", long: true, documents: service("mail", "first, standbys: 0"), play: play,
		realm: fmt.Sprintf("eventHistory: [{uri: com.orders, limit: %d}]", historyLimit),
	}
}

func TestCheckStopsARolloutThatWouldLoseABacklog(t *testing.T) {
	s := checkWithBacklog(10)
	s.outcome = "exit status 1"
	s.wrongOutcome = "exit status 0"
	compare(t, s)
}

func TestCheckPassesWithABacklogThatTheHistoryCovers(t *testing.T) {
	s := checkWithBacklog(40)
	s.outcome = "exit status 0"
	compare(t, s)
}
