package client

import (
	"context"
	"reflect"
	"slices"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Setup is one run of [Config].OnConnect, for one session.
//
// Subscriptions and registrations outlive a session. So those of a Setup replace the handler that an earlier Setup has added for
// the same URI, and no other. No event or call is lost, and the replaced subscription or registration ends. If a later Setup has
// added a handler for the URI already, that one stays, and the new one ends at once. Any goroutine may use a Setup, also after
// OnConnect has returned.
type Setup struct {
	Session

	service *Service
	// number counts the runs of OnConnect, from 1.
	number   uint64
	returned atomic.Bool
}

// Subscribe is like [Service.AddSubscription], but replaces the handler of an earlier Setup.
func (s *Setup) Subscribe(topic string, handler func(*Event), options ...SubscribeOptions) (*ServiceSubscription, error) {
	return s.service.addSubscription(s, topic, handler, options)
}

// Register is like [Service.Register], but replaces the handler of an earlier Setup.
func (s *Setup) Register(uri string, handler Handler, options ...RegisterOptions) (*ServiceRegistration, error) {
	return s.service.register(s, uri, handler, options)
}

// setupKey is the context key of a client's Setup.
type setupKey struct{ c *Client }

// callOnConnect calls Config.OnConnect for s. c.onConnectLock must be held.
func (c *Client) callOnConnect(s *session) {
	if c.service == nil { // a Client of Dial gets one that never runs, to record the procedures of Setup.Register
		c.service = newServiceOn(c)
	}
	c.setups++
	setup := &Setup{Session: s.Session, service: c.service, number: c.setups}
	defer setup.returned.Store(true)
	c.cfg.OnConnect(context.WithValue(c.ctx, setupKey{c}, setup), setup)
}

// runningSetup returns the Setup from whose context ctx derives. It returns nil if there is none, or its OnConnect has returned.
func (c *Client) runningSetup(ctx context.Context) *Setup {
	setup, _ := ctx.Value(setupKey{c}).(*Setup)
	if setup == nil || setup.returned.Load() {
		return nil
	}
	return setup
}

// setupBindings holds the members of Client.bindingSet that a Setup has made, oldest first. Client.mu guards it.
type setupBindings map[bindingKey][]*binding

func (all setupBindings) add(b *binding) {
	if b.setup != 0 {
		all[b.bindingKey()] = append(all[b.bindingKey()], b)
	}
}

func (all setupBindings) remove(b *binding) {
	if b.setup == 0 {
		return
	}
	key := b.bindingKey()
	all[key] = slices.DeleteFunc(all[key], func(other *binding) bool { return other == b })
	if len(all[key]) == 0 {
		delete(all, key)
	}
}

// claim records that the new binding b belongs to s, which may be nil. It returns the binding that b has to replace, if any, and
// returns each binding only once. If there is none, but a later Setup has one, claim ends b and reports that it is overtaken.
func (s *Setup) claim(b *binding) (replaced *binding, overtaken bool) {
	if s == nil {
		return nil, false
	}
	b.c.mu.Lock()
	defer b.c.mu.Unlock()
	b.setup = s.number
	for _, other := range b.c.setupBindings[b.bindingKey()] {
		if (other.dynamic == nil) != (b.dynamic == nil) {
			continue
		}
		if other.setup < s.number {
			b.c.setupBindings.remove(other)
			return other, false
		}
		overtaken = overtaken || other.setup > s.number
	}
	if overtaken {
		b.end(nil)
	}
	return nil, overtaken
}

// takeOver ends the registration old, and gives its id to r without a request to the router. It returns false, and changes
// nothing, if their options differ.
func (r *Registration) takeOver(old *binding) bool {
	sameOptions := len(r.options)+len(old.options) == 0 || reflect.DeepEqual(r.options, old.options)
	if !sameOptions || r.c.keepBinding(&r.binding) != nil {
		return false
	}
	r.inheritID(old)
	return true
}

// takeOver moves the place, the queue and the position of old, which may be nil, to the new subscription.
func (sub *Subscription) takeOver(old *binding) error {
	if old == nil {
		return nil
	}
	sub.queue = old.subscription.queue
	if err := sub.c.keepBinding(&sub.binding); err != nil {
		return err
	}
	sub.queue.owner.Store(sub)
	if s := sub.inheritID(old); s != nil && sub.wantsRetained() {
		s.requestRetained(sub)
	}
	return nil
}

// inheritID ends old. If old is established and b has no request yet, b takes its place in that session, which inheritID then
// returns.
func (b *binding) inheritID(old *binding) *session {
	defer old.beginRelease() // sends nothing if b has the id
	s, id, _ := old.state()
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	b.mu.Lock()
	isRevoked := len(s.topics[id]) == 0 && b.msgType == wamp.Subscribe || len(s.procedures[id]) == 0 && b.msgType == wamp.Register
	inherits := !isRevoked && s.ctx.Err() == nil && b.session == nil && b.request == nil
	if inherits {
		b.session = s
		b.id = id
	}
	b.mu.Unlock()
	if !inherits {
		return nil
	}
	b.bind(s, id)
	old.unbind(s, id)
	return s
}

// requestRetained repeats the SUBSCRIBE of an established subscription, so that the router sends its retained events.
func (s *session) requestRetained(sub *Subscription) {
	body := outgoingContent{options: sub.options}
	_, _ = s.encodeAndSend(s.ctx, requestHead{msgType: wamp.Subscribe, uri: sub.uri}, &body, nil) // the next session asks again
}
