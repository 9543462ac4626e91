package client

import (
	"reflect"
	"runtime"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Config.OnConnect runs in each session, but its subscriptions and registrations outlive the session. So each of them replaces
// the one that an earlier run has made. Otherwise each reconnect would add a handler, or fail to register.

// onConnectOrigin identifies the run of Config.OnConnect during which a binding was made.
type onConnectOrigin struct {
	// run counts from 1.
	run uint64
	// ownGoroutine is true if OnConnect's goroutine has made the binding. It keeps OnConnect from replacing a binding that the rest
	// of the program has made at the same time.
	ownGoroutine bool
}

// onConnectRuns records the runs of Config.OnConnect and their bindings. Client.mu guards it.
type onConnectRuns struct {
	latest  uint64
	running bool
	// bindings holds the members of Client.bindingSet that have an origin, oldest first.
	bindings map[bindingKey][]*binding
}

func (o *onConnectRuns) add(b *binding) {
	if b.origin.run == 0 {
		return
	}
	if o.bindings == nil {
		o.bindings = map[bindingKey][]*binding{}
	}
	o.bindings[b.bindingKey()] = append(o.bindings[b.bindingKey()], b)
}

func (o *onConnectRuns) remove(b *binding) {
	if b.origin.run == 0 {
		return
	}
	key := b.bindingKey()
	o.bindings[key] = slices.DeleteFunc(o.bindings[key], func(other *binding) bool { return other == b })
	if len(o.bindings[key]) == 0 {
		delete(o.bindings, key)
	}
}

func (c *Client) setOnConnectRunning(running bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.onConnect.running = running
	if running {
		c.onConnect.latest++
	}
}

// callOnConnect calls Config.OnConnect. It is a separate function so that isOnConnectGoroutine can find it on the stack.
func (c *Client) callOnConnect(s *session) { c.cfg.OnConnect(s.Session) }

// isOnConnectGoroutine reports whether the calling goroutine is inside Config.OnConnect. It inspects the stack, because
// OnConnect receives no context that could mark its requests.
func isOnConnectGoroutine() bool {
	name := runtime.FuncForPC(reflect.ValueOf((*Client).callOnConnect).Pointer()).Name()
	var stack [256]uintptr
	frames := runtime.CallersFrames(stack[:runtime.Callers(0, stack[:])])
	for {
		frame, more := frames.Next()
		if frame.Function == name {
			return true
		}
		if !more {
			return false
		}
	}
}

// claimForOnConnect sets the origin of the new binding b, if Config.OnConnect is running. It returns the binding that b has to
// replace, or nil. It returns each binding only once.
func (c *Client) claimForOnConnect(b *binding) (replaced *binding) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.onConnect.running {
		return nil
	}
	b.origin = onConnectOrigin{run: c.onConnect.latest, ownGoroutine: isOnConnectGoroutine()}
	for _, earlier := range c.onConnect.bindings[b.bindingKey()] {
		sameKind := earlier.origin.ownGoroutine == b.origin.ownGoroutine && (earlier.dynamic == nil) == (b.dynamic == nil)
		if sameKind && earlier.origin.run < b.origin.run {
			c.onConnect.remove(earlier)
			return earlier
		}
	}
	return nil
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

// replaceEarlierRun makes the new subscription take the place, the queue and the position of the one that an earlier run of
// Config.OnConnect has made, if there is one.
func (sub *Subscription) replaceEarlierRun() error {
	old := sub.c.claimForOnConnect(&sub.binding)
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
