package access_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// For generated roles and authorizers, sessions and HTTP requests get the same decisions as the model, also after the role and the
// authorizer are replaced. With odd seeds, the permissions use a tenant attribute, and the URI components "b" and "ab" stand for
// other tenants.
func TestEveryWayInAgreesWithTheModel(t *testing.T) {
	t.Parallel()
	for _, seed := range testrun.Seeds(t, 12, 12, 12) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			testrun.ReplayOnFailure(t, seed)
			random := rand.New(rand.NewPCG(seed, 0))
			first, second := newModel(random), newModel(random)
			if seed%2 == 1 {
				names := []string{"tenant", "tenant", "missing", "invalid", "tenant", "list"}
				first.useAttribute(random, names[int(seed/2)%len(names)])
				second.useAttribute(random, names[random.IntN(len(names))])
			}
			t.Logf("roles:\n%s\n%s", first.role(), second.role())
			withFixture(t, first.role(), func(_ *testing.T, s *fixture) {
				s.answer(first.answer)
				ann := s.ann() // reuse one session, to detect cached answers that are applied to the wrong request
				s.checkRequests(ann, first)
				s.checkRegistrations(ann, first)
				inboxes := s.checkStoredEvents(ann, first)
				s.checkEvents(inboxes, first)

				s.Declare(documents(`permissions: [{uri: "", match: prefix, allow: [register, subscribe]}]`))
				s.answer(second.answer) // switch while the role has no authorizer, so that no mixture of the two models revokes anything
				time.Sleep(settle)
				s.Declare(documents(second.role()))
				time.Sleep(settle)
				s.checkEvents(inboxes, second)
				s.checkRemainder(ann, first, second)
			})
		})
	}
}

func (s *fixture) compare(way string, q question, got, want any) {
	s.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		s.t.Errorf("%v by %s: got %v, want %v", q, way, got, want)
	}
}

func allowed(_ any, err error) bool { return wamptest.URI(err) != wamp.ErrNotAuthorized }

func (s *fixture) checkRequests(ann *wamptest.Client, m *model) {
	for _, uri := range uris {
		call, publish := question{"call", "exact", uri}, question{"publish", "exact", uri}
		s.compare("session", call, allowed(ann.Call(uri)), m.admits(call))
		s.compare("session", publish, allowed(ann.Publish(uri, nil, uri)), m.admits(publish))
		s.compare("testament", publish, allowed(ann.Call("wamp.session.add_testament", uri, []any{uri}, map[string]any{})), m.admits(publish))
		for _, q := range []question{call, publish} {
			s.compare("HTTP", q, s.status(http.MethodPost, q.action+"/"+uri, `["`+uri+`"]`, asAnn) != http.StatusForbidden, m.admits(q))
		}
	}
}

func (s *fixture) checkRegistrations(ann *wamptest.Client, m *model) {
	for _, q := range questions("register") {
		registered := allowed(ann.Register(q.uri, map[string]any{"match": q.match}, nil))
		s.checkRegistration(q, registered, m.admits(q), m)
	}
}

// checkRegistration checks that an exact registration exists if and only if want is true, and that a registered pattern matches no
// forbidden URI.
func (s *fixture) checkRegistration(q question, registered, want bool, m *model) {
	if q.match == "exact" {
		s.compare("session", q, registered, want)
	}
	for _, uri := range uris {
		if registered && matches(q.match, q.uri, uri) && !m.allows(q, uri) {
			s.t.Errorf("the registration %v matches the forbidden URI %s", q, uri)
		}
	}
}

func (s *fixture) publishAll() {
	for _, uri := range uris {
		s.must(s.backend.Publish(uri, map[string]any{"retain": true}, uri))
	}
	time.Sleep(settle)
}

// checkStoredEvents checks which stored events ann gets through a session, an event stream, a resumed stream and get_events. It
// returns the inboxes of the open subscriptions, by request and access path.
func (s *fixture) checkStoredEvents(ann *wamptest.Client, m *model) map[question]map[string]*inbox {
	s.publishAll()
	inboxes := map[question]map[string]*inbox{}
	for _, q := range questions("subscribe") {
		inboxes[q] = map[string]*inbox{
			"session":        subscribe(ann, q.uri, map[string]any{"match": q.match, "get_retained": true}),
			"stream":         s.stream(q.uri + "?get_retained=true&match=" + q.match),
			"resumed stream": s.stream(q.uri+"?match="+q.match, "Last-Event-ID: 1-1"),
			"get_events":     s.history(ann, q),
		}
	}
	time.Sleep(settle)
	for q, ways := range inboxes {
		for way, in := range ways {
			s.compare(way, q, in.admitted, m.admits(q))
			s.compare(way+", stored events", q, in.take(), m.events(q))
		}
		maps.DeleteFunc(ways, func(way string, in *inbox) bool { return way == "get_events" || !in.admitted })
	}
	return inboxes
}

func (s *fixture) history(ann *wamptest.Client, q question) *inbox {
	id, err := s.backend.SubscribeWith(q.uri, map[string]any{"match": q.match}, func(*wamptest.Message) {})
	s.must(id, err)
	result, err := ann.Call("wamp.subscription.get_events", id)
	in := &inbox{admitted: err == nil}
	if in.admitted {
		for _, event := range result.Args {
			in.add(event.(map[string]any)["args"].([]any)[0])
		}
	}
	return in
}

func (s *fixture) checkEvents(inboxes map[question]map[string]*inbox, m *model) {
	s.publishAll()
	for q, ways := range inboxes {
		for way, in := range ways {
			s.compare(way+", new events", q, in.take(), m.events(q))
			if way != "session" {
				s.compare(way+", ended", q, in.ended.Load(), !m.admits(q))
			}
		}
	}
}

// checkRemainder checks which registrations and testaments that were made under the first model remain under the second.
func (s *fixture) checkRemainder(ann *wamptest.Client, first, second *model) {
	for _, q := range questions("register") {
		found, err := s.backend.Call("wamp.registration.lookup", q.uri, map[string]any{"match": q.match})
		s.must(found, err)
		s.checkRegistration(q, found.Args[0] != nil, first.admits(q) && second.admits(q), second)
	}
	all := subscribe(s.backend, "", map[string]any{"match": "prefix"})
	ann.Kill()
	time.Sleep(settle)
	published := all.take()
	for _, uri := range uris {
		q := question{"publish", "exact", uri}
		s.compare("testament, published", q, slices.Contains(published, uri), first.admits(q) && second.admits(q))
	}
}
