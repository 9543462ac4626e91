package clienttest_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/clienttest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func returning(value any) client.Handler {
	return func(context.Context, *client.Invocation) (any, error) { return value, nil }
}

func expectResult(t *testing.T, c *clienttest.Client, want any, procedure string, args ...any) {
	t.Helper()
	result, err := c.Call(procedure, args...)
	if err != nil {
		t.Fatal(err)
	}
	if got := result.Args()[0]; !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %#v, want %#v", procedure, got, want)
	}
}

func TestValuesAreEncodedAndValidated(t *testing.T) {
	t.Setenv("WAMP_AUTHMETHOD", "unknown")
	type order struct {
		Quantity int `json:"quantity"`
	}
	service := client.NewService()
	service.Procedure("com.example.double", client.Func(func(_ context.Context, _ *client.Invocation, o order) (order, error) {
		return order{2 * o.Quantity}, nil
	}))
	service.Procedure("com.example.", returning(make(chan int)), client.RegisterOptions{Match: client.MatchPrefix})
	c := clienttest.New(t, service)
	expectResult(t, c, map[string]any{"quantity": int64(4)}, "com.example.double", order{2})
	if _, err := c.Call("com.example.double", "two"); !errors.Is(err, client.ErrInvalidArgument) {
		t.Errorf("call with a wrong argument = %v, want ErrInvalidArgument", err)
	}
	if _, err := c.Call("com.example.other"); !errors.Is(err, &client.Error{URI: "wamp.error.invalid_payload"}) {
		t.Errorf("call whose result cannot be encoded = %v, want invalid_payload", err)
	}
}

func TestCallerSeesTheCauseOfAFailure(t *testing.T) {
	service := client.NewService()
	service.Procedure("com.example.fail", func(context.Context, *client.Invocation) (any, error) { return nil, errors.New("no database") })
	const want = "wamp.error.runtime_error: no database"
	if _, err := clienttest.New(t, service).Call("com.example.fail"); err == nil || err.Error() != want {
		t.Errorf("the call returned %v, want %s", err, want)
	}
}

func TestCallWithoutAStandInIsNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := client.NewService()
		clienttest.New(t, service)
		began := time.Now()
		if _, err := service.Call(t.Context(), "com.missing"); !errors.Is(err, client.ErrNotExecuted) || time.Since(began) > 0 {
			t.Errorf("Call() = %v after %v, want ErrNotExecuted at once", err, time.Since(began))
		}
	})
}

func TestCallerAndTerm(t *testing.T) {
	service := client.NewService()
	service.Procedure("com.example.who", func(_ context.Context, call *client.Invocation) (any, error) {
		return fmt.Sprint(call.Caller(), call.Term()), nil
	})
	var publisher client.Identity
	service.Subscribe("com.example.news", func(e *client.Event) {
		time.Sleep(10 * time.Millisecond)
		publisher = e.Publisher()
	})
	c := clienttest.New(t, service)
	expectResult(t, c, "{0   map[]} 1", "com.example.who")
	ann := client.Identity{Session: 5, AuthID: "ann", AuthRole: "user", Attributes: map[string]string{"tenant": "acme"}}
	c.SetCaller(ann)
	c.SetTerm(7)
	expectResult(t, c, "{5 ann user map[tenant:acme]} 7", "com.example.who")
	c.Publish("com.example.news")
	if !reflect.DeepEqual(publisher, ann) {
		t.Errorf("the publisher is %v, want %v", publisher, ann)
	}
}

func TestStandInsAndPublications(t *testing.T) {
	service := client.NewService()
	service.Procedure("com.example.relay", func(ctx context.Context, _ *client.Invocation) (any, error) {
		result, err := service.Call(ctx, "com.other.rate", client.CallOptions{Idempotent: true})
		if err != nil {
			return nil, err
		}
		return result, service.Publish(ctx, "com.example.rated", result, client.PublishOptions{Retain: true})
	})
	c := clienttest.New(t, service)
	if _, err := c.Call("com.example.relay"); !errors.Is(err, client.ErrNoSuchProcedure) {
		t.Errorf("call without a stand-in = %v, want ErrNoSuchProcedure", err)
	}
	for _, rate := range []string{"low", "high"} {
		c.StandIn("com.other.rate", returning(rate))
		expectResult(t, c, rate, "com.example.relay")
	}
	c.Publish("com.example.unrelated")
	events := c.Published()
	if len(events) != 2 || events[1].Topic != "com.example.rated" || events[1].Args()[0] != "high" || events[1].Details()["retain"] != true {
		t.Errorf("Published() = %v, want two events, the second a retained com.example.rated with the argument high", events)
	}
}

func TestEndlessStreamIsCanceled(t *testing.T) {
	ended := make(chan struct{})
	service := client.NewService()
	service.Procedure("com.example.watch", func(ctx context.Context, call *client.Invocation) (any, error) {
		defer close(ended)
		err := call.Progress(ctx, 1)
		<-ctx.Done()
		return nil, err
	})
	c := clienttest.New(t, service)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := c.CallContext(ctx, "com.example.watch", client.Progress(func(*client.Result) { cancel() })); !errors.Is(err, context.Canceled) {
		t.Errorf("CallContext returned %v, want context.Canceled", err)
	}
	<-ended
}

func TestJobReadsFromItsPosition(t *testing.T) {
	position := ""
	var handled []string
	service := client.NewService()
	service.Job(func(ctx context.Context, lease *client.Lease) error {
		for entry, err := range service.Events(ctx, "com.example.news", position) {
			if err != nil {
				return err
			}
			position = entry.Position
			if entry.Gap {
				handled = append(handled, "gap")
			} else if entry.Event != nil {
				handled = append(handled, fmt.Sprint(entry.Event.Args()[0], " in term ", lease.Term))
			}
		}
		return lease.Context().Err()
	})
	c := clienttest.New(t, service)
	c.Publish("com.example.news", "early")
	jobs := c.StartJobs()
	c.AwaitReading("com.example.news")
	c.Publish("com.example.news", "first")
	if err := jobs.Finish(); err != nil {
		t.Error(err)
	}
	c.Publish("com.example.news", "missed")
	c.SetTerm(2)
	for range 2 {
		jobs = c.StartJobs()
		c.AwaitReading("com.example.news")
		if err := jobs.Lose(); err != nil {
			t.Error(err)
		}
		position = "of another history"
	}
	if want := []string{"first in term 1", "missed in term 2", "gap"}; !slices.Equal(handled, want) {
		t.Errorf("the job handled %q, want %q", handled, want)
	}
}

func TestJobsReturnTheirErrors(t *testing.T) {
	service := client.NewService()
	service.Job(func(ctx context.Context, lease *client.Lease) error {
		<-ctx.Done()
		return fmt.Errorf("lost: %t", lease.Context().Err() != nil)
	})
	c := clienttest.New(t, service)
	if got := fmt.Sprint(c.StartJobs().Finish(), ", ", c.StartJobs().Lose()); got != "lost: false, lost: true" {
		t.Errorf("Finish() and Lose() returned %q, want the lease lost only after Lose", got)
	}
}

func TestRefusedArgumentsAreLoggedAtABoundedRate(t *testing.T) {
	var log bytes.Buffer
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&log, nil)))
	synctest.Test(t, func(t *testing.T) {
		service := client.NewService()
		service.Procedure("com.example.at", client.Func(func(context.Context, *client.Invocation, time.Time) (any, error) { return nil, nil }))
		c := clienttest.New(t, service)
		for range 25 {
			if _, err := c.Call("com.example.at", strings.Repeat("x", 10000)); !errors.Is(err, client.ErrInvalidArgument) {
				t.Fatalf("Call returned %v, want client.ErrInvalidArgument", err)
			}
			time.Sleep(time.Second)
		}
	})
	text := log.String()
	if strings.Count(text, "uri=com.example.at") != 3 || strings.Count(text, "omitted=9") != 2 || len(text) > 2000 {
		t.Errorf("want three short log lines, two of them with omitted=9, got:\n%.2000s", text)
	}
}

// A loop over Service.Events that overflows its subscription's queue reads the missed events from the history, in order.
func TestSlowLoopCatchesUpFromTheHistory(t *testing.T) {
	const events = 1<<16 + 100
	synctest.Test(t, func(t *testing.T) {
		released := make(chan struct{})
		var handled, wrong int
		service := client.NewService()
		service.Job(func(ctx context.Context, _ *client.Lease) error {
			for entry, err := range service.Events(ctx, "com.example.news", "") {
				if entry.Event == nil && !entry.Gap && err == nil {
					continue
				}
				<-released
				if entry.Event == nil || entry.Event.Args()[0] != int64(handled) {
					wrong++
				}
				handled++
			}
			return nil
		})
		c := clienttest.New(t, service)
		jobs := c.StartJobs()
		c.AwaitReading("com.example.news")
		for i := range events {
			if err := service.Publish(t.Context(), "com.example.news", i); err != nil {
				t.Fatal(err)
			}
			if i == 0 {
				synctest.Wait()
			}
		}
		synctest.Wait()
		close(released)
		synctest.Wait()
		if err := jobs.Finish(); err != nil || handled != events || wrong > 0 {
			t.Errorf("the job handled %d entries, %d of them wrong, and returned %v, want %d correct entries and nil", handled, wrong, err, events)
		}
	})
}

func TestIntegerBeyondIntIsRefused(t *testing.T) {
	service := client.NewService()
	service.Procedure("com.example.echo", client.Func(func(_ context.Context, _ *client.Invocation, n int) (int, error) {
		return n, nil
	}))
	c := clienttest.New(t, service)
	expectResult(t, c, int64(math.MaxInt), "com.example.echo", math.MaxInt)
	if _, err := c.Call("com.example.echo", uint64(math.MaxInt+1)); !errors.Is(err, client.ErrInvalidArgument) {
		t.Errorf("got %v, want %v", err, client.ErrInvalidArgument)
	}
}
