package client

import (
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Config.OnConnect runs in each session, but its subscriptions and registrations outlive the session. So each of them replaces
// the one that an earlier run has made. Otherwise each reconnect would add a handler, or fail to register.

// onConnectRuns records the runs of Config.OnConnect and their bindings. Client.mu guards it.
type onConnectRuns struct {
	// latest is the number of the latest run, counted from 1.
	latest uint64
	// goroutine is the id of that run's goroutine. It is empty while OnConnect does not run.
	goroutine string
	// bindings holds the members of Client.bindingSet that a run has made, oldest first.
	bindings map[bindingKey][]*binding
}

func (o *onConnectRuns) add(b *binding) {
	if b.onConnectRun == 0 {
		return
	}
	if o.bindings == nil {
		o.bindings = map[bindingKey][]*binding{}
	}
	o.bindings[b.bindingKey()] = append(o.bindings[b.bindingKey()], b)
}

func (o *onConnectRuns) remove(b *binding) {
	if b.onConnectRun == 0 {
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
	c.onConnect.goroutine = ""
	if running {
		c.onConnect.goroutine, _ = goroutineIDs()
		c.onConnect.latest++
	}
}

// goroutineIDs returns the ids of the calling goroutine and of the one that has started it, if any. Only a stack trace has them.
func goroutineIDs() (own, parent string) {
	stack := string(debug.Stack())
	own, _, _ = strings.Cut(strings.TrimPrefix(stack, "goroutine "), " ")
	_, creator, _ := strings.Cut(stack, "\ncreated by ")
	creator, _, _ = strings.Cut(creator, "\n")
	_, parent, _ = strings.Cut(creator, " in goroutine ")
	return own, parent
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

// claimForOnConnect sets b.onConnectRun if the running Config.OnConnect, or a goroutine that it has started, is making the new
// binding b. It returns the binding that b has to replace, or nil. It returns each binding only once.
func (c *Client) claimForOnConnect(b *binding) (replaced *binding) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.onConnect.goroutine == "" {
		return nil
	}
	// The rest of the program may subscribe at the same time, and its handlers have to stay.
	if own, parent := goroutineIDs(); own != c.onConnect.goroutine && parent != c.onConnect.goroutine {
		return nil
	}
	b.onConnectRun = c.onConnect.latest
	for _, earlier := range c.onConnect.bindings[b.bindingKey()] {
		sameKind := (earlier.dynamic == nil) == (b.dynamic == nil)
		if sameKind && earlier.onConnectRun < b.onConnectRun {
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
