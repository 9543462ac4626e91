package goclient_test

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// backlogFixture has a job that reads com.news.orders, and a publisher at the last router.
type backlogFixture struct {
	*routertest.Cluster
	t         *testing.T
	ledger    ledger
	publisher *client.Client
}

const (
	ownHistory    = "{uri: com.news.orders, limit: 40}"
	sharedHistory = "{uri: com.news., match: prefix, limit: 40}"
)

func runBacklog(t *testing.T, routers int, history string, test func(*backlogFixture)) {
	t.Helper()
	documents := strings.Replace(billingService, "\n---", "  eventHistory: ["+history+"]\n---", 1)
	documents = strings.Replace(documents, "Majority", fmt.Sprint("Majority, replicas: ", routers), 1)
	routertest.Run(t, routertest.Config{Replicas: routers, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		test(&backlogFixture{Cluster: c, t: t, publisher: dial(t, virtual(c, routers-1))})
	})
}

// start starts an instance at the first router, whose job needs some time for each event.
func (w *backlogFixture) start(each time.Duration) (stop func()) {
	service := newService(w.Cluster, "one", 0)
	service.Procedure("com.billing.echo", echo)
	service.Job(func(ctx context.Context, lease *client.Lease) error {
		for entry, err := range service.Events(ctx, "com.news.orders", w.ledger.begin(lease.Term)) {
			if err != nil {
				return err
			}
			if entry.Event != nil {
				select {
				case <-time.After(each):
				case <-ctx.Done():
					return nil
				}
			}
			w.ledger.store(lease.Term, entry)
		}
		return nil
	})
	stop = startService(w.t, service)
	time.Sleep(7 * time.Second)
	return stop
}

func (w *backlogFixture) publish(topic string, events int) {
	for i := range events {
		publish(w.t, w.publisher, "com.news."+topic, i)
	}
}

// expect waits for the next renewal of the lease, and then checks that the job's problems and notices match the regular
// expression.
func (w *backlogFixture) expect(pattern string) {
	w.t.Helper()
	time.Sleep(3 * time.Second)
	var reported view.Problems
	if err := json.Unmarshal([]byte(w.Admin(0, "/v1/problems")), &reported); err != nil {
		w.t.Fatal(err)
	}
	merged := view.MergeProblems(map[string]*view.Problems{"0": &reported})
	var lines []string
	for _, p := range merged.Problems {
		if !p.Reason.IsAboutCallees() {
			lines = append(lines, fmt.Sprintf("problem %s: %s", p.Reason, p.Text))
		}
	}
	for _, p := range view.JobProgressNotices(merged.Jobs, time.Now()) {
		lines = append(lines, fmt.Sprintf("notice %s: %s", p.Reason, p.Text))
	}
	if got := strings.Join(lines, "\n"); !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
		w.t.Errorf("problems and notices:\n%s\nwant a match of %s", got, pattern)
	}
}

func (w *backlogFixture) expectMetric(name string, want float64) {
	w.t.Helper()
	if got := w.Metrics().Sum("job_"+name, `topic="com.news.orders"`); got != want {
		w.t.Errorf("%s is %v, want %v", name, got, want)
	}
}

func TestBacklogIsShownBeforeAndAfterItIsLost(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, history := range []string{ownHistory, sharedHistory} {
		runBacklog(t, 1, history, func(w *backlogFixture) {
			stop := w.start(time.Hour)
			w.expect("")
			w.publish("orders", 10)
			w.expect(`notice JobBehind: .* 10 events of com.news.orders. That takes 25% of the history.`)
			w.expectMetric("history_usage_ratio", 0.25)
			w.publish("orders", 30)
			w.expect(`notice JobBehind: .* 40 events .* 100% .* Raise the limit .*`)
			w.publish("orders", 1)
			w.expect(`problem JobBehindHistory: .* 41 events .*`)
			w.expectMetric("backlog_events", 41)

			stop()
			stop = w.start(0)
			w.expect(`problem JobLostEvents: .*`)
			w.expectMetric("recent_gap", 1)
			stop()
			w.start(0)
			time.Sleep(4 * time.Minute)
			w.expect(`problem JobLostEvents: .*`)
			time.Sleep(time.Minute)
			w.expect("")
		})
	}
}

func TestJobThatCatchesUpHasNoProblem(t *testing.T) {
	t.Parallel()
	runBacklog(t, 1, ownHistory, func(w *backlogFixture) {
		w.start(100 * time.Millisecond)
		w.publish("orders", 100)
		w.expect(`problem JobBehindHistory: .*`)
		time.Sleep(7 * time.Second)
		w.expect("")
	})
}

func TestOtherTopicsProveNoLoss(t *testing.T) {
	t.Parallel()
	runBacklog(t, 1, sharedHistory, func(w *backlogFixture) {
		stop := w.start(time.Hour)
		w.publish("prices", 100)
		w.expect("")
		w.publish("orders", 1)
		w.expect("")
		w.publish("prices", 29)
		w.expect(`notice JobBehind: .* 1 event .* 75% .*`)
		stop()
		w.start(0)
		w.expect(`notice JobGap: .*`)
	})
}

func TestEventsForOthersProveNoLoss(t *testing.T) {
	t.Parallel()
	runBacklog(t, 1, ownHistory, func(w *backlogFixture) {
		stop := w.start(0)
		stop()
		for range 50 {
			options := client.Options{"acknowledge": true, "eligible_authrole": []any{"auditor"}}
			if err := w.publisher.Publish(w.t.Context(), "com.news.orders", 1, options); err != nil {
				w.t.Fatal(err)
			}
		}
		w.start(0)
		w.expect(`notice JobGap: .*`)
	})
}

func TestEventsForTheJobProveALoss(t *testing.T) {
	t.Parallel()
	runBacklog(t, 1, ownHistory, func(w *backlogFixture) {
		stop := w.start(time.Hour)
		for range 50 {
			options := client.Options{"acknowledge": true, "exclude_authrole": []any{"auditor"}}
			if err := w.publisher.Publish(w.t.Context(), "com.news.orders", 1, options); err != nil {
				w.t.Fatal(err)
			}
		}
		w.expect(`problem JobBehindHistory: .* 50 events .*`)
		stop()
		w.start(0)
		w.expect(`problem JobLostEvents: .*`)
	})
}

func TestBacklogWithoutHistoryIsNoProblem(t *testing.T) {
	t.Parallel()
	runBacklog(t, 1, "", func(w *backlogFixture) {
		w.start(time.Hour)
		w.publish("orders", 50)
		w.expect(`notice JobBehind: .* 50 events of com.news.orders.\nnotice JobGap: .*`)
	})
}

func TestLossOutlastsRestartsAndManyTopics(t *testing.T) {
	t.Parallel()
	runBacklog(t, 3, ownHistory+", {uri: com.news.devices., match: prefix, limit: 1}", func(w *backlogFixture) {
		stop := w.start(0)
		stop()
		w.publish("orders", 41)
		for i := range 400 {
			w.publish(fmt.Sprintf("devices.%0150d", i), 1)
		}
		w.Restart(0)
		w.start(0)
		w.expect(`problem JobLostEvents: .*`)
		w.Restart(0)
		time.Sleep(10 * time.Second)
		w.expect(`problem JobLostEvents: .*`)
	})
}

func TestCrashOfARouterProvesNoLoss(t *testing.T) {
	t.Parallel()
	runBacklog(t, 3, ownHistory, func(w *backlogFixture) {
		w.start(0)
		w.publish("orders", 50)
		w.expect("")
		w.Kill(2)
		time.Sleep(20 * time.Second)
		w.expect(`notice JobGap: .*`)
	})
}

func TestInvalidReadingCostsNoLease(t *testing.T) {
	t.Parallel()
	runBacklog(t, 1, ownHistory, func(w *backlogFixture) {
		if _, err := w.publisher.Register(w.t.Context(), "com.billing.echo", echo); err != nil {
			w.t.Fatal(err)
		}
		time.Sleep(7 * time.Second)
		for _, reading := range []any{nil, "text", []any{
			1, nil, map[string]any{}, map[string]any{"topic": "a b", "waiting": 99},
			map[string]any{"topic": "com.news.orders", "match": "any", "waiting": 99},
			map[string]any{"topic": "com.news.orders", "position": "none", "waiting": 1, "gap_ago": -1, "loss_ago": 1 << 53},
		}} {
			result, err := w.publisher.Call(w.t.Context(), "wamp.service.lease", "com.billing.echo", client.Kwargs{"reading": reading})
			var answer struct{ Held bool }
			if err != nil || result.Decode(&answer) != nil || !answer.Held {
				w.t.Errorf("no lease with %v: %v", reading, err)
			}
			w.expect("")
		}
	})
}
