package clienttest

import (
	"cmp"
	"context"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/internal/inside"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// router is a fake in-process router between the sessions of the service under test and the test's own session.
type router struct {
	running sync.WaitGroup

	mu        sync.Mutex
	lastID    wamp.ID
	caller    client.Identity
	term      uint64
	realistic bool
	activity  wampext.Activity
	// serviceAttributes holds the values of Client.SetServiceAttributes. While it is nil, events are not filtered by
	// attribute.
	serviceAttributes map[string]string

	registrations, subscriptions []*binding
	// calls maps invocation ids to the open calls.
	calls map[wamp.ID]call
	// registrationByInvocation maps the id of each sent invocation to its registration. An entry stays until the callee answers, even if the
	// call was canceled.
	registrationByInvocation map[wamp.ID]*binding
	// history holds all events that the service may receive, oldest first. A reader's position is the index of its next
	// event.
	history []event
}

// binding is a registration or subscription.
type binding struct {
	id    wamp.ID
	peer  *peer
	uri   string
	match wamp.Match
	// instance is the callee's instance name, if the binding is a registration.
	instance string
	// wantsPositions is true for a subscription whose events carry their history positions.
	wantsPositions bool
	// reportsActivity is true for a registration whose callee has asked for notices of whether it is active.
	reportsActivity bool
	// concurrency is the registration's limit of concurrent calls, or 0 for no limit. openInvocations counts its unanswered
	// invocations.
	concurrency, openInvocations uint64
	// waiting queues the invocations that exceed the concurrency limit, oldest first.
	waiting []invocation
}

func (b *binding) matches(uri string) bool { return pattern.Matches(b.match, b.uri, uri) }

func newRouter() *router {
	return &router{term: 1, activity: wampext.Active, calls: map[wamp.ID]call{}, registrationByInvocation: map[wamp.ID]*binding{}}
}

func (r *router) dialer(isTest bool) inside.Dial {
	return func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		p := &peer{conn: far, isTest: isTest, writing: &r.running}
		r.running.Go(func() {
			p.serve(r.handle)
			r.mu.Lock()
			defer r.mu.Unlock()
			r.subscriptions = slices.DeleteFunc(r.subscriptions, func(b *binding) bool { return b.peer == p })
		})
		return near, nil
	}
}

// wait returns when all connections have ended.
func (r *router) wait() { r.running.Wait() }

func (r *router) newID() wamp.ID {
	r.lastID++
	return r.lastID
}

func (r *router) handle(p *peer, m *wamp.Message) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch m.Type {
	case wamp.Hello:
		if !p.isTest {
			p.instance = instanceIn(m)
		}
		details := map[string]any{}
		wampext.Abilities{MarksRefusals: true, AddressedCalls: true, Resumes: true, ReportsActivity: true}.Announce(details)
		p.send(wamp.Message{Type: wamp.Welcome, ID: r.newID()}, details)
	case wamp.Goodbye:
		p.send(wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseGoodbyeAndOut}, nil)
	case wamp.Register:
		r.bind(&r.registrations, p, m, wamp.Registered)
	case wamp.Unregister:
		unbind(&r.registrations, p, m, wamp.Unregistered, wamp.ErrNoSuchRegistration)
	case wamp.Subscribe:
		r.subscribe(p, m)
	case wamp.Unsubscribe:
		unbind(&r.subscriptions, p, m, wamp.Unsubscribed, wamp.ErrNoSuchSubscription)
	case wamp.Call:
		r.call(p, m)
	case wamp.Yield, wamp.Error:
		r.answer(m)
	case wamp.Cancel:
		r.interrupt(func(c call) bool { return c.caller == p && c.request == m.Request })
	case wamp.Publish:
		r.publish(p, m)
	}
}

// bind answers a REGISTER or SUBSCRIBE. It returns nil if the request is invalid.
func (r *router) bind(to *[]*binding, p *peer, m *wamp.Message, answer wamp.MessageType) *binding {
	name, _ := m.Dict.Str("match")
	match, err := wamp.ParseMatch(name)
	if err != nil {
		p.refuse(m, wamp.ErrInvalidArgument, err.Error())
		return nil
	}
	if err := (wamp.URILimits{}).Check(m.URI, match); err != nil {
		p.refuse(m, wamp.ErrInvalidURI, err.Error())
		return nil
	}
	b := &binding{id: r.newID(), peer: p, uri: m.URI, match: match}
	b.concurrency, _ = m.Dict.Uint("concurrency")
	standsInFor, _ := m.Dict.Str(instanceOption)
	b.instance = cmp.Or(standsInFor, p.instance)
	b.reportsActivity, _ = m.Dict.Bool(wampext.ReportActivityKey)
	r.reportActivity(b)
	*to = append(*to, b)
	p.send(wamp.Message{Type: answer, Request: m.Request, ID: b.id}, nil)
	return b
}

func unbind(from *[]*binding, p *peer, m *wamp.Message, answer wamp.MessageType, refusal string) {
	at := slices.IndexFunc(*from, func(b *binding) bool { return b.id == m.ID })
	if at < 0 {
		p.refuse(m, refusal, "the session has nothing with this id")
		return
	}
	*from = slices.Delete(*from, at, at+1)
	p.send(wamp.Message{Type: answer, Request: m.Request}, nil)
}

// details returns the Details of the INVOCATION or EVENT that results from the CALL or PUBLISH m. role is "caller" or
// "publisher".
func (r *router) details(from *peer, m *wamp.Message, role string) map[string]any {
	details, _ := m.Dict.Decode()
	if details == nil {
		details = map[string]any{}
	}
	maps.DeleteFunc(details, func(name string, _ any) bool {
		return !strings.HasPrefix(name, "_") && name != "receive_progress" && name != "transaction_hash"
	})
	if !from.isTest {
		return details
	}
	if r.caller.Session != 0 {
		details[role] = r.caller.Session
	}
	if r.caller.AuthID != "" || r.caller.AuthRole != "" {
		details[role+"_authid"] = r.caller.AuthID
		details[role+"_authrole"] = r.caller.AuthRole
	}
	if len(r.caller.Attributes) > 0 {
		attributes := map[string]any{}
		for name, value := range r.caller.Attributes {
			attributes[name] = value
		}
		details[role+"_attributes"] = attributes
	}
	return details
}
