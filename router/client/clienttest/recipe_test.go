package clienttest_test

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/clienttest"
)

var errOutage = errors.New("the database restarts")

// mailLedger is a fake database. Its first attempt to confirm the order named by failsAt fails.
type mailLedger struct {
	fence    uint64
	position string
	mails    []string
	failsAt  string
}

func (l *mailLedger) Position(_ context.Context, term uint64) (string, error) {
	l.fence = term
	return l.position, nil
}

func (l *mailLedger) SavePosition(_ context.Context, term uint64, position string) error {
	if term != l.fence {
		return errors.New("the position was not read in this term")
	}
	l.position = position
	return nil
}

func (l *mailLedger) Confirm(ctx context.Context, term uint64, order, position string) error {
	if order == l.failsAt {
		l.failsAt = ""
		return errOutage
	}
	l.mails = append(l.mails, order)
	return l.SavePosition(ctx, term, position)
}

// declareRecipe declares the example job that docs/go-client.md quotes.
func declareRecipe(service *client.Service, ledger *mailLedger) {
	service.Job(func(ctx context.Context, lease *client.Lease) error {
		position, err := ledger.Position(ctx, lease.Term)
		if err != nil {
			return err
		}
		for entry, err := range service.Events(ctx, "com.shop.news.placed", position) {
			if err != nil {
				return err
			}
			var order string
			switch {
			case entry.Gap:
				slog.Warn("some orders may lack their mail")
			case entry.Event == nil: // only a new position
			case entry.Event.Decode(&order) != nil || order == "":
				slog.Warn("skipped an invalid event")
			}
			if order == "" {
				err = ledger.SavePosition(lease.Context(), lease.Term, entry.Position)
			} else {
				err = ledger.Confirm(lease.Context(), lease.Term, order, entry.Position)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

func TestRecipeSkipsInvalidEventsAndRepeatsFailedOnes(t *testing.T) {
	const topic = "com.shop.news.placed"
	ledger := &mailLedger{failsAt: "o2"}
	service := client.NewService()
	declareRecipe(service, ledger)
	c := clienttest.New(t, service)
	jobs := c.StartJobs()
	c.AwaitReading(topic)
	for _, args := range [][]any{{"o1", "lamp"}, {}, {7}, {nil}, {"o2"}, {"o3"}} {
		c.Publish(topic, args...)
	}
	if err := jobs.Finish(); !errors.Is(err, errOutage) {
		t.Errorf("the job returned %v, want errOutage", err)
	}
	c.SetTerm(2)
	jobs = c.StartJobs()
	c.AwaitReading(topic)
	if err := jobs.Finish(); err != nil || !slices.Equal(ledger.mails, []string{"o1", "o2", "o3"}) {
		t.Errorf("mails %v, error %v, want o1, o2, o3 and no error", ledger.mails, err)
	}
}
