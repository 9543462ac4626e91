package access_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

var (
	actions = []string{"call", "register", "publish", "subscribe"}
	uris    = []string{"a", "a.a", "a.a.a", "a.a.b", "a.ab", "a.b", "a.b.a", "b", "b.a", "b.a.b"}
	// patterns holds the patterns for each match policy. Many have the text of a URI, to expose code that confuses the two.
	patterns = map[string][]string{
		"exact":    uris,
		"prefix":   {"a", "a.", "a.a", "a.a.", "a.b", "b", "b.a"},
		"wildcard": {"a.", ".a", "a..a", ".a.b", "a.a.", "a.b"},
	}
	matchKinds = []string{"exact", "prefix", "wildcard"}
)

// model is a role and its authorizer as docs/authentication.md describes them. It shares no code with
// the router.
type model struct {
	permissions []permission      // all patterns differ, and at most one is a wildcard
	authorizer  map[question]bool // the authorizer's answers; nil if the role has no authorizer
	cache       bool
	// attribute names the client attribute that "$" stands for in a permission's URI. Only "tenant" has a usable value, which is
	// "a".
	attribute string
}

type permission struct {
	match, uri string
	allow      []string
}

func newModel(r *rand.Rand) *model {
	m := &model{cache: r.IntN(2) == 0}
	for i, match := range matchKinds {
		for _, k := range r.Perm(len(patterns[match]))[:r.IntN(4-i)] {
			allow := slices.DeleteFunc(slices.Clone(actions), func(string) bool { return r.IntN(3) == 0 })
			m.permissions = append(m.permissions, permission{match, patterns[match][k], allow})
		}
	}
	if r.IntN(5) > 0 {
		m.authorizer = map[question]bool{}
		for _, action := range actions {
			for _, q := range questions(action) {
				m.authorizer[q] = r.IntN(2) == 0
			}
		}
	}
	return m
}

// useAttribute replaces most "a" components in the permissions' URIs with a placeholder for the named attribute.
func (m *model) useAttribute(r *rand.Rand, name string) {
	m.attribute = name
	for i, p := range m.permissions {
		components := strings.Split(p.uri, ".")
		for j := range components {
			if components[j] == "a" && r.IntN(3) > 0 {
				components[j] = "$"
			}
		}
		m.permissions[i].uri = strings.Join(components, ".")
	}
}

func questions(action string) (all []question) {
	for _, match := range matchKinds {
		for _, uri := range patterns[match] {
			all = append(all, question{action, match, uri})
		}
	}
	return all
}

// role returns the fields of the role in YAML.
func (m *model) role() string {
	list := []string{"{uri: wamp.session.add_testament, allow: [call]}", "{uri: wamp.subscription.get_events, allow: [call]}"}
	for _, p := range m.permissions {
		list = append(list, fmt.Sprintf("{uri: %q, match: %s, allow: [%s]}", p.uri, p.match, strings.Join(p.allow, ", ")))
	}
	role := "permissions: [" + strings.Join(list, ", ") + "]"
	if m.authorizer != nil {
		role += ", " + withAuthorizer
	}
	return strings.ReplaceAll(role, "$", "{attribute:"+m.attribute+"}")
}

func (m *model) answer(q question) any {
	return map[string]any{"allow": m.authorizer[q], "cache": m.cache, "match": q.match}
}

func matches(match, pattern, uri string) bool {
	switch match {
	case "prefix":
		return strings.HasPrefix(uri, pattern)
	case "wildcard":
		return slices.EqualFunc(strings.Split(pattern, "."), strings.Split(uri, "."), func(p, u string) bool { return p == "" || p == u })
	}
	return pattern == uri
}

// allows reports whether a request may affect a URI. The permissions decide if any matches the URI. Otherwise
// the authorizer's answer to the request decides.
func (m *model) allows(q question, uri string) bool {
	values := []string{"a"}
	if m.attribute != "tenant" { // without a usable value, a request is allowed only if every possible value would allow it
		values = []string{"a", "ab", "b", "other"}
	}
	byAll := true
	asks := true
	for _, value := range values {
		allowed, decided := m.permits(q.action, uri, value)
		byAll = byAll && allowed
		asks = asks && !decided
	}
	return byAll || asks && m.authorizer[q]
}

// permits reports whether the permissions allow an action when the attribute has the given value, and whether any permission matches
// the URI.
func (m *model) permits(action, uri, value string) (allowed, decided bool) {
	best := map[string]permission{}
	for _, p := range m.permissions {
		whole := p.match == "prefix" && strings.HasSuffix(p.uri, "$")
		p.uri = strings.ReplaceAll(p.uri, "$", value)
		if !matches(p.match, p.uri, uri) || whole && !strings.HasPrefix(uri+".", p.uri+".") {
			continue
		}
		if p.uri == best[p.match].uri {
			p.allow = slices.Concat(p.allow, best[p.match].allow)
		}
		if len(p.uri) >= len(best[p.match].uri) {
			best[p.match] = p
		}
	}
	if p, ok := best["exact"]; ok {
		return slices.Contains(p.allow, action), true
	}
	for _, p := range best {
		if !slices.Contains(p.allow, action) {
			return false, true
		}
	}
	return len(best) > 0, len(best) > 0
}

func (m *model) admits(q question) bool { return m.allows(q, q.uri) }

// events returns the topics whose events a subscription gets.
func (m *model) events(q question) []string {
	return slices.DeleteFunc(slices.Clone(uris), func(topic string) bool {
		return !m.admits(q) || !matches(q.match, q.uri, topic) || !m.allows(q, topic)
	})
}
