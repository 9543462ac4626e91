package convert

import (
	"errors"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/password"
	"github.com/wamp-operator/wamp-operator/router/auth"
)

// bondyRealm is a realm in a Bondy configuration, merged with the settings that it inherits from its prototype realm.
type bondyRealm struct {
	uri              string
	config           *value
	prototype        *value // nil if the realm has no prototype
	methods          []string
	groups           map[string][]string // maps a group to itself and its parent groups
	groupOrder       []string            // group names, in the order of the file
	inherited        map[string]bool     // the groups that only the prototype defines
	users            []*value
	usernames        map[string]bool
	sources          map[string][]*value // log-in rules, keyed by user name or bondyAll
	grants           []bondyGrant
	securityDisabled bool // true if security_enabled is false
}

func convertBondy(out *output, root *value) error {
	all := map[string]*value{}
	for _, from := range root.items {
		if from.expect(kindOfRealm, "an object") != nil {
			all[from.stringField("uri")] = from
		}
	}
	var left []string
	for _, from := range root.items {
		uri, why := from.stringField("uri"), ""
		switch {
		case uri == "com.leapsight.bondy" || uri == "bondy":
			why = "which manages Bondy"
		case from.isTrue("is_prototype"):
			why = "a prototype"
		case from.isTrue("is_sso_realm"):
			why = "for single sign-on"
		case turnedOff(all, from, "allow_connections"):
			why = "which allows no connections"
		}
		if why != "" {
			left = append(left, uri+", "+why)
			continue
		}
		if out.cluster == nil {
			if err := out.initCluster(uri); err != nil {
				return err
			}
		}
		newBondyRealm(all, from).convert(out, all)
	}
	if out.cluster == nil {
		return errors.New("there is no realm that clients can join, so there is nothing to convert")
	}
	for _, realm := range left {
		out.warn("spec", "Without counterpart: the realm %s.", realm)
	}
	out.warn("spec.listener", "The ports, certificates and origins are in bondy.conf (listeners): here there is one port, 8080.")
	out.clusterDoc.note("spec.service", "For clients outside of the Kubernetes cluster add: service: {type: LoadBalancer}")
	return nil
}

// turnedOff reports whether a property is false in a Bondy realm or, if the realm does not set it, in the prototype realm
// that it inherits from.
func turnedOff(all map[string]*value, realm *value, property string) bool {
	if realm.field(property) == nil {
		realm = all[realm.stringField("prototype_uri")]
	}
	return realm.isFalse(property)
}

func newBondyRealm(all map[string]*value, from *value) *bondyRealm {
	r := &bondyRealm{
		uri: from.stringField("uri"), config: from, prototype: all[from.stringField("prototype_uri")], securityDisabled: turnedOff(all, from, "security_enabled"),
		groups: map[string][]string{}, inherited: map[string]bool{},
		users: from.objects("users"), usernames: map[string]bool{}, sources: map[string][]*value{},
	}
	for _, user := range r.users {
		r.usernames[caseFold(user.stringField("username"))] = true
	}
	// One level of inheritance is enough: a prototype has no prototype of its own, and no users.
	for _, part := range []*value{from, r.prototype} {
		if r.methods == nil && part.field("authmethods") != nil {
			r.methods = append([]string{}, part.stringList("authmethods")...)
		}
		for _, group := range part.objects("groups") {
			if name := caseFold(group.stringField("name")); r.groups[name] == nil && name != bondyAll && name != bondyAnonymous {
				r.groups[name] = append([]string{name}, groupsOf(group)...)
				r.inherited[name] = part != from
				r.groupOrder = append(r.groupOrder, name)
			}
		}
		for _, source := range part.objects("sources") {
			for _, user := range foldedNames(source, "usernames") {
				if part == from || user == bondyAll {
					r.sources[user] = append(r.sources[user], source)
				}
			}
		}
	}
	return r
}

// memberships returns the given groups and all groups that they belong to, directly or indirectly, sorted.
func (b *bondyRealm) memberships(groups []string) []string {
	all := slices.Clone(groups)
	for i := 0; i < len(all); i++ {
		for _, group := range b.groups[all[i]] {
			if !slices.Contains(all, group) {
				all = append(all, group)
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// defaultMethods lists the authentication methods of a Bondy realm that does not set authmethods.
var defaultMethods = []string{"anonymous", "password", "oauth2", "wampcra", "ticket"}

// allowed reports whether Bondy lets user log in by method from all addresses. A WampRealm cannot restrict a log-in to some.
func (b *bondyRealm) allowed(user, method string) bool {
	return b.enables(method) && (b.securityDisabled || slices.ContainsFunc(b.sourcesOf(user, method), func(source *value) bool {
		return !limitsAddresses(source)
	}))
}

// enables reports whether the realm's authmethods include method.
func (b *bondyRealm) enables(method string) bool {
	return slices.Contains(b.methods, method) || b.methods == nil && slices.Contains(defaultMethods, method)
}

// sourcesOf returns the entries of the realm's "sources" that allow method for user.
func (b *bondyRealm) sourcesOf(user, method string) []*value {
	return slices.DeleteFunc(slices.Concat(b.sources[user], b.sources[bondyAll]), func(source *value) bool {
		return source.stringField("authmethod") != method
	})
}

// keepsLogin reports whether the log-in of user by method is converted. It warns if only the cidr of a source prevents that.
func (b *bondyRealm) keepsLogin(r *realm, user, method string) bool {
	if b.allowed(user, method) {
		return true
	}
	if sources := b.sourcesOf(user, method); b.enables(method) && len(sources) > 0 {
		r.warn("spec.principals", "%s could log in by %s only from %s, so that log-in is left out. To allow it from all addresses, write the cidr 0.0.0.0/0 and convert again.",
			user, method, sources[0].stringField("cidr"))
	}
	return false
}

func limitsAddresses(source *value) bool {
	return !slices.Contains([]string{"", "0.0.0.0/0", "::/0"}, source.stringField("cidr"))
}

func (b *bondyRealm) convert(out *output, all map[string]*value) {
	r := out.realm(b.uri)
	b.addGrants(r)
	roles := map[string]string{} // maps a set of groups to the name of its role
	role := func(name string, groups []string) string {
		members := b.memberships(groups)
		key := strings.Join(members, "\n")
		if _, ok := roles[key]; !ok {
			for r.role(name) != nil {
				name += "-user"
			}
			b.addRole(r, name, members)
			roles[key] = name
		}
		return roles[key]
	}
	if b.allowed(bondyAnonymous, bondyAnonymous) {
		r.Spec.Anonymous = &v1alpha1.AnonymousAccess{Role: role(bondyAnonymous, []string{bondyAnonymous})}
	} else if b.methods == nil || slices.Contains(b.methods, bondyAnonymous) {
		r.warn("spec.anonymous", "No source admits anonymous clients from all addresses, so none can join: decide on spec.anonymous.")
	}
	for _, group := range b.groupOrder {
		role(group, []string{group})
	}
	for _, user := range b.users {
		b.addUser(out, r, user, all, role)
	}
	for _, method := range b.methods {
		switch method {
		case "oauth2", "oidcrp", "cookie":
			r.warn("spec.tokens", "Without counterpart: the method %s. Add tokens with the OpenID Connect issuer.", method)
		case "ticket":
			r.warn("spec.principals", "Without counterpart: tickets of bondy.ticket.issue.")
		case "wamp-scram":
			r.warn("spec.principals", "The method wamp-scram is not converted: make its keys with wamp-router credential scram.")
		case "trust":
			r.warn("spec.principals", "Without counterpart: the method trust. Each principal needs a password or key.")
		}
	}
	if names := b.config.unread("description", "meta", "comment", "password_opts", "sso_realm_uri"); len(names) > 0 {
		r.note("spec.tokens", "Without counterpart: %s.", strings.Join(names, ", "))
	}
	r.Default()
	for _, narrowed := range r.NarrowedPermissions() {
		r.note("spec.roles", "Differs from Bondy, where permissions add up: %s.", narrowed)
		out.hint("realm %s, %s", r.Spec.Realm, narrowed)
	}
}

// addUser adds a principal for a Bondy user, and one for each of the user's aliases.
func (b *bondyRealm) addUser(out *output, r *realm, from *value, all map[string]*value, role func(string, []string) string) {
	name := caseFold(from.stringField("username"))
	password, keys := from.stringField("password"), publicKeys(from)
	if password == "" && len(keys) == 0 {
		for _, other := range all[from.stringField("sso_realm_uri")].objects("users") {
			if caseFold(other.stringField("username")) == name && !other.isFalse("enabled") {
				password, keys = other.stringField("password"), publicKeys(other)
			}
		}
	}
	groups := groupsOf(from)
	if slices.Contains(foldedNames(from, "groups"), bondyAnonymous) {
		r.warn("spec.principals", "%s does not get the grants of the group anonymous, which Bondy ignores when it adds a user.", name)
	}
	title := strings.Join(groups, "-")
	if b.grantsTo(name) {
		groups = append(groups, userPrefix+name)
		title = name
	}
	if title == "" {
		title = "user"
	}
	switch {
	case !validAuthID(name):
		r.note("spec.principals", "%q is left out: no authid has white space or more than 255 characters.", name)
		out.hint("the user %q is left out: write the name without white space", name)
		return
	case from.isFalse("enabled"):
		r.note("spec.principals", "%s is left out: the user is disabled.", name)
		return
	case password == "" && len(keys) == 0:
		r.note("spec.principals", "%s is left out: there is no password and no key in the file.", name)
		out.hint("the user %s of %s has no password and no key in the file", name, b.uri)
		return
	}
	ticket := password != "" && b.keepsLogin(r, name, "password")
	cra := password != "" && b.keepsLogin(r, name, "wampcra")
	signs := len(keys) > 0 && b.keepsLogin(r, name, "cryptosign")
	if !ticket && !cra && !signs {
		r.warn("spec.principals", "%s is left out: authmethods and sources allow none of password, wampcra and cryptosign with its credentials from all addresses.", name)
		return
	}
	if ticket {
		warnOfTrimmedPassword(r, name, password)
	}
	for _, id := range loginNames(r, from) {
		p, _ := r.principal(id, role(title, groups))
		if p == nil {
			r.warn("spec.principals", "The name %s of %s is left out: another user has it.", id, name)
			continue
		}
		if ticket {
			p.Ticket = &v1alpha1.TicketCredential{SecretRef: out.secrets.add(name, "password", password)}
			out.hint("clients that log in by password have to offer the method ticket")
		}
		if cra {
			p.WampCRA = saltedCredential(r, id, password)
		}
		if signs {
			p.Cryptosign = &v1alpha1.CryptosignCredential{PublicKeys: keys}
		}
	}
}

// saltedCredential returns a salted credential for WAMP-CRA with Bondy's default parameters. Bondy salts each challenge, and
// its clients rely on that. The salt is not random, because the WampRealm of one run must fit the Secret of another. If the
// key cannot be derived, saltedCredential warns and returns nil.
func saltedCredential(r *realm, authID, secret string) *v1alpha1.CRACredential {
	salt := v1alpha1.CRASalt{Salt: password.NameSalt(authID), Iterations: 10000, KeyLength: 32}
	key, err := auth.DeriveCRA(secret, salt)
	if err != nil {
		r.warn("spec.principals", "%s cannot log in with wampcra: %v.", authID, err)
		return nil
	}
	r.out.hint("wampcra is salted, as in Bondy: apply the Secret too, which has derived keys in place of those passwords")
	return &v1alpha1.CRACredential{SecretRef: r.out.secrets.add(authID, "wampcra", key), Salted: &salt}
}

func warnOfTrimmedPassword(r *realm, user, password string) {
	if password != strings.TrimSpace(password) {
		r.warn("spec.principals", "The password of %s has white space around it, which routers remove: its clients have to leave that out of the ticket.", user)
	}
}
