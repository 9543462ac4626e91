package client

import (
	"context"
	"fmt"
	"reflect"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Publish publishes an event, and waits until a router has accepted it. It sends the event again if a stopping router has not
// accepted it.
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
	if body.options["acknowledge"] == true {
		open := c.openPublications.Load()
		open.Add(1)
		defer open.Add(-1)
		w, err := c.roundTrip(ctx, o, &body)
		if err == nil {
			w.free()
		}
		return err
	}
	for {
		s, err := c.sessionFor(ctx, o, &body)
		if err != nil {
			return err
		}
		if _, err := s.encodeAndSend(ctx, o, &body, nil); err != errNotBegun { //nolint:errorlint // it is never wrapped
			return err
		}
	}
}

// splitPublishArgs is like splitArgs for a publication. It collects all options in the field options, in which "acknowledge"
// is then a bool.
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
	if c.options["acknowledge"] == nil {
		c.options = merged(c.options, Options{"acknowledge": true})
	}
	if _, ok := c.options["acknowledge"].(bool); !ok {
		return c, fmt.Errorf("the option acknowledge is a %T, and must be a bool", c.options["acknowledge"])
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
