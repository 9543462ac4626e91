package contract

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/clienttest"
)

// goProbe implements the scenarios of TestTestClients in Go. It is not a separate program, because Go's test client works only inside a
// test.
type goProbe struct {
	*client.Service
	seen    sync.Map
	running atomic.Int64
}

func runGoProbes(f *fixture, mode string, names []string) (answers []string) {
	ask := func(ctx context.Context, call func(context.Context, string, ...any) (*client.Result, error)) {
		for _, name := range names {
			answers = append(answers, probeOutcome(call(ctx, "com.billing."+name, client.CallOptions{Timeout: patience})))
		}
	}
	if mode != "router" {
		synctest.Test(f.t, func(t *testing.T) {
			c := clienttest.New(t, newGoProbe().Service)
			c.SetRealistic(mode == "realistic")
			c.SetServiceAttributes(map[string]string{"tenant": "acme"})
			c.StartJobs()
			ask(t.Context(), c.CallContext)
		})
		return answers
	}
	p := newGoProbe(func(cfg *client.Config) {
		*cfg = f.configOf("acme")
	})
	ctx, stop := context.WithCancel(f.t.Context())
	defer stop()
	go func() {
		defer stop()
		<-p.Ready()
		ask(ctx, p.Call)
	}()
	must.Succeed(f.t, p.Run(ctx))
	return answers
}

func probeOutcome(result *client.Result, err error) string {
	failure, answered := errors.AsType[*client.Error](err)
	switch {
	case err == nil:
		return fmt.Sprint(result.Args()...)
	case !answered:
		return err.Error()
	case errors.Is(err, client.ErrNotExecuted):
		return failure.URI + ", not executed"
	default:
		return failure.URI
	}
}

func newGoProbe(configure ...func(*client.Config)) *goProbe {
	p := &goProbe{Service: client.NewService(configure...)}
	for name, scenario := range map[string]func(context.Context) (any, error){
		"hook":                   func(context.Context) (any, error) { return nil, nil },
		"concurrency":            p.concurrency,
		"canceled_call_ran":      p.canceledCallRan,
		"missing":                func(ctx context.Context) (any, error) { return probeOutcome(p.Client().Call(ctx, "com.missing")), nil },
		"passed_on":              func(ctx context.Context) (any, error) { return p.Client().Call(ctx, "com.missing") },
		"job_reads_own_event":    p.jobReadsOwnEvent,
		"handler_gets_own_event": p.handlerGetsOwnEvent,
		"custom_of_own_event":    p.customOfOwnEvent,
		"events_of_acme":         p.eventsOfAcme,
	} {
		p.Procedure("com.billing."+name, func(ctx context.Context, _ *client.Invocation) (any, error) { return scenario(ctx) })
	}
	p.Use(func(ctx context.Context, call *client.Incoming, next func(context.Context) error) error {
		if call.URI == "com.billing.hook" {
			return &client.Error{URI: "com.refused"}
		}
		return next(ctx)
	})
	p.Subscribe("com.own", func(e *client.Event) { p.note(e.Args()[0]) })
	p.Subscribe("com.custom", func(e *client.Event) { p.note(e.Details()["_request_id"]) })
	p.Job(p.read)
	p.Procedure("com.limited", client.Func(p.limited), client.RegisterOptions{Concurrency: 2})
	return p
}

func (p *goProbe) note(name any) { p.seen.Store(name, true) }

func (p *goProbe) hasSeen(name any) bool {
	_, seen := p.seen.Load(name)
	return seen
}

func (p *goProbe) await(ctx context.Context, name string) bool {
	for !p.hasSeen(name) && ctx.Err() == nil {
		time.Sleep(5 * time.Millisecond)
	}
	return p.hasSeen(name)
}

// passBarrier returns when the router has read the earlier requests.
func (p *goProbe) passBarrier(ctx context.Context) {
	time.Sleep(50 * time.Millisecond)
	_, _ = p.Client().Call(ctx, "com.missing")
}

func (p *goProbe) read(ctx context.Context, _ *client.Lease) error {
	for entry, err := range p.Events(ctx, "com.news", "") {
		if err != nil {
			return err
		}
		p.note("reading")
		if entry.Event != nil {
			p.note(entry.Event.Args()[0])
		}
	}
	return nil
}

func (p *goProbe) limited(ctx context.Context, _ *client.Invocation, name string) (bool, error) {
	p.note(fmt.Sprint(name, " ", p.running.Add(1)))
	defer p.running.Add(-1)
	p.note(name)
	return p.await(ctx, "release "+name), nil
}

// fill starts count calls of com.limited, and waits until two are running. The returned function releases the handlers and
// waits for all calls to end.
func (p *goProbe) fill(ctx context.Context, name string, count int) (release func()) {
	var calls sync.WaitGroup
	for range count {
		calls.Go(func() { _, _ = p.Call(ctx, "com.limited", name) })
	}
	p.await(ctx, name+" 2")
	return func() {
		p.passBarrier(ctx)
		p.note("release " + name)
		calls.Wait()
	}
}

func (p *goProbe) concurrency(ctx context.Context) (any, error) {
	release := p.fill(ctx, "many", 5)
	release()
	most := 0
	for p.hasSeen(fmt.Sprint("many ", most+1)) {
		most++
	}
	return most, nil
}

func (p *goProbe) canceledCallRan(ctx context.Context) (any, error) {
	release := p.fill(ctx, "first", 2)
	brief, cancel := context.WithCancel(ctx)
	time.AfterFunc(50*time.Millisecond, cancel)
	_, _ = p.Call(brief, "com.limited", "canceled")
	release()
	p.passBarrier(ctx)
	return p.hasSeen("canceled"), nil
}

func (p *goProbe) jobReadsOwnEvent(ctx context.Context) (any, error) {
	p.await(ctx, "reading")
	err := p.Publish(ctx, "com.news", "news")
	return p.await(ctx, "news"), err
}

func (p *goProbe) handlerGetsOwnEvent(ctx context.Context) (any, error) {
	err := errors.Join(p.Publish(ctx, "com.own", "unasked"), p.Publish(ctx, "com.own", "asked", client.PublishOptions{IncludeMe: true}))
	p.await(ctx, "asked")
	if p.hasSeen("unasked") {
		return "always", err
	}
	return "if asked", err
}

func (p *goProbe) customOfOwnEvent(ctx context.Context) (any, error) {
	err := p.Publish(ctx, "com.custom", client.Options{"exclude_me": false, "_request_id": "r-42"})
	return p.await(ctx, "r-42"), err
}

func (p *goProbe) eventsOfAcme(ctx context.Context) (any, error) {
	names := []string{"eligible acme", "eligible globex", "exclude acme", "exclude globex"}
	for _, name := range names {
		verb, tenant, _ := strings.Cut(name, " ")
		options := client.Options{"exclude_me": false, verb + "_tenant": []string{tenant}}
		if err := p.Publish(ctx, "com.own", name, options); err != nil {
			return nil, err
		}
	}
	p.await(ctx, "exclude globex")
	return strings.Join(slices.DeleteFunc(names, func(name string) bool { return !p.hasSeen(name) }), ", "), nil
}
