package convert

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/password"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/auth"
)

// bondyPart is a generated Bondy realm or prototype. The maps use lower-case names, while file, the input of the converter, also
// uses upper case.
type bondyPart struct {
	groups  map[string][]string
	sources map[string]bool        // keyed by "USER METHOD"
	grants  map[string][]modelRule // keyed by "user/NAME" or "group/NAME"
	file    object
}

// bondyUsers maps each user to its groups. The user staff is named like a group to which it does not belong.
var bondyUsers = map[string][]string{"ann": {"staff"}, "ben": {"admins", "anonymous"}, "staff": {}}

func generateBondyPart(rnd *rand.Rand, groups, grantees []string) bondyPart {
	spell := func(names ...string) (spelt []string) {
		for _, name := range names {
			if name != "all" && name != "anonymous" {
				name = pick(rnd, name, strings.ToUpper(name))
			}
			spelt = append(spelt, name)
		}
		return spelt
	}
	p := bondyPart{groups: map[string][]string{}, sources: map[string]bool{}, grants: map[string][]modelRule{}}
	var groupList, sources, grants, users []object
	for _, name := range groups {
		p.groups[name] = []string{}
		if name == "admins" && rnd.IntN(2) == 0 {
			p.groups[name] = []string{"staff"}
		}
		groupList = append(groupList, object{"name": spell(name)[0], "groups": spell(p.groups[name]...)})
	}
	for range 3 {
		source := pick(rnd, "all wampcra", "all wampcra", "all password", "all anonymous", "anonymous anonymous", "ann password", "ben wampcra")
		p.sources[source] = true
		user, method, _ := strings.Cut(source, " ")
		sources = append(sources, object{"usernames": spell(user), "authmethod": method, "cidr": "0.0.0.0/0"})
	}
	for range rnd.IntN(9) {
		to := pick(rnd, grantees...)
		match, uri, _ := strings.Cut(pick(rnd, "prefix ", "prefix a.", "prefix a.b", "prefix b.a.", "exact a.b", "exact a.b.a", "exact a.*",
			"wildcard a..", "wildcard .b.", "wildcard ..a", "wildcard a..b", "wildcard a.b.", "wildcard .b", "wildcard a.b.b"), " ")
		action := pick(rnd, "call", "register", "publish", "subscribe")
		p.grants[to] = append(p.grants[to], modelRule{uri, match, map[string]bool{action: true}})
		if _, name, _ := strings.Cut(to, "/"); name == "all" || name == "anonymous" || name != "staff" && rnd.IntN(2) == 0 {
			to = name
		}
		g := object{"roles": spell(to), "uri": uri, "permissions": []string{"wamp." + action}}
		if match == "prefix" || rnd.IntN(2) == 0 {
			g["match"] = match
		}
		grants = append(grants, g)
	}
	for _, to := range grantees {
		if name, isUser := strings.CutPrefix(to, "user/"); isUser {
			users = append(users, object{"username": spell(name)[0], "password": "one", "groups": spell(bondyUsers[name]...)})
		}
	}
	p.file = object{"groups": groupList, "sources": sources, "grants": grants, "users": users}
	return p
}

// bondyRealmWithPrototype models the access decisions of Bondy's modules bondy_rbac and bondy_rbac_source.
type bondyRealmWithPrototype struct{ own, prototype bondyPart }

func generateBondyRealmWithPrototype(rnd *rand.Rand) bondyRealmWithPrototype {
	groups := []string{"group/all", "group/anonymous", "group/staff", "group/admins"}
	h := bondyRealmWithPrototype{
		prototype: generateBondyPart(rnd, []string{"staff", "admins"}, groups),
		own:       generateBondyPart(rnd, strings.Fields(pick(rnd, "", "staff", "admins", "staff admins")), append(groups, "user/ann", "user/ben", "user/staff")),
	}
	h.prototype.file["uri"] = "base"
	h.prototype.file["is_prototype"] = true
	h.own.file["uri"] = "shop"
	h.own.file["prototype_uri"] = "base"
	return h
}

func (h bondyRealmWithPrototype) admits(user, method string) bool {
	return h.own.sources[user+" "+method] || h.own.sources["all "+method] || h.prototype.sources["all "+method]
}

func (h bondyRealmWithPrototype) grantsOfGroups(groups []string) (rules []modelRule) {
	for _, group := range groups {
		part := h.own
		if part.groups[group] == nil {
			part = h.prototype
		}
		if group != "anonymous" {
			rules = slices.Concat(rules, part.grants["group/"+group], h.grantsOfGroups(part.groups[group]))
		}
	}
	return rules
}

// allows reports whether Bondy permits the action. It follows Bondy's stricter releases, in which a prefix matches only whole URI
// components.
func (h bondyRealmWithPrototype) allows(user, action, uri string) bool {
	self := "user/" + user
	if user == "anonymous" {
		self = "group/anonymous"
	}
	rules := slices.Concat(h.own.grants[self], h.own.grants["group/all"], h.prototype.grants["group/all"], h.grantsOfGroups(bondyUsers[user]))
	return slices.ContainsFunc(rules, func(r modelRule) bool {
		whole := r.Match != "prefix" || r.URI == "" || strings.HasPrefix(uri+".", strings.TrimSuffix(r.URI, ".")+".")
		return r.Allow[action] && r.matches(uri) && whole
	})
}

var narrowing = regexp.MustCompile(`role (\S+): the (\w+) "(.*)" takes away (.*) from what the (\w+) "(.*)" allows`)

// warnsOf reports whether a hint names the role, the action, and two patterns that match the URI.
func warnsOf(hints []string, role, action, uri string) bool {
	return slices.ContainsFunc(hints, func(hint string) bool {
		m := narrowing.FindStringSubmatch(hint)
		return m != nil && m[1] == role && strings.Contains(m[4], action) &&
			modelRule{Match: m[2], URI: m[3]}.matches(uri) && modelRule{Match: m[5], URI: m[6]}.matches(uri)
	})
}

// rolesByLogin returns the role for each "USER METHOD" that can log in, with Bondy's names of the methods.
func rolesByLogin(realm *v1alpha1.WampRealm) map[string]string {
	roles := map[string]string{}
	if a := realm.Spec.Anonymous; a != nil {
		roles["anonymous anonymous"] = a.Role
	}
	for _, p := range realm.Spec.Principals {
		if p.Ticket != nil {
			roles[p.AuthID+" password"] = p.Role
		}
		if p.WampCRA != nil {
			roles[p.AuthID+" wampcra"] = p.Role
		}
	}
	return roles
}

func TestGeneratedBondyRealmsDecideAlikeOrMoreStrictlyWithAWarning(t *testing.T) {
	t.Parallel()
	uris := []string{"a", "b", "bb"}
	for i := 0; strings.Count(uris[i], ".") < 2; i++ {
		uris = append(uris, uris[i]+".a", uris[i]+".b", uris[i]+".bb")
	}
	for _, seed := range testrun.Seeds(t, 15, 150, 150) {
		source := generateBondyRealmWithPrototype(rand.New(rand.NewPCG(seed, 0)))
		text, err := json.Marshal([]object{source.prototype.file, source.own.file})
		if err != nil {
			t.Fatal(err)
		}
		result, docs := converted(t, string(text))
		rules := auth.Compile(docs.Realms[0])
		roles := rolesByLogin(docs.Realms[0])
		for _, login := range []string{"anonymous anonymous", "ann password", "ann wampcra", "ben password", "ben wampcra", "staff wampcra"} {
			user, method, _ := strings.Cut(login, " ")
			role, admitted := roles[login]
			if admitted != source.admits(user, method) {
				t.Fatalf("%s\n%s is admitted: %t, unlike in Bondy\n%s\n%s", testrun.Replay(t, seed), login, admitted, text, result.Documents)
			}
			for _, uri := range uris {
				for name, action := range routerActions {
					before := admitted && source.allows(user, string(name), uri)
					after := rules.Role(role).Allows(action, uri)
					if after != before && (after || !warnsOf(result.Hints, role, string(name), uri)) {
						t.Fatalf("%s\n%s may %s %s: %t, want Bondy's decision or a denial with a warning\n%s\n%s",
							testrun.Replay(t, seed), user, name, uri, after, text, result.Documents)
					}
				}
			}
		}
	}
}

func TestBondyWarnings(t *testing.T) {
	call := func(role, resource string) string {
		return fmt.Sprintf(`{roles: [%s], permissions: [wamp.call], %s},`, role, resource)
	}
	var prefixes, wildcards string
	for i := range 100 {
		prefixes += call("all", fmt.Sprintf("uri: com.p%d, match: prefix", i))
		wildcards += fmt.Sprintf(`{roles: all, permissions: [wamp.%s], uri: "%sx%s"},`, []string{"call", "publish"}[i%2], strings.Repeat(".", i), strings.Repeat(".", 100-i))
	}
	for grants, want := range map[string]string{
		"": "Clerk and clerk are two principals",
		call("all", "uri: com.order, match: prefix"): `also allowed "com.orders"`,
		call("all", `uri: "com.*"`):                  "no wildcard",
		call("all", `uri: "*"`):                      "end the sessions",
		call("staff", "uri: com.x"):                  "only the prototype defines",
		prefixes:                                     "at most 128",
		wildcards:                                    "at most 128",
	} {
		result, _ := converted(t, `--- [{uri: base, is_prototype: true, groups: [{name: staff}]}, {uri: shop, prototype_uri: base, grants: [`+grants+`],
 users: [{username: Clerk, password: one, groups: [staff]}], sources: [{usernames: all, authmethod: wampcra}]}]`)
		if hints := strings.Join(result.Hints, "\n"); !strings.Contains(hints, want) {
			t.Errorf("%q is missing in\n%s", want, hints)
		}
	}
}

func TestBondyGrantWithUnclearResourceAllowsNoOtherURI(t *testing.T) {
	for resource, hint := range map[string]string{
		`"resource": {"uri": "a.b"}`:         "has no uri",
		`"resources": {"uri": "a.b"}`:        "has no uri",
		`"resources": "a.b"`:                 "has no uri",
		`"resources": [{"match": "prefix"}]`: "has no uri",
		`"uri": "any"`:                       `The grant for "any"`,
	} {
		result, docs := converted(t, `[{"uri": "shop", "groups": [{"name": "staff"}],
			"grants": [{"roles": ["staff"], "permissions": ["wamp.register"], `+resource+`}]}]`)
		if auth.Compile(docs.Realms[0]).Role("staff").Allows(auth.Register, "c.d") {
			t.Errorf("the grant with %s allows the unrelated URI c.d", resource)
		}
		if !strings.Contains(strings.Join(result.Hints, "\n"), hint) {
			t.Errorf("%s lacks the hint %q", resource, hint)
		}
	}
}

func TestBondyPasswordWithWhiteSpaceAroundItIsReported(t *testing.T) {
	for password, want := range map[string]bool{"a b": false, "a b ": true} {
		result, _ := converted(t, `[{"uri": "shop", "security_enabled": false, "users": [{"username": "ann", "password": "`+password+`"}]}]`)
		if got := strings.Contains(strings.Join(result.Hints, "\n"), "white space"); got != want {
			t.Errorf("%q is reported: %t, want %t", password, got, want)
		}
	}
}

func TestBondyUsersGetSalts(t *testing.T) {
	_, docs := converted(t, `[{"uri": "shop", "security_enabled": false,
		"users": [{"username": "Ann", "password": "sesame"}, {"username": "ben", "password": "sesame"}]}]`)
	secrets, _ := docs.Secret("", "shop-people")
	salts := map[string]bool{}
	for _, p := range docs.Realms[0].Spec.Principals {
		salt := p.WampCRA.Salted
		if salt == nil || salt.Iterations != 10000 || salt.KeyLength != 32 {
			t.Fatalf("%s has the salt %+v, want 10000 iterations and a key length of 32", p.AuthID, salt)
		}
		if salt.Salt != password.NameSalt(p.AuthID) {
			t.Errorf("the salt of %s differs from that of a decoy with this name", p.AuthID)
		}
		salts[salt.Salt] = true
		key, err := auth.DeriveCRA("sesame", *salt)
		if err != nil || string(secrets[p.WampCRA.SecretRef.Key]) != key || string(secrets[p.Ticket.SecretRef.Key]) != "sesame" {
			t.Errorf("%s cannot log in with both methods: %q, %v", p.AuthID, secrets, err)
		}
	}
	if len(salts) != 3 {
		t.Errorf("Ann, ann and ben have the salts %v, want 3 different salts", salts)
	}
}

func TestBondyConversionIsReproducible(t *testing.T) {
	const source = `[{"uri": "shop", "security_enabled": false, "users": [{"username": "ann", "aliases": ["anna"], "password": "sesame"}]}]`
	first, _ := converted(t, source)
	second, _ := converted(t, source)
	if string(first.Documents) != string(second.Documents) {
		t.Errorf("one run writes\n%s\nand the next\n%s", first.Documents, second.Documents)
	}
}

func TestSaltsAreReported(t *testing.T) {
	for method, want := range map[string]bool{"wampcra": true, "password": false} {
		result, _ := converted(t, `[{"uri": "shop", "authmethods": ["`+method+`"], "users": [{"username": "ann", "password": "sesame"}],
			"sources": [{"usernames": "all", "authmethod": "`+method+`", "cidr": "0.0.0.0/0"}]}]`)
		if got := strings.Contains(strings.Join(result.Hints, "\n"), "derived keys"); got != want {
			t.Errorf("%s: the hints are %q, want a hint about derived keys: %v", method, result.Hints, want)
		}
	}
}
