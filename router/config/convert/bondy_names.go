package convert

import (
	"slices"
	"strings"

	"golang.org/x/text/cases"
)

const (
	// bondyAll and bondyAnonymous are built-in groups of every Bondy realm. bondyAnonymous is also the user name of
	// anonymous clients.
	bondyAll       = "all"
	bondyAnonymous = "anonymous"

	// A grant can use these prefixes to distinguish a user from a group of the same name.
	userPrefix  = "user/"
	groupPrefix = "group/"
)

// caseFold case-folds the name of a user or group, as Bondy does before storing it.
func caseFold(name string) string { return cases.Fold().String(name) }

// foldedNames returns the case-folded user or group names listed in a field.
func foldedNames(from *value, field string) (names []string) {
	for _, name := range from.stringList(field) {
		names = append(names, caseFold(name))
	}
	return names
}

// groupsOf returns the groups of which a user or group is a direct member. Like Bondy, it ignores the built-in groups "all"
// and "anonymous" in that list.
func groupsOf(member *value) []string {
	return slices.DeleteFunc(foldedNames(member, "groups"), func(name string) bool { return name == bondyAll || name == bondyAnonymous })
}

// bondyGrant is a grant in the Bondy configuration, with the groups and users that it applies to in one realm.
type bondyGrant struct {
	config *value
	// grantees lists group names, and user names prefixed with userPrefix.
	grantees []string
}

// addGrants collects the grants of the realm and of its prototype realm. A group gets grants only from whichever of the two
// defines the group. The group bondyAll gets them from both.
func (b *bondyRealm) addGrants(r *realm) {
	for _, from := range b.config.objects("grants") {
		g := bondyGrant{config: from}
		for _, name := range foldedNames(from, "roles") {
			if to := b.grantee(name); b.inherited[to] {
				r.warn("spec.roles", "The realm's grants to %s are left out: Bondy ignores them, since only the prototype defines that group.", to)
			} else {
				g.grantees = append(g.grantees, to)
			}
		}
		b.grants = append(b.grants, g)
	}
	for _, from := range b.prototype.objects("grants") {
		g := bondyGrant{config: from}
		for _, name := range foldedNames(from, "roles") {
			if to := strings.TrimPrefix(name, groupPrefix); to == bondyAll || b.inherited[to] {
				g.grantees = append(g.grantees, to)
			}
		}
		b.grants = append(b.grants, g)
	}
}

// grantee converts a name in a Bondy grant's "roles" to a plain group name, or to a user name with the prefix "user/". A
// name that both a user and a group have refers to the group.
func (b *bondyRealm) grantee(name string) string {
	if b.groups[name] == nil && b.usernames[name] {
		return userPrefix + name
	}
	return strings.TrimPrefix(name, groupPrefix)
}

// grantsTo reports whether any grant names the user directly, rather than through a group.
func (b *bondyRealm) grantsTo(user string) bool {
	return slices.ContainsFunc(b.grants, func(g bondyGrant) bool { return slices.Contains(g.grantees, userPrefix+user) })
}

// loginNames returns a user's name and aliases, each both case-folded, as Bondy stores it, and as spelled in the file.
func loginNames(r *realm, user *value) (names []string) {
	for _, name := range append([]string{user.stringField("username")}, user.stringList("aliases")...) {
		stored := caseFold(name)
		names = append(names, stored)
		if name != stored {
			names = append(names, name)
			r.warn("spec.principals", "%s and %s are two principals, and no other spelling can log in: Bondy ignored the case of names.", name, stored)
		}
	}
	return names
}
