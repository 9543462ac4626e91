package session

import (
	"container/list"
	"strings"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxAuthorizerCalls is the maximum number of concurrent authorizer calls for one session.
const maxAuthorizerCalls = 64

// authorizerAnswerGrace is how long a new answer of an authorizer stays valid for its request, even if the authorizer has invalidated
// its answers meanwhile. Without it, an authorizer that invalidates faster than it answers would block all requests. The
// realm's recheck of permissions after an invalidation lasts longer than this.
const authorizerAnswerGrace = time.Second

// authorizationPrefetch is the state for asking authorizers about several waiting requests concurrently, before they reach the front of
// the inbox.
type authorizationPrefetch struct {
	// nextToAuthorize is the oldest waiting request that has not yet been checked for whether it needs an authorizer call.
	nextToAuthorize *list.Element
	// firstCallByKey maps a message type and URI to the first authorizer call about them. Later requests with the same key wait for
	// its answer, since that may be cacheable.
	firstCallByKey map[authorizerCallKey]*authorizerCall
}

type authorizerCallKey struct {
	request wamp.MessageType
	uri     string
}

// authorizerCall is the background authorization of one waiting request. reply is nil until the authorizer has answered.
type authorizerCall struct {
	reply   atomic.Pointer[authorizerReply]
	arrived time.Time // when the answer arrived; written before reply is stored
}

func (c *authorizerCall) answered() bool { return c.reply.Load() != nil }

// hasStaleAnswer reports whether the authorizer's answer about r has been invalidated, and is older than authorizerAnswerGrace.
func (s *Session) hasStaleAnswer(r *request) bool {
	if r.authorization == nil {
		return false
	}
	got := r.authorization.reply.Load()
	return got != nil && !s.cfg.Authorizers.Current(got.answer) && time.Since(r.authorization.arrived) > authorizerAnswerGrace
}

// prefetchAuthorizations starts the authorizer calls for the waiting requests, and reports whether the oldest request can
// now be authorized without waiting.
func (s *Session) prefetchAuthorizations(oldest *request) bool {
	in := s.inbox
	if s.hasStaleAnswer(oldest) {
		in.nextToAuthorize = oldest.element // recheck all waiting requests, whose authorizer answers are likely to be stale too
	}
	// Check the oldest request even if it was checked before, since the authorizer's cached answer for it may have expired.
	if !s.startAuthorizerCall(oldest) {
		return false
	}
	for in.nextToAuthorize != nil && s.startAuthorizerCall(in.nextToAuthorize.Value.(*request)) {
		in.nextToAuthorize = in.nextToAuthorize.Next()
	}
	return oldest.authorization == nil || oldest.authorization.answered()
}

// startAuthorizerCall starts an authorizer call about r, if r needs one. It returns false if the answer to another authorizer call has
// to arrive first.
func (s *Session) startAuthorizerCall(r *request) bool {
	if s.hasStaleAnswer(r) {
		r.authorization = nil
	}
	if r.authorization != nil {
		return true
	}
	in := s.inbox
	first := in.firstCallByKey[authorizerCallKey{r.Type, r.URI}]
	if first != nil && !first.answered() {
		return false
	}
	open := s.authorizerQuestionsFor(&r.Message)
	if open.empty() {
		return true
	}
	if s.authorizerCalls.Load() >= maxAuthorizerCalls {
		return false
	}
	r.authorization = &authorizerCall{}
	s.authorizerCalls.Add(1)
	go func(i *authorizerCall) {
		got := s.callAuthorizerInOrder(open)
		i.arrived = time.Now()
		i.reply.Store(got)
		s.authorizerCalls.Add(-1)
		s.Wake()
	}(r.authorization)
	if first == nil {
		if in.firstCallByKey == nil || len(in.firstCallByKey) >= maxAuthorizerCalls {
			in.firstCallByKey = map[authorizerCallKey]*authorizerCall{}
		}
		in.firstCallByKey[authorizerCallKey{r.Type, strings.Clone(r.URI)}] = r.authorization
	}
	return true
}
