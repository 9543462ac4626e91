package convert

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const kindOfRealm = yaml.MappingNode

// grant is what one resource of a grant allows.
type grant struct {
	uri     string
	match   v1alpha1.PatternMatch
	actions []v1alpha1.Action
}

// grantsTo reports whether a grant names a user and not only groups. A user does not get the grants of a
// group of the same name.
func (b *bondyRealm) grantsTo(user string) bool {
	return b.groups[user] == nil && slices.ContainsFunc(b.grants, func(g *value) bool { return slices.Contains(g.words("roles"), user) })
}

// addRole adds a role that may do what all its groups may together.
func (b *bondyRealm) addRole(r *realm, name string, groups []string) {
	var all []grant
	if b.open {
		r.note(r.nextRole(), "security_enabled: false")
		all = []grant{{match: v1alpha1.PatternPrefix, actions: everything()[0].Allow}}
	}
	for _, from := range b.grants {
		roles := from.words("roles")
		if b.open || !slices.Contains(roles, "all") && !slices.ContainsFunc(roles, func(role string) bool { return slices.Contains(groups, role) }) {
			continue
		}
		all = append(all, b.resources(r, from)...)
	}
	role := v1alpha1.Role{}
	for i, g := range all {
		if slices.ContainsFunc(all[:i], func(other grant) bool { return other.uri == g.uri && other.match == g.match }) {
			continue
		}
		var actions []v1alpha1.Action
		for _, other := range all {
			if other.covers(g) {
				actions = append(actions, other.actions...)
			}
		}
		p := v1alpha1.Permission{URI: g.uri, Match: g.match, Allow: inOrder(actions)}
		if slices.Contains(p.Allow, v1alpha1.ActionRegister) {
			p.Allow = append(p.Allow, v1alpha1.ActionDisclose)
		}
		if slices.Contains(p.Allow, v1alpha1.ActionCall) || slices.Contains(p.Allow, v1alpha1.ActionPublish) {
			p.Disclose = v1alpha1.DiscloseAlways
		}
		role.Permissions = append(role.Permissions, p)
	}
	// A wide grant did not include these, which end the sessions and registrations of others.
	for _, procedure := range []string{"wamp.session.kill", "wamp.session.rebalance", "wamp.registration.remove_callee", "wamp.registration.switchover", "wamp.subscription.remove_subscriber"} {
		r.deny(&role, procedure)
	}
	r.addRole(name, role)
}

// resources returns what a grant allows.
func (b *bondyRealm) resources(r *realm, from *value) (all []grant) {
	var actions []v1alpha1.Action
	for _, permission := range from.words("permissions") {
		switch action, _ := strings.CutPrefix(permission, "wamp."); action {
		case "call", "register", "publish", "subscribe":
			actions = append(actions, v1alpha1.Action(action))
		case "cancel", "unregister", "unsubscribe":
		default:
			r.note("spec.roles", "Without counterpart: the permission %s.", permission)
		}
	}
	if actions == nil {
		return nil
	}
	resources := []*value{from}
	if list := from.at("resources"); list != nil && list.kind == yaml.SequenceNode {
		resources = from.objects("resources")
	} else if list != nil { // "any"
		return []grant{{match: v1alpha1.PatternPrefix, actions: actions}}
	}
	for _, resource := range resources {
		g := grant{uri: resource.word("uri"), actions: actions}
		if g.match = v1alpha1.PatternMatch(resource.match()); g.match == "" || g.uri == "*" {
			g.uri, g.match = starred(g.uri, "")
		}
		if !validPattern(g.uri, g.match) {
			r.warn("spec.roles", "The grant for %q is left out: no request has such a URI.", g.uri)
			continue
		}
		all = append(all, g)
	}
	return all
}

// covers reports whether g matches every URI that another grant matches.
func (g grant) covers(other grant) bool {
	switch {
	case g.match == other.match && g.uri == other.uri:
		return true
	case g.match == v1alpha1.PatternPrefix && other.match == v1alpha1.PatternWildcard:
		return strings.HasPrefix(v1alpha1.LiteralHead(other.uri), g.uri)
	case g.match == v1alpha1.PatternPrefix:
		return strings.HasPrefix(other.uri, g.uri)
	case g.match == v1alpha1.PatternWildcard && other.match == v1alpha1.PatternExact:
		match, err := wamp.ParseMatch(string(g.match))
		return err == nil && pattern.Matches(match, g.uri, other.uri)
	}
	return false
}
