package client

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Publish publishes an event. With [PublishOptions].Acknowledge it waits until the router has accepted the event. Otherwise
// the event is silently lost if the router refuses it, or if it is in transit when the connection ends.
func (c *Client) Publish(ctx context.Context, topic string, args ...any) (err error) {
	what, err := sorted(args)
	if err != nil {
		return err
	}
	if what.call != nil {
		return errMisplacedOptions
	}
	warnOfDroppedAudience(topic, args, what.options)
	if what.publish != nil {
		what.options = merged(what.publish.options(), what.options)
	}
	if c.cfg.Tracer != nil {
		end := c.startSending(ctx, Operation{URI: topic, IsEvent: true}, &what)
		defer func() { end(err) }()
	}
	o := order{what: wamp.Publish, uri: topic}
	if acknowledged, _ := what.options["acknowledge"].(bool); acknowledged {
		w, err := c.ask(ctx, o, &what, nil)
		if err == nil {
			w.free()
		}
		return err
	}
	for {
		s, err := c.sessionFor(ctx, ctx, o, &what)
		if err != nil {
			return err
		}
		if _, err := s.ship(ctx, o, &what, nil); err != errGone { //nolint:errorlint // it is never wrapped
			return err
		}
	}
}
