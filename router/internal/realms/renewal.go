package realms

import (
	"errors"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A client renews its token by calling wampext.RenewTokenProcedure. The router verifies the token, drops the authorizer's
// cached answers, and asks the authorizer again about everything that it had allowed. The session gets the new expiry only
// when the authorizer has answered all of these questions. So revoked access ends by the old expiry at the latest, even if
// the authorizer does not answer.
//
// The renewal call does not pass through the dealer. So a drain or a handover does not wait for it, and it appears in no
// list of calls.

var (
	errSessionEnds     = &auth.Refusal{URI: wamp.ErrUnavailable, Message: "the router has begun to end this session: connect again with the new token"}
	errNotReauthorized = &auth.Refusal{URI: wamp.ErrAuthenticationFailed, Message: "the authorizer has not confirmed the access of this session: try again"}
)

// renewToken handles a call of wampext.RenewTokenProcedure.
func (h *handler) renewToken(m *wamp.Message) {
	request := m.Request
	renewed, err := h.verifyToken(m.Payload)
	if err != nil || !renewed.Expires.After(h.identity().Expires) {
		h.answerRenewal(request, err)
		return
	}
	// This goroutine also authorizes the session's requests, so no request is still being authorized with one of the cached
	// authorizer answers that are dropped here.
	h.session.DropAnswers()
	if !h.session.Role().HasAuthorizer() {
		h.answerRenewal(request, h.applyRenewedToken(&renewed))
		return
	}
	h.session.AwaitChanges() // wait for pending REGISTERs, which store their old authorizer answers again when they complete
	h.expiry.renewing.Store(true)
	go func() {
		var err error = errNotReauthorized
		if h.authorizeAgain() {
			err = h.applyRenewedToken(&renewed)
		}
		h.expiry.renewing.Store(false)
		h.answerRenewal(request, err)
	}()
}

// verifyToken verifies the new token, which is the first argument in p, and returns the identity that it proves. The error
// is an *auth.Refusal.
func (h *handler) verifyToken(p wamp.Payload) (auth.Identity, error) {
	token, given := firstStringArg(p)
	rules := h.realm.Access.Load()
	switch {
	case !h.session.Identity.HasToken():
		return auth.Identity{}, &auth.Refusal{URI: wamp.ErrInvalidArgument, Message: "this session has not logged in with a token"}
	case !given:
		return auth.Identity{}, &auth.Refusal{URI: wamp.ErrInvalidArgument, Message: "the first argument must be the token, as a string"}
	case h.expiry.renewing.Load():
		return auth.Identity{}, &auth.Refusal{URI: wamp.ErrUnavailable, Message: "an earlier renewal of this session has no answer yet"}
	case rules == nil:
		return auth.Identity{}, errSessionEnds
	}
	h.session.Via().BeforeWait() // checking a signature takes a while
	renewed, err := rules.Renew(h.session.Context(), h.session.Identity, token)
	if err == nil {
		err = renewed.LimitToCertificate(h.session.Info())
	}
	return renewed, err
}

// firstStringArg returns a copy of the first argument, and whether that is a string.
func firstStringArg(p wamp.Payload) (string, bool) {
	arguments, ok := wamp.Value{Format: p.Format, Raw: p.Args}.Elements()
	if !ok {
		return "", false
	}
	for first := range arguments {
		text, ok := first.Str()
		return strings.Clone(text), ok
	}
	return "", false
}

// authorizeAgain asks the authorizer again about all access that it had allowed the session, and revokes the subscriptions
// and registrations that are no longer allowed. It reports whether the authorizer answered every call.
func (h *handler) authorizeAgain() bool {
	round := newAccessRecheckRound()
	round.reauthorizeSession(h)
	return round.wait()
}

// applyRenewedToken replaces the session's token with renewed, and restarts the expiry timer.
func (h *handler) applyRenewedToken(renewed *auth.Identity) error {
	e := h.expiry
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ending {
		return errSessionEnds
	}
	// The realm's log-in rules may change during the renewal. New rules are stored before killUnadmitted takes e.mu to check
	// the session against them. So either this check or killUnadmitted sees both the new rules and the new token.
	if !h.realm.Access.Load().StillAdmits(*renewed) {
		return &auth.Refusal{URI: wamp.ErrAuthenticationDenied, Message: "the realm no longer accepts this token"}
	}
	e.timer.Stop()
	e.identity = renewed
	h.scheduleExpiry()
	return nil
}

func (h *handler) answerRenewal(request wamp.ID, err error) {
	if !h.session.Open() { // Autobahn|Python treats an answer after GOODBYE as a protocol error
		return
	}
	if err != nil {
		refusal := &auth.Refusal{URI: wamp.ErrAuthenticationFailed, Message: "the router cannot check the token at the moment", Cause: err}
		errors.As(err, &refusal)
		h.set.Log.RenewalFailed(h.session, refusal)
		h.session.Refuse(wamp.Call, request, refusal.URI, refusal.Message)
		return
	}
	left := max(time.Until(h.identity().Expires).Milliseconds(), 1)
	_ = h.session.Send(&wamp.Message{Type: wamp.Result, Request: request, Payload: wamp.MustPayload(h.session.Format(), []any{left}, nil)})
}
