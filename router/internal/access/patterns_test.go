package access_test

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestAuthorizerAllowsAPatternOnlyByNamingItsMatch(t *testing.T) {
	t.Parallel()
	const role = withAuthorizer + ", permissions: [{uri: a.listed, allow: [subscribe]}]"
	withFixture(t, role, func(t *testing.T, s *fixture) {
		for _, row := range []struct {
			answer any
			match  string
			want   bool
		}{
			{true, "exact", true},
			{true, "prefix", false},
			{map[string]any{"allow": true}, "prefix", false},
			{map[string]any{"allow": true, "match": "exact"}, "prefix", false},
			{map[string]any{"allow": true, "match": []any{"prefix"}}, "prefix", false},
			{map[string]any{"allow": true, "match": "prefix"}, "wildcard", false},
			{map[string]any{"allow": true, "match": "prefix"}, "prefix", true},
			{map[string]any{"allow": true, "match": "wildcard"}, "wildcard", true},
		} {
			s.answer(func(question) any { return row.answer })
			ann := s.ann()
			options := map[string]any{"match": row.match}
			_, subscribing := ann.SubscribeWith("a.1", options, func(*wamptest.Message) {})
			_, registering := ann.Register("a.1", options, nil)
			for _, err := range []error{subscribing, registering} {
				explained := wamptest.URI(err) == wamp.ErrNotAuthorized && strings.Contains(err.Error(), "the authorizer must answer")
				if row.want && err != nil || !row.want && !explained {
					t.Errorf("%+v: got the error %v", row, err)
				}
			}
			if got := s.stream("a.1?match=" + row.match).admitted; got != row.want {
				t.Errorf("%+v: the stream is admitted: %t", row, got)
			}
		}
		s.answer(func(question) any { return true })
		if subscribe(s.ann(), "a.listed", map[string]any{"match": "prefix"}).admitted {
			t.Error("a pattern is admitted that would silently get only the topic of its permission")
		}
	})
}

func TestPlainYesAllowsAPatternInTheDialectCrossbar(t *testing.T) {
	t.Parallel()
	crossbar := strings.Replace(documents(withAuthorizer), "  http: {}\n", "  dialect: Crossbar\n", 1)
	routertest.Run(t, routertest.Config{Documents: crossbar}, func(t *testing.T, c *routertest.Cluster) {
		s := newFixture(t, c)
		s.answer(func(question) any { return true })
		if !subscribe(s.ann(), "a.", map[string]any{"match": "prefix"}).admitted {
			t.Error("the pattern is refused")
		}
	})
}
