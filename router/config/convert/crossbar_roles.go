package convert

import (
	"regexp"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
)

// rule is one permission of a Crossbar.io role. Crossbar.io stores permissions in two tables: wildcards keyed by the text
// before their "..", and all others keyed by their URI. In each table, only the longest key that is a prefix of the
// requested URI applies.
type rule struct {
	config     *value
	uri, key   string
	match      v1alpha1.PatternMatch
	isWildcard bool
}

// convertRole converts a Crossbar.io role with its permissions or authorizer, and adds it to r.
func (c *crossbar) convertRole(r *realm, name string, from *value) {
	var role v1alpha1.Role
	switch procedure, open := from.stringField("authorizer"), from.isTrue("allow-by-default"); {
	case from.fields["permissions"] != nil:
		role.Permissions = r.denyNewProcedures(r.permissions(r.rules(from)))
	case validURI(procedure):
		role.Authorizer = &v1alpha1.Authorizer{Procedure: procedure}
	case from.fields["authorizer"] != nil:
		r.warn(r.nextRolePath(), "The role %s may do nothing: its authorizer %q is no URI.", name, procedure)
	case open:
		role = unrestrictedRole()
	}
	r.addRole(name, role)
}

// rules parses the permissions of a Crossbar.io role. If several have the same key in Crossbar.io's lookup tables, it keeps
// the last, as Crossbar.io does.
func (r *realm) rules(role *value) (all []rule) {
	for _, from := range role.objects("permissions") {
		from.skip("cache")
		next := rule{config: from}
		next.uri, next.match = globToPattern(from.stringField("uri"), from.match())
		next.key, _, next.isWildcard = strings.Cut(next.uri, "..")
		if from.field("uri") == nil { // a missing URI would become a match for all URIs
			from.required("uri")
		}
		if i := slices.IndexFunc(all, func(other rule) bool { return other.key == next.key && other.isWildcard == next.isWildcard }); i >= 0 {
			r.note(r.nextRolePath()+".permissions", "%q is there twice. The last one counts, as in Crossbar.io.", next.key)
			all[i].config.skip()
			all = slices.Delete(all, i, i+1)
		}
		all = append(all, next)
	}
	return all
}

// permissions converts the rules of a Crossbar.io role to WampRealm permissions that allow no more than the rules did.
func (r *realm) permissions(rules []rule) (all []v1alpha1.Permission) {
	for _, plain := range rules {
		if plain.isWildcard {
			continue
		}
		all = append(all, r.convertRule(plain)...)
		if plain.match != v1alpha1.PatternPrefix && validPattern(plain.uri, v1alpha1.PatternPrefix) && slices.ContainsFunc(rules, func(wider rule) bool {
			return wider.match == v1alpha1.PatternPrefix && strings.HasPrefix(plain.uri, wider.uri)
		}) {
			r.note(r.nextRolePath()+".permissions", "As in Crossbar.io, an exact permission denies the longer URIs that begin with it.")
			all = append(all, denial(plain.uri))
		}
	}
	withoutWildcards := slices.Clone(all)
	for _, wildcard := range rules {
		if !wildcard.isWildcard {
			continue
		}
		for _, p := range r.convertRule(wildcard) {
			if wildcard.partlyIgnored(rules) && !allowsAll(withoutWildcards, p) {
				r.warn(r.nextRolePath()+".permissions", "The wildcard %q allows nothing, since Crossbar.io ignored it for some or all of its URIs: decide on %v.", p.URI, p.Allow)
				p.Allow, p.Disclose = []v1alpha1.Action{}, ""
			}
			all = append(all, p)
		}
	}
	return all
}

// denyNewProcedures handles the meta procedures that Crossbar.io lacks, such as wamp.session.rebalance. It denies each one
// if the role may not call the comparable Crossbar.io procedure.
func (r *realm) denyNewProcedures(all []v1alpha1.Permission) []v1alpha1.Permission {
	mayCall := func(uri string) bool {
		return allowsAll(all, v1alpha1.Permission{URI: uri, Match: v1alpha1.PatternExact, Allow: []v1alpha1.Action{v1alpha1.ActionCall}})
	}
	for _, p := range []struct{ uri, like string }{
		{"wamp.session.rebalance", "wamp.session.kill"}, {"wamp.registration.switchover", "wamp.registration.remove_callee"},
		{wampext.FindCalleesProcedure, "wamp.registration.remove_callee"},
	} {
		if mayCall(p.uri) && !mayCall(p.like) {
			r.note(r.nextRolePath()+".permissions", "%s is not in Crossbar.io. It is denied like %s.", p.uri, p.like)
			all = slices.DeleteFunc(all, func(other v1alpha1.Permission) bool {
				return other.URI == p.uri && other.Match == v1alpha1.PatternExact
			})
			all = append(all, v1alpha1.Permission{URI: p.uri, Match: v1alpha1.PatternExact, Allow: []v1alpha1.Action{}})
		}
	}
	return all
}

// usableWildcard matches the patterns that Crossbar.io can compile.
var usableWildcard = regexp.MustCompile(`^([a-z0-9][-_a-z0-9]*)?(\.([a-z0-9][-_a-z0-9]*)?)*$`)

// partlyIgnored reports whether Crossbar.io ignores the wildcard r for some or all of the URIs that match it.
func (r rule) partlyIgnored(rules []rule) bool {
	return !usableWildcard.MatchString(r.uri) || strings.HasPrefix(r.uri, ".") || slices.ContainsFunc(rules, func(other rule) bool {
		return other.isWildcard && len(other.key) > len(r.key) && v1alpha1.PrefixMeetsWildcard(other.key, r.uri)
	})
}

// convertRule converts one Crossbar.io permission to WampRealm permissions. If the rule has no equivalent, it warns and
// allows nothing.
func (r *realm) convertRule(of rule) []v1alpha1.Permission {
	path, allow := r.nextRolePath()+".permissions", of.config.object("allow")
	switch {
	case !validPattern(of.uri, of.match):
		r.warn(path, "The permission for %q is left out: no request has such a URI.", of.config.stringField("uri"))
		of.config.skip()
		return nil
	case of.match == v1alpha1.PatternWildcard && !of.isWildcard:
		r.warn(path, "The permission for %q is left out: Crossbar.io matches a wildcard only if it has two dots in a row.", of.uri)
		of.config.skip()
		return nil
	case of.config.object("validate") != nil:
		r.warn(path, "The payload of %q is not validated here, so nothing is allowed for it: validate it in the clients, then fill in allow.", of.uri)
		of.config.skip()
		allow = nil
	// In version 1 of the file format, the actions are fields of the permission itself.
	case allow == nil:
		allow = of.config
	}
	return convertPermission(of.uri, of.match, allow, of.config.object("disclose"))
}

// closeMetaAPI denies the meta API to all roles of a realm whose Crossbar.io option enable_meta_api is false.
func (c *crossbar) closeMetaAPI(r *realm) {
	if !c.declared[r].realm.object("options").isFalse("enable_meta_api") {
		return
	}
	for i := range r.Spec.Roles {
		if r.deny(&r.Spec.Roles[i], "wamp.") {
			r.warn("spec.roles", "enable_meta_api was false, so no role may use URIs below wamp., including meta events.")
		}
	}
}
