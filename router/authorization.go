package router

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/lines"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// authorizerTime is how long an authorizer may take, and how long a request waits until it is registered.
	authorizerTime = 5 * time.Second
	// authorizerRetry is how often such a request tries again.
	authorizerRetry = 50 * time.Millisecond
	// maxAuthorized is how many answers are cached for a session.
	maxAuthorized = 1000
)

// authorizations is the state of the authorizers, for all realms of this replica.
type authorizations struct {
	// cleared counts the events that clear cached answers.
	cleared atomic.Uint64
	// absent has the authorizers that were not registered at the last attempt. Requests do not wait for
	// them again.
	absent sync.Map // auth.Authorizer: struct{}

	mu      sync.Mutex
	measure lines.Limit
}

// authorized are the cached answers for a session. They belong to the goroutine that reads its connection.
type authorized struct {
	cleared uint64 // authorizations.cleared when the oldest answer was given
	answers map[authorizedRequest]authorizerAnswer
}

type authorizedRequest struct {
	by     auth.Authorizer
	action auth.Action
	match  wamp.Match
	uri    string
}

// authorizerAnswer is what an authorizer allows.
type authorizerAnswer struct {
	actions auth.Action
	cache   bool
	until   time.Time // when the answer is no longer valid; zero if it is valid until the session ends
}

// authorize returns what the authorizer allows a session. It is session.Session.Authorize.
func (h *handler) authorize(by *auth.Authorizer, action auth.Action, match wamp.Match, uri string, options wamp.Dict) auth.Action {
	state := &h.router.authorizations
	if cleared := state.cleared.Load(); h.authorized.cleared != cleared {
		h.authorized = authorized{cleared: cleared}
	}
	request := authorizedRequest{*by, action, match, uri}
	if known, ok := h.authorized.answers[request]; ok && (known.until.IsZero() || time.Now().Before(known.until)) {
		return known.actions
	}
	h.session.Via().BeforeWait()
	answer, err := h.askAuthorizer(by, action, match, uri, options)
	if err != nil {
		state.mu.Lock()
		ok, leftOut := state.measure.Take(time.Now())
		state.mu.Unlock()
		if ok {
			h.router.log.Warn("authorizer gives no answer, the request is refused",
				"realm", by.Realm, "procedure", by.Procedure, "error", err, "leftOut", leftOut)
		}
		return 0
	}
	if answer.cache {
		if h.authorized.answers == nil || len(h.authorized.answers) >= maxAuthorized {
			h.authorized.answers = map[authorizedRequest]authorizerAnswer{}
		}
		request.uri = strings.Clone(uri)
		h.authorized.answers[request] = answer
	}
	return answer.actions
}

// askAuthorizer calls the authorizer. While it is not registered, as when it restarts, the request
// waits for it.
func (h *handler) askAuthorizer(by *auth.Authorizer, action auth.Action, match wamp.Match, uri string, options wamp.Dict) (authorizerAnswer, error) {
	given, err := options.Decode()
	if err != nil {
		return authorizerAnswer{}, fmt.Errorf("reading the options of the request: %w", err)
	}
	if given == nil {
		given = map[string]any{}
	}
	if match != wamp.Exact {
		given["match"] = match.String()
	}
	s := h.session
	about := map[string]any{
		"realm": h.realm.name, "session": uint64(s.ID), "authid": s.Identity.AuthID, "authrole": s.Identity.Role.Name,
		"authmethod": s.Identity.Method, "authprovider": s.Identity.Provider,
	}
	if s.Identity.ExtraIsPublic() && s.Identity.Extra != nil {
		about["authextra"] = s.Identity.Extra
	}
	ctx, cancel := context.WithTimeout(s.Context(), authorizerTime)
	defer cancel()
	absent := &h.router.authorizations.absent
	for {
		args, kwargs, err := (*authenticators)(h.router).CallInternal(ctx, by.Realm, by.Procedure, []any{about, uri, action.String(), given}, nil)
		if err == nil {
			absent.Delete(*by)
			return readAuthorizerAnswer(action, args, kwargs)
		}
		_, known := absent.Load(*by)
		if !errors.Is(err, auth.ErrUnreachable) || known {
			return authorizerAnswer{}, err
		}
		select {
		case <-ctx.Done():
			absent.Store(*by, struct{}{})
			return authorizerAnswer{}, err
		case <-time.After(authorizerRetry):
		}
	}
}

// readAuthorizerAnswer reads a truth value, or a dictionary with allow, disclose and cache.
func readAuthorizerAnswer(action auth.Action, args []any, kwargs map[string]any) (authorizerAnswer, error) {
	answer := kwargs
	if len(args) > 0 {
		switch first := args[0].(type) {
		case bool:
			answer = map[string]any{"allow": first}
		case map[string]any:
			answer = first
		default:
			return authorizerAnswer{}, errors.New("its answer is neither true, false nor a dictionary")
		}
	}
	allow, ok := answer["allow"].(bool)
	if !ok {
		return authorizerAnswer{}, errors.New("its answer has no allow that is true or false")
	}
	out := authorizerAnswer{}
	var seconds float64
	switch cache := answer["cache"].(type) {
	case bool:
		out.cache = cache
	case int64:
		seconds = float64(cache)
	case uint64:
		seconds = float64(cache)
	case float64:
		seconds = cache
	}
	if seconds > 0 {
		out.cache, out.until = true, time.Now().Add(time.Duration(min(seconds, maxCached)*float64(time.Second)))
	}
	if !allow {
		return out, nil
	}
	out.actions = action
	if disclose, _ := answer["disclose"].(bool); disclose {
		out.actions |= auth.Disclose
		switch action {
		case auth.Call:
			out.actions |= auth.NameCaller
		case auth.Publish:
			out.actions |= auth.NamePublisher
		}
	}
	return out, nil
}

// maxCached is the longest time for which an answer is cached, in seconds.
const maxCached = 365 * 24 * 3600

// watchAuthorizers makes the brokers report the events that clear cached answers.
func (r *Router) watchAuthorizers(access map[string]*auth.Realm) {
	topics := map[string]map[string]bool{}
	for _, rules := range access {
		for by := range rules.Authorizers {
			if topics[by.Realm] == nil {
				topics[by.Realm] = map[string]bool{}
			}
			topics[by.Realm][by.ClearTopic()] = true
		}
	}
	for _, found := range r.realms.byName.Range {
		found := found.(*realm)
		found.broker.Watch(topics[found.name], func() { r.authorizations.cleared.Add(1) })
	}
}
