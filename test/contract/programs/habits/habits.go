package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

const notes = "com.witness.notes"

// unacknowledged makes a publication like one that Python or JavaScript does not await.
var unacknowledged = client.Options{"acknowledge": false}

// habit is the action that the program repeats in each turn.
type habit func(p *program, ctx context.Context, turn string) error

var habits = map[string]habit{
	"IgnoresPublications":  (*program).ignoresPublications,
	"AwaitsPublications":   (*program).awaitsPublications,
	"PublishesBeforeStart": (*program).publishesBeforeStart,
	"PublishesAndStops":    (*program).publishesAndStops,
	"SubscribesThenCalls":  (*program).subscribesThenCalls,
	"ReusesArguments":      (*program).reusesArguments,
	"ReadsEndlessStream":   (*program).readsEndlessStream,
	"BreaksFromStream":     (*program).breaksFromStream,
	"AbandonsCall":         (*program).abandonsCall,
	"FailsInEventHandler":  (*program).failsInEventHandler,
	"CallsItself":          (*program).callsItself,
	"ReturnsUnencodable":   (*program).returnsUnencodable,
	"ExitsInHandler":       (*program).exitsInHandler,
	"BlocksInHandler":      (*program).blocksInHandler,
	"GetsCtrlCTwice":       (*program).hasOpenCall,
	"PublishesInHandler":   (*program).publishesInHandler,
	"SwitchesTopics":       (*program).switchesTopics,
	"CallsInEventHandler":  (*program).callsInEventHandler,
	"FansOutCalls":         (*program).fansOutCalls,
	"RegistersThenCalls":   (*program).registersThenCalls,
}

func itemOf(turn string, n int) string { return fmt.Sprint(turn, "/", n) }

// got prints the item in an event or result.
func got(args []any) { emit("got", fmt.Sprint(args...), nil) }

func gotEvent(e *client.Event) { got(e.Args()) }

// call makes a call whose result does not matter.
func (p *program) call(ctx context.Context, uri string, args ...any) error {
	_, err := p.service.Call(ctx, uri, args...)
	return err
}

// fetch makes a call, and prints the item that it returns.
func (p *program) fetch(ctx context.Context, uri string, args ...any) error {
	result, err := p.service.Call(ctx, uri, args...)
	if err == nil {
		got(result.Args())
	}
	return err
}

// concurrently runs step for the numbers below count, and returns all errors.
func concurrently(count int, step func(n int) error) error {
	failures := make([]error, count)
	var running sync.WaitGroup
	for n := range count {
		running.Go(func() { failures[n] = step(n) })
	}
	running.Wait()
	return errors.Join(failures...)
}

func onEvent(e *client.Event) {
	time.Sleep(20 * time.Millisecond)
	if e.Args()[0] == "bad" {
		panic("handler broke")
	}
	got(e.Args())
}

func (p *program) single(ctx context.Context, call *client.Invocation) (any, error) {
	var action, item string
	if err := call.Decode(&action, &item); err != nil {
		return nil, err
	}
	switch action {
	case "unencodable":
		return make(chan int), nil
	case "exit":
		os.Exit(3)
	case "block":
		time.Sleep(3 * time.Second)
	case "publish":
		_ = p.service.Publish(ctx, notes, item, unacknowledged)
	}
	return item, nil
}

func (p *program) ignoresPublications(ctx context.Context, turn string) error {
	for n := range 3 {
		_ = p.service.Publish(ctx, notes, itemOf(turn, n), unacknowledged)
		time.Sleep(10 * time.Millisecond)
	}
	return nil
}

func (p *program) awaitsPublications(ctx context.Context, turn string) error {
	for n := range 3 {
		if err := p.service.Publish(ctx, notes, itemOf(turn, n)); err != nil {
			return err
		}
	}
	return nil
}

func (p *program) publishesBeforeStart(ctx context.Context, turn string) error {
	ctx, cancel := context.WithTimeout(ctx, 12*time.Second)
	defer cancel()
	return client.NewService().Publish(ctx, notes, itemOf(turn, 0))
}

func (p *program) publishesAndStops(ctx context.Context, turn string) error {
	_ = p.service.Publish(ctx, notes, itemOf(turn, 0), unacknowledged)
	p.stop()
	return nil
}

func (p *program) subscribesThenCalls(ctx context.Context, turn string) error {
	for n := range 3 {
		topic := fmt.Sprintf("com.app.%s.%d", turn, n)
		if _, err := p.service.AddSubscription(topic, gotEvent); err != nil {
			return err
		}
		if err := p.call(ctx, "com.witness.announce", topic, itemOf(turn, n)); err != nil {
			return err
		}
	}
	return nil
}

func (p *program) reusesArguments(ctx context.Context, turn string) error {
	item := new(string)
	for n := range 3 {
		*item = itemOf(turn, n)
		if err := p.service.Publish(ctx, notes, item); err != nil {
			return err
		}
	}
	return nil
}

func (p *program) readsEndlessStream(_ context.Context, turn string) error {
	reading := make(chan error, 2)
	go func() {
		err := p.call(context.Background(), "com.witness.feed", itemOf(turn, 0), client.Progress(func(part *client.Result) {
			got(part.Args())
			reading <- nil
		}))
		reading <- err
	}()
	return <-reading
}

func (p *program) breaksFromStream(ctx context.Context, turn string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	err := p.call(ctx, "com.witness.feed", itemOf(turn, 0), client.Progress(func(part *client.Result) {
		got(part.Args())
		cancel()
	}))
	if ctx.Err() != nil {
		return nil
	}
	return err
}

func (p *program) abandonsCall(ctx context.Context, turn string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	time.AfterFunc(100*time.Millisecond, cancel)
	err := p.call(ctx, "com.witness.feed", itemOf(turn, 0))
	if ctx.Err() != nil {
		return nil
	}
	return err
}

func (p *program) failsInEventHandler(ctx context.Context, turn string) error {
	if err := p.call(ctx, "com.witness.announce", "com.app.events", "bad"); err != nil {
		return err
	}
	return p.call(ctx, "com.witness.announce", "com.app.events", itemOf(turn, 0))
}

func (p *program) callsItself(ctx context.Context, turn string) error {
	return concurrently(3, func(n int) error { return p.fetch(ctx, "com.app.single", "echo", itemOf(turn, n)) })
}

func (p *program) returnsUnencodable(ctx context.Context, _ string) error {
	return p.call(ctx, "com.app.single", "unencodable", "", client.CallOptions{Idempotent: true})
}

func (p *program) exitsInHandler(ctx context.Context, _ string) error {
	return p.call(ctx, "com.app.single", "exit", "", client.CallOptions{Idempotent: true})
}

func (p *program) blocksInHandler(ctx context.Context, turn string) error {
	return p.fetch(ctx, "com.app.single", "block", itemOf(turn, 0))
}

func (p *program) hasOpenCall(ctx context.Context, turn string) error {
	return p.fetch(ctx, "com.witness.slow", itemOf(turn, 0))
}

func (p *program) publishesInHandler(ctx context.Context, turn string) error {
	return p.call(ctx, "com.app.single", "publish", itemOf(turn, 0))
}

func (p *program) switchesTopics(ctx context.Context, turn string) error {
	for n := range 3 {
		topic := fmt.Sprintf("com.app.%s.%d", turn, n)
		left, err := p.service.AddSubscription(topic, gotEvent)
		if err != nil {
			return err
		}
		left.Unsubscribe()
		if _, err := p.service.AddSubscription(topic, gotEvent); err != nil {
			return err
		}
		if err := p.call(ctx, "com.witness.announce", topic, itemOf(turn, n)); err != nil {
			return err
		}
	}
	return nil
}

func (p *program) callsInEventHandler(ctx context.Context, turn string) error {
	topic := "com.app." + turn
	own := make(chan *client.ServiceSubscription, 1)
	subscription, err := p.service.AddSubscription(topic, func(e *client.Event) {
		(<-own).Unsubscribe()
		if err := p.call(e.Context(), "com.witness.note", e.Args()); err != nil {
			emit("failed", turn, err)
		}
	})
	if err != nil {
		return err
	}
	own <- subscription
	return p.call(ctx, "com.witness.announce", topic, itemOf(turn, 0))
}

func (p *program) fansOutCalls(ctx context.Context, turn string) error {
	return concurrently(31, func(n int) error {
		if n == 30 {
			return p.call(ctx, "com.witness.refuse")
		}
		return p.call(ctx, "com.witness.note", []string{itemOf(turn, n)})
	})
}

func (p *program) registersThenCalls(ctx context.Context, turn string) error {
	for n := range 3 {
		uri := fmt.Sprintf("com.app.%s.%d", turn, n)
		_, err := p.service.Register(uri, func(_ context.Context, call *client.Invocation) (any, error) {
			got(call.Args())
			return nil, nil
		})
		if err != nil {
			return err
		}
		if err := p.call(ctx, "com.witness.call_back", uri, itemOf(turn, n)); err != nil {
			return err
		}
	}
	return nil
}
