package convert

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const kindOfRealm = yaml.MappingNode

// grant holds the actions that a Bondy grant allows on one URI pattern.
type grant struct {
	uri     string
	match   v1alpha1.PatternMatch
	actions []v1alpha1.Action
}

// disruptingProcedures lists the prefixes of the meta procedures that end other clients' sessions, registrations or
// subscriptions, or let a caller pick a callee. Converted roles deny them, because a broad Bondy grant did not include them.
var disruptingProcedures = []string{
	"wamp.session.kill", "wamp.session.rebalance", "wamp.registration.remove_callee", "wamp.registration.switchover", "wamp.subscription.remove_subscriber",
	wampext.FindCalleesProcedure,
}

// addRole adds a role to r with the union of the permissions of the given Bondy groups.
func (b *bondyRealm) addRole(r *realm, name string, groups []string) {
	var all []grant
	if b.securityDisabled {
		r.note(r.nextRolePath(), "security_enabled: false")
		all = []grant{{match: v1alpha1.PatternPrefix, actions: fullPermissions()[0].Allow}}
	}
	for _, g := range b.grants {
		if !b.securityDisabled && slices.ContainsFunc(g.grantees, func(to string) bool { return to == bondyAll || slices.Contains(groups, to) }) {
			all = append(all, b.resources(r, g.config)...)
		}
	}
	sums := mergeGrants(alignPrefixes(r, all))
	warnOfNarrowedWildcards(r, r.roles.nameFor(name), sums)
	role := v1alpha1.Role{}
	for _, g := range sums {
		p := v1alpha1.Permission{URI: g.uri, Match: g.match, Allow: g.actions}
		if slices.Contains(p.Allow, v1alpha1.ActionRegister) {
			p.Allow = append(p.Allow, v1alpha1.ActionDisclose)
		}
		if slices.Contains(p.Allow, v1alpha1.ActionCall) || slices.Contains(p.Allow, v1alpha1.ActionPublish) {
			p.Disclose = v1alpha1.DiscloseAlways
		}
		role.Permissions = append(role.Permissions, p)
	}
	denials := 0 // number of deny rules at the end of role.Permissions
	for _, procedure := range disruptingProcedures {
		if r.deny(&role, procedure) {
			denials++
			r.out.hint("realm %s: no role may end the sessions, registrations or subscriptions of others by the meta API: allow that where you need it", r.Spec.Realm)
		}
	}
	if len(role.Permissions) > maxPermissions {
		kept := maxPermissions - denials
		r.warn("spec.roles", "The role %s lacks its permissions from %q on, since it can have at most %d: combine its grants.", r.roles.nameFor(name), role.Permissions[kept].URI, maxPermissions)
		role.Permissions = slices.Delete(role.Permissions, kept, len(role.Permissions)-denials)
	}
	r.addRole(name, role)
}

// resources converts a grant in the Bondy configuration to one grant for each of its URI patterns.
func (b *bondyRealm) resources(r *realm, from *value) (all []grant) {
	var actions []v1alpha1.Action
	for _, permission := range from.stringList("permissions") {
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
	if list := from.field("resources"); list != nil && list.kind == yaml.SequenceNode {
		resources = from.objects("resources")
	} else if list != nil && list.text == "any" {
		return []grant{{match: v1alpha1.PatternPrefix, actions: actions}}
	}
	for _, resource := range resources {
		if resource.field("uri") == nil { // a missing URI would become a match for all URIs
			r.warn("spec.roles", "The grant in line %d is left out: it has no uri.", resource.line)
			continue
		}
		g := grant{actions: actions}
		g.uri, g.match = bondyPattern(resource.stringField("uri"), resource.match())
		if g.uri == "any" {
			r.warn("spec.roles", `The grant for "any" does not cover all URIs, as it did in some releases of Bondy: write the prefix "" if you need that.`)
		}
		if strings.Contains(g.uri, "*") {
			r.warn("spec.roles", "The grant for %q is left out: in Bondy, a * within a URI is no wildcard.", g.uri)
			continue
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
	case g.match == v1alpha1.PatternWildcard && other.match == v1alpha1.PatternWildcard:
		shared, ok := overlap(g, other)
		return ok && shared == other.uri
	case g.match == v1alpha1.PatternWildcard && other.match == v1alpha1.PatternExact:
		match, err := wamp.ParseMatch(string(g.match))
		return err == nil && pattern.Matches(match, g.uri, other.uri)
	}
	return false
}
