package client

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Publish publishes an event. With [PublishOptions].Acknowledge it waits until the router has accepted the event. Otherwise
// the event is silently lost if the router refuses it, or if it is in transit when the connection ends.
//
// [Options] whose names begin with an underscore and whose values are strings, such as {"_request_id": "r-42"}, are custom
// options. Subscribers find them in [Message.Details].
func (c *Client) Publish(ctx context.Context, topic string, args ...any) (err error) {
	body, err := splitArgs(args)
	if err != nil {
		return err
	}
	if body.call != nil {
		return errMisplacedOptions
	}
	warnOfDroppedFilter(topic, args, body.options)
	if body.publish != nil {
		body.options = merged(body.publish.options(), body.options)
	}
	if c.cfg.Tracer != nil {
		end := c.startSending(ctx, Operation{URI: topic, IsEvent: true}, &body)
		defer func() { end(err) }()
	}
	o := requestHead{msgType: wamp.Publish, uri: topic}
	if acknowledged, _ := body.options["acknowledge"].(bool); acknowledged {
		w, err := c.roundTrip(ctx, o, &body)
		if err == nil {
			w.free()
		}
		return err
	}
	for {
		s, err := c.sessionFor(ctx, ctx, o, &body)
		if err != nil {
			return err
		}
		if _, err := s.encodeAndSend(ctx, o, &body, nil); err != errNotBegun { //nolint:errorlint // it is never wrapped
			return err
		}
	}
}
