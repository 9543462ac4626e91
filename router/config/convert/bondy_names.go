package convert

import (
	"slices"
	"strings"

	"golang.org/x/text/cases"
)

const (
	// Each realm of Bondy has the groups bondyAll and bondyAnonymous. The latter is also the user of anonymous clients.
	bondyAll       = "all"
	bondyAnonymous = "anonymous"

	// A grant can use these prefixes to distinguish a user from a group of the same name.
	userPrefix  = "user/"
	groupPrefix = "group/"
)

// folded returns the name of a user or group as Bondy stores it.
func folded(name string) string { return cases.Fold().String(name) }

// foldedNames returns the users or groups in a field.
func foldedNames(from *value, field string) (names []string) {
	for _, name := range from.words(field) {
		names = append(names, folded(name))
	}
	return names
}

// groupsOf returns the groups of which a user or group is a direct member. Bondy ignores its built-in groups there.
func groupsOf(member *value) []string {
	return slices.DeleteFunc(foldedNames(member, "groups"), func(name string) bool { return name == bondyAll || name == bondyAnonymous })
}

// bondyGrant is a grant with those whom it reaches in one realm.
type bondyGrant struct {
	from *value
	// to has names of groups, and names of users with userPrefix.
	to []string
}

// addGrants adds the grants of the realm and of its prototype. A group has only the grants of the one that defines it,
// except for bondyAll.
func (b *bondyRealm) addGrants(r *realm) {
	for _, from := range b.from.objects("grants") {
		g := bondyGrant{from: from}
		for _, name := range foldedNames(from, "roles") {
			if to := b.grantee(name); b.inherited[to] {
				r.warn("spec.roles", "The realm's grants to %s are left out: Bondy ignores them, since only the prototype defines that group.", to)
			} else {
				g.to = append(g.to, to)
			}
		}
		b.grants = append(b.grants, g)
	}
	for _, from := range b.prototype.objects("grants") {
		g := bondyGrant{from: from}
		for _, name := range foldedNames(from, "roles") {
			if to := strings.TrimPrefix(name, groupPrefix); to == bondyAll || b.inherited[to] {
				g.to = append(g.to, to)
			}
		}
		b.grants = append(b.grants, g)
	}
}

// grantee returns a name in a grant of the realm in the form of bondyGrant.to. A user does not get the grants of a group
// of the same name.
func (b *bondyRealm) grantee(name string) string {
	if b.groups[name] == nil && b.usernames[name] {
		return userPrefix + name
	}
	return strings.TrimPrefix(name, groupPrefix)
}

// grantsTo reports whether a grant names a user and not only its groups.
func (b *bondyRealm) grantsTo(user string) bool {
	return slices.ContainsFunc(b.grants, func(g bondyGrant) bool { return slices.Contains(g.to, userPrefix+user) })
}

// loginNames returns the names of a user and its aliases, both as Bondy stores them and as the file has them.
func loginNames(r *realm, user *value) (names []string) {
	for _, name := range append([]string{user.word("username")}, user.words("aliases")...) {
		stored := folded(name)
		names = append(names, stored)
		if name != stored {
			names = append(names, name)
			r.warn("spec.principals", "%s and %s are two principals, and no other spelling can log in: Bondy ignored the case of names.", name, stored)
		}
	}
	return names
}
