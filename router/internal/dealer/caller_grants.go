package dealer

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
)

// A call can wait for a long time. If an authorizer allowed the call and then invalidates its cached answers, the router
// asks the authorizer again, as it does for subscriptions. The new answer applies when the call leaves its queue, and at the next
// piece of a progressive call or result.

// callAuthorization is an authorizer's answer for an open call.
type callAuthorization struct {
	call    *call
	request access.Request
	answer  atomic.Pointer[access.Answer]
	// isProgressive is true if the call or its result comes in pieces. It is a copy, because call.extras may still be set while
	// another goroutine reads the authorization.
	isProgressive bool
}

// callAuthorizations holds the authorizer's answers for the calls of one session. Entries of ended calls are removed whenever the
// list has doubled in length.
type callAuthorizations struct {
	mu      sync.Mutex
	all     []*callAuthorization
	pruneAt int
}

// storeAuthorization stores the authorizer's answer that allowed c, so that the call can be authorized again. It does nothing if
// answer is nil.
func (cl *callerSide) storeAuthorization(c *call, uri string, answer *access.Answer) {
	const fewGrants = 16
	if answer == nil {
		return
	}
	c.authorization = &callAuthorization{call: c, request: access.Request{Action: auth.Call, URI: strings.Clone(uri)}}
	c.authorization.isProgressive = c.extras != nil && c.extras.stream.uri != ""
	c.authorization.answer.Store(answer)
	if cl.authorizations.Load() == nil {
		cl.authorizations.Store(&callAuthorizations{})
	}
	g := cl.authorizations.Load()
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.all) >= g.pruneAt {
		g.all = slices.DeleteFunc(g.all, func(grant *callAuthorization) bool { return !grant.call.Open() })
		g.pruneAt = max(fewGrants, 2*len(g.all))
	}
	g.all = append(g.all, c.authorization)
}

// CallGrants returns the session's open calls that an authorizer has allowed. It leaves out plain calls that are running
// at a callee on this router and cannot go to another callee. It may be called from any goroutine.
func (cl *callerSide) CallGrants() []access.Grant {
	g := cl.authorizations.Load()
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	var grants []access.Grant
	for _, grant := range g.all {
		c := grant.call
		if c.Open() && (grant.isProgressive || !c.isAtLastCallee()) {
			grants = append(grants, access.Grant{Request: grant.request, Answer: &grant.answer})
		}
	}
	return grants
}

// isAtLastCallee reports whether the call is running at a callee on this router, and would not go to another callee even if
// this callee were lost or declined it.
func (c *call) isAtLastCallee() bool {
	callee := c.callee.Load()
	if callee == nil || c.copy.Load() != nil {
		return false
	}
	callee.mu.Lock()
	defer callee.mu.Unlock()
	_, inv := callee.findInvocation(c)
	return inv != nil && (inv.copy == nil || !inv.copy.reroute)
}

// latestAnswer returns the authorizer's latest answer for the call, or nil if it needed none.
func (c *call) latestAnswer() *access.Answer {
	if c.authorization == nil {
		return nil
	}
	return c.authorization.answer.Load()
}

// revoked reports whether the authorizer that allowed the call has refused it since.
func (c *call) revoked() bool {
	return c.authorization != nil && access.Decide(c.client.session.Role(), c.authorization.request, c.authorization.answer.Load()).Refuses(auth.Call)
}
