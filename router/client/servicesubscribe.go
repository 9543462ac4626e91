package client

import (
	"context"
	"fmt"
)

// ServiceSubscription is a subscription that [Service.AddSubscription] has added.
type ServiceSubscription struct {
	subscription *Subscription
}

// AddSubscription subscribes to a topic, before or while the service runs. It does not wait for the router, but sends its
// request before the service's later calls and publications. The handler is treated like one of [Service.Subscribe]: it runs
// inside the hooks, and a stop waits for its events.
//
// Each new session subscribes again. If the router refuses or revokes the subscription, the service logs that and asks again
// each second. [Service.Ready] ignores the subscription.
//
// AddSubscription returns an error for an invalid topic or option, and [ErrClosed] once the service has stopped. A service
// cannot both follow a topic and subscribe to it: AddSubscription then fails, or Run if it is called later.
func (s *Service) AddSubscription(topic string, handler func(*Event), options ...SubscribeOptions) (*ServiceSubscription, error) {
	return s.addSubscription(nil, topic, handler, options)
}

// addSubscription implements AddSubscription, for which setup is nil, and Setup.Subscribe.
func (s *Service) addSubscription(setup *Setup, topic string, handler func(*Event), options []SubscribeOptions) (*ServiceSubscription, error) {
	var all Options
	for _, o := range options {
		all = merged(all, o.Options())
	}
	err := checkPattern(topic, all)
	if handler == nil {
		err = errNilHandler
	}
	if err != nil {
		return nil, fmt.Errorf("subscribing to %q: %w", topic, err)
	}
	sub := s.client.newSubscription(topic, eventHandlers{handler: handler}, []Options{all})
	sub.makeDynamic("subscription to " + topic)
	replaced, overtaken := setup.claim(&sub.binding)
	if overtaken {
		return &ServiceSubscription{subscription: sub}, nil
	}
	if err := sub.takeOver(replaced); err != nil {
		return nil, err
	}
	if err := s.client.addDynamic(&sub.binding); err != nil {
		return nil, err
	}
	return &ServiceSubscription{subscription: sub}, nil
}

// Ready waits until the router has confirmed the subscription in the current session, or ctx ends. Its errors are those of
// [ServiceRegistration.Ready].
func (sub *ServiceSubscription) Ready(ctx context.Context) error {
	return sub.subscription.dynamic.ready(ctx)
}

// Unsubscribe ends the subscription without waiting for the router. The handler may still receive events that have already
// arrived. Unsubscribe may be called again, and by the subscription's own handler.
func (sub *ServiceSubscription) Unsubscribe() { sub.subscription.beginRelease() }
