package session

import (
	"cmp"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/base/addressed"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/base/move"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/access"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// accessState is the part of a session for access decisions. Except for the cache and lastRole it belongs to the
// goroutine that reads the connection.
type accessState struct {
	cache    access.Cache
	lastRole atomic.Pointer[roleIn]
	// prefetched has the answers for the message that is handled next, or is nil. Each is used once.
	prefetched *reply
	// lastAnswer is the authorizer's part in the last decision, or nil.
	lastAnswer *access.Answer
}

// reply is a question with its answer.
type reply struct {
	question *access.Question
	answer   *access.Answer
	// next is the reply to questions.second of the same message, or nil.
	next *reply
}

// questions are what an authorizer has to answer before a message can be handled. Each may be nil.
type questions struct {
	// own is about the URI of the message.
	own *access.Question
	// second is about the further URI for which a CALL needs a permission; see secondURI.
	second *access.Question
}

func (q questions) empty() bool { return q.own == nil && q.second == nil }

// Decide returns what the session may do by the current rules, and the authorizer's answer if one was
// needed. It waits for that answer. Only for the goroutine that reads the connection.
func (s *Session) Decide(r access.Request, options wamp.Dict) (access.Decision, *access.Answer) {
	d := access.Decide(s.Role(), r, nil)
	early := s.takePrefetched(r)
	s.lastAnswer = nil
	if d.Ask == nil {
		return d, nil
	}
	if early != nil && early.question.By == *d.Ask && !s.cache.Dropped(early.answer) {
		s.lastAnswer = early.answer
	} else if s.lastAnswer = s.cached(*d.Ask, r); s.lastAnswer == nil {
		s.Via().BeforeWait()
		s.lastAnswer = s.answerTo(*d.Ask, r, options)
	}
	return access.Decide(s.Role(), r, s.lastAnswer), s.lastAnswer // the rules may have changed meanwhile
}

// takePrefetched returns the next prefetched reply if it is about a request, or nil.
func (s *Session) takePrefetched(r access.Request) *reply {
	early := s.prefetched
	if early == nil || early.question.Request != r {
		return nil
	}
	s.prefetched = early.next
	return early
}

// LastAnswer returns the authorizer's part in the last decision, or nil. Only for the goroutine that reads the
// connection.
func (s *Session) LastAnswer() *access.Answer { return s.lastAnswer }

// Outdated reports whether an authorizer has to decide again on an earlier request: the rules have
// changed, or its answers were cleared or dropped. It may be called from any goroutine.
func (s *Session) Outdated(r access.Request, last *access.Answer) bool {
	if !s.cfg.Authorizers.Current(last) || s.cache.Dropped(last) {
		last = nil
	}
	return access.Decide(s.Role(), r, last).Ask != nil
}

// DropAnswers outdates all that authorizers have answered about the session. Only for the goroutine that reads the
// connection.
func (s *Session) DropAnswers() { s.cache.Drop() }

// Reconsider asks the authorizer about an earlier request. If the authorizer of the last answer fails,
// that answer stays and settled is false. It may be called from any goroutine.
func (s *Session) Reconsider(r access.Request, last *access.Answer) (answer *access.Answer, settled bool) {
	by := access.Decide(s.Role(), r, nil).Ask
	if by == nil {
		return last, true
	}
	if answer = s.answerTo(*by, r, last.Options()); answer.Err != nil && last != nil && last.By == *by {
		return last, false
	}
	return answer, true
}

func (s *Session) cached(by auth.Authorizer, r access.Request) *access.Answer {
	if a := s.cache.Get(by, r); s.cfg.Authorizers.Current(a) {
		return a
	}
	return nil
}

func (s *Session) answerTo(by auth.Authorizer, r access.Request, options wamp.Dict) *access.Answer {
	switch {
	case s.Authorize != nil:
		return &access.Answer{By: by, May: s.Authorize(&by, r.Action, r.Match, r.URI, options)}
	case s.cfg.Authorizers == nil:
		return &access.Answer{By: by}
	}
	return s.ask(access.NewQuestion(by, r, options)).answer
}

// questionsFor returns what an authorizer has to answer before a message can be handled. Only for
// the goroutine that reads the connection.
func (s *Session) questionsFor(m *wamp.Message) questions {
	role := s.Role()
	if !role.HasAuthorizer() || s.Authorize != nil || s.cfg.Authorizers == nil {
		return questions{}
	}
	r := access.Request{Action: requestActions[m.Type], URI: m.URI}
	var err error
	if m.Type == wamp.Subscribe || m.Type == wamp.Register {
		name, _ := m.Dict.Str("match")
		r.Match, err = wamp.ParseMatch(name)
	}
	if r.Action == 0 || err != nil || s.CheckURI(r.URI, r.Match) != nil || m.Type == wamp.Call && contract.IsLeaseProcedure(m.URI) {
		return questions{}
	}
	if m.Type == wamp.Call && (move.IsProcedure(m.URI) || m.URI == contract.RenewTokenProcedure) {
		return questions{}
	}
	own, refused := s.questionAbout(role, r, m.Dict)
	q := questions{own: own}
	if refused || m.Type != wamp.Call {
		return q
	}
	uri := secondURI(m)
	if uri != "" && s.CheckURI(uri, wamp.Exact) == nil {
		q.second, _ = s.questionAbout(role, access.Request{Action: auth.Call, URI: uri}, m.Dict)
	}
	return q
}

// questionAbout returns the question about a request. If permissions or a cached answer decide, it returns nil, and
// reports whether they refuse the request.
func (s *Session) questionAbout(role *auth.Role, r access.Request, options wamp.Dict) (_ *access.Question, refused bool) {
	d := access.Decide(role, r, nil)
	if d.Ask == nil {
		return nil, d.Refuses(r.Action)
	}
	answer := s.cached(*d.Ask, r)
	if answer == nil {
		return access.NewQuestion(*d.Ask, r, options), false
	}
	return nil, d.With(answer).Refuses(r.Action)
}

// secondURI returns the URI that a caller must be allowed to call besides that of its CALL, or "". Both steps of an
// addressed call need the permissions for the called procedure and for addressed.FindProcedure.
func secondURI(call *wamp.Message) string {
	if call.URI == addressed.FindProcedure {
		return addressed.ProcedureIn(call.Payload)
	}
	if _, names := call.Dict.Get(addressed.Option); names {
		return addressed.FindProcedure
	}
	return ""
}

var requestActions = map[wamp.MessageType]auth.Action{
	wamp.Call: auth.Call, wamp.Register: auth.Register, wamp.Publish: auth.Publish, wamp.Subscribe: auth.Subscribe,
}

// askInTurn waits for the answers to questions that are not empty. It leaves the second out if the answer to the first
// refuses the message. It may be called from any goroutine.
func (s *Session) askInTurn(q questions) *reply {
	if q.own == nil {
		return s.ask(q.second)
	}
	own := s.ask(q.own)
	if q.second != nil && !access.Decide(s.Role(), q.own.Request, own.answer).Refuses(auth.Call) {
		own.next = s.ask(q.second)
	}
	return own
}

// ask waits for the answer to a question. It may be called from any goroutine.
func (s *Session) ask(q *access.Question) *reply {
	who := &s.Identity
	about := map[string]any{
		"realm": s.Realm, "session": uint64(s.ID), "authid": who.AuthID, "authrole": who.Role.Name,
		"authmethod": who.Method, "authprovider": who.Provider, "transport": s.PublicTransport(),
	}
	if who.ExtraIsPublic() && who.Extra != nil {
		about["authextra"] = who.Extra
	} else if s.Crossbar() {
		about["authextra"] = map[string]any{}
	}
	if who.Attributes != nil {
		about["attributes"] = who.Attributes.Value()
	}
	answer := s.cache.Fill(q, func() *access.Answer {
		return s.cfg.Authorizers.Ask(s.ctx, access.Asker{ID: s.ID, Details: about, Gone: s.PeerClosed}, q)
	})
	return &reply{question: q, answer: answer}
}

// Role returns the session's role in the current rules, or nil. It may be called from any goroutine.
func (s *Session) Role() *auth.Role { return s.RoleIn(s.Access.Load()) }

// roleIn is the role of a session in some rules.
type roleIn struct {
	rules *auth.Realm
	role  *auth.Role
}

// RoleIn returns the session's role in some rules, with the permissions for its authid and attributes, or nil. It may
// be called from any goroutine.
func (s *Session) RoleIn(rules *auth.Realm) *auth.Role {
	if last := s.lastRole.Load(); last != nil && last.rules == rules {
		return last.role
	}
	role := rules.Role(s.Identity.Role.Name).ForClient(s.Identity.ProvenAuthID(), s.Identity.Attributes)
	if rules == s.Access.Load() {
		s.lastRole.Store(&roleIn{rules, role})
	}
	return role
}

// Actions is Decide for a URI and the options of the message that is being handled.
func (s *Session) Actions(action auth.Action, uri string) auth.Action {
	return s.actions(access.Request{Action: action, URI: uri})
}

// Allowed reports whether Actions includes the action.
func (s *Session) Allowed(action auth.Action, uri string) bool {
	return s.Actions(action, uri)&action != 0
}

// AllowedPattern is Allowed for every URI that a pattern matches.
func (s *Session) AllowedPattern(action auth.Action, match wamp.Match, uri string) bool {
	if role := s.Role(); role.Asks(match, uri) == nil {
		return role.AllowsPattern(action, match, uri)
	}
	return s.actions(access.Request{Action: action, Match: match, URI: uri})&action != 0
}

func (s *Session) actions(r access.Request) auth.Action {
	if r.Action == auth.Disclose { // part of the answer to the request itself
		return access.Decide(s.Role(), r, s.lastAnswer).May
	}
	d, _ := s.Decide(r, s.in.Dict)
	return d.May
}

// Undecided reports whether an authorizer decides on a URI. Only for the goroutine that reads the
// connection.
func (s *Session) Undecided(uri string) bool { return s.Role().Asks(wamp.Exact, uri) != nil }

// NotAuthorized answers a request that the last decision did not allow.
func (s *Session) NotAuthorized(of wamp.MessageType, request wamp.ID, action auth.Action, uri string) {
	errorURI, text := s.Denial(action, uri)
	s.Refuse(of, request, errorURI, text)
}

// Denial returns the error for a request that the last decision did not allow. Only for the goroutine
// that reads the connection.
func (s *Session) Denial(action auth.Action, uri string) (errorURI, text string) {
	text = s.Denied(action, uri)
	switch a := s.lastAnswer; {
	case a == nil || a.Err == nil:
		return wamp.ErrNotAuthorized, text
	case errors.Is(a.Err, access.ErrOptionsTooLarge):
		return wamp.ErrPayloadSizeExceeded, a.Err.Error()
	case s.Crossbar():
		errorURI = wamp.ErrAuthorizationFailed
	}
	return cmp.Or(errorURI, wamp.ErrNotAuthorized), text + ": the authorizer failed"
}

// Denied returns the text for an action that is not allowed.
func (s *Session) Denied(action auth.Action, uri string) string {
	text := fmt.Sprintf("the role %q may not %s %s in the realm %s", s.Identity.Role.Name, action, uri, s.Realm)
	declared := s.Access.Load().Role(s.Identity.Role.Name)
	if blame := access.Blame(declared, s.Identity.ProvenAuthID(), s.Identity.Attributes, access.Request{Action: action, URI: uri}); blame != "" {
		text += ": " + blame
	}
	return text
}
