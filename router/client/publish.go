package client

import (
	"context"
	"fmt"
	"reflect"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Publish publishes an event, and waits until a router has accepted it. It sends the event again if a stopping router has not
// accepted it. To publish many events in order without waiting for each, use [Client.GoPublish].
//
// With Options{"acknowledge": false}, Publish only queues the event, which is faster. The event is then lost without an error
// if the router refuses it, or if it is in transit when the connection or the program ends.
func (c *Client) Publish(ctx context.Context, topic string, args ...any) (err error) {
	body, err := splitPublishArgs(args)
	if err != nil {
		return err
	}
	if c.cfg.Tracer != nil {
		end := c.startSending(ctx, Operation{URI: topic, IsEvent: true}, &body)
		defer func() { end(err) }()
	}
	o := requestHead{msgType: wamp.Publish, uri: topic}
	if body.flag == acknowledgeFlag {
		open := c.openPublications.Load()
		open.Add(1)
		defer open.Add(-1)
		w, err := c.roundTrip(ctx, o, &body)
		if err == nil {
			w.free()
		}
		return err
	}
	return c.sendUnacknowledged(ctx, o, &body)
}

// GoPublish is like [Client.Publish], but returns once the event is sent, and passes the outcome to done. The events keep the
// order of the calls, also when a stopping router has not accepted some and they are sent again. GoPublish blocks, copies the
// arguments and runs done as [Client.Go] does.
//
// ctx limits only the wait until the event is sent, so after the error of ctx it was not published. After [ErrLost] or
// [ErrClosed] it may have been. An error does not stop later events.
//
// An error that done gets is the program's to handle: [Client.Shutdown] and [Service.Run] wait for that call. If done is nil, the
// client logs a failure, at most once in 10 s, and those methods return the first.
func (c *Client) GoPublish(ctx context.Context, done func(error), topic string, args ...any) {
	if done == nil {
		done = func(err error) { c.lostPublications.record(topic, err) }
	}
	body, err := splitPublishArgs(args)
	if err != nil {
		done(err)
		return
	}
	end := func(error) {}
	if c.cfg.Tracer != nil {
		end = c.startSending(ctx, Operation{URI: topic, IsEvent: true}, &body)
	}
	open := c.openPublications.Load()
	open.Add(1)
	finish := func(_ *Result, err error) {
		defer open.Add(-1)
		end(err)
		done(err)
	}
	o := requestHead{msgType: wamp.Publish, uri: topic}
	if body.flag != acknowledgeFlag {
		finish(nil, c.sendUnacknowledged(ctx, o, &body))
		return
	}
	body.policy = resendAfterMove
	c.startAsync(ctx, finish, o, &body)
}

// sendUnacknowledged sends a publication to which the router does not answer.
func (c *Client) sendUnacknowledged(ctx context.Context, o requestHead, body *outgoingContent) error {
	for {
		s, err := c.sessionFor(ctx, o, body)
		if err != nil {
			return err
		}
		if _, err := s.encodeAndSend(ctx, o, body, nil); err != errNotBegun { //nolint:errorlint // it is never wrapped
			return err
		}
	}
}

// splitPublishArgs is like splitArgs for a publication. It collects all options in the field options, and sets the field
// flag if the router is to answer.
func splitPublishArgs(args []any) (outgoingContent, error) {
	c, err := splitArgs(args)
	if err != nil {
		return c, fmt.Errorf("the arguments cannot be sent: %w", err)
	}
	if c.call != nil || c.progress != nil {
		return c, errMisplacedOptions
	}
	if c.publish != nil {
		c.options = merged(c.publish.options(), c.options)
	}
	switch option := c.options["acknowledge"]; option {
	case nil, true:
		c.flag = acknowledgeFlag
	case false:
	default:
		return c, fmt.Errorf("the option acknowledge is a %T, and must be a bool", option)
	}
	for name, value := range c.options {
		// Routers take null for an absent option, so a missing value would send the event to all subscribers.
		if (strings.HasPrefix(name, "eligible") || strings.HasPrefix(name, "_thruway_eligible")) && isNil(value) {
			return c, fmt.Errorf("%s: nil is not a list; omit the option to reach everybody", name)
		}
		if text, ok := value.(string); isCustomOption(name) && value != nil && (!ok || strings.HasPrefix(text, "\x00")) {
			return c, fmt.Errorf("the custom option %s is not a string, so routers would drop it", name)
		}
	}
	c.options = withCustomMark(c.options)
	return c, nil
}

// isNil reports whether v is nil or a nil pointer.
func isNil(v any) bool {
	r := reflect.ValueOf(v)
	return v == nil || r.Kind() == reflect.Pointer && r.IsNil()
}
