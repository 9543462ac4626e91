package convert

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// modelRule is a permission of Crossbar.io or a grant of Bondy.
type modelRule struct {
	URI   string          `json:"uri"`
	Match string          `json:"match"`
	Allow map[string]bool `json:"allow"`
}

func generateRules(rnd *rand.Rand) []modelRule {
	rules := []modelRule{}
	for range rnd.IntN(6) {
		match, uri, _ := strings.Cut(pick(rnd, "prefix ", "prefix ", "prefix a.", "prefix a.b", "prefix wamp.session.", "exact a", "exact a.b", "exact a.b.",
			"exact wamp.session.kill", "wildcard a..x", "wildcard a..c", "wildcard a...x", "wildcard a.b..c", "wildcard a.b.", "wildcard B..x", "wildcard wamp..kill"), " ")
		rules = append(rules, modelRule{uri, match, map[string]bool{"call": rnd.IntN(3) > 0, "publish": rnd.IntN(2) > 0}})
	}
	return rules
}

func (r modelRule) matches(uri string) bool {
	switch r.Match {
	case "prefix":
		return strings.HasPrefix(uri, r.URI)
	case "wildcard":
		return slices.EqualFunc(strings.Split(r.URI, "."), strings.Split(uri, "."), func(want, got string) bool { return want == "" || want == got })
	}
	return uri == r.URI
}

// modelNode models the configuration and the access decisions of a Crossbar.io node.
type modelNode []modelWorker

type modelWorker struct {
	disabled, meta bool
	realm          string
	roles          map[string][]modelRule
	transports     []modelTransport
}

type modelTransport struct {
	port                         int
	address, authority           string
	method, authID, secret, role string // an empty method means that the transport has no auth section
}

func generateNode(rnd *rand.Rand) model {
	var n modelNode
	for i := range 1 + rnd.IntN(3) {
		w := modelWorker{disabled: i > 0 && rnd.IntN(4) == 0, meta: rnd.IntN(3) > 0, realm: pick(rnd, "shop", "admin"),
			roles: map[string][]modelRule{"anonymous": generateRules(rnd), "user": generateRules(rnd)}}
		for j := range 1 + rnd.IntN(3) {
			port := 8000 + 10*i + j
			w.transports = append(w.transports, modelTransport{
				port, pick(rnd, "", "", "0.0.0.0", "10.0.0.5", "127.0.0.1"), pick(rnd, "", "", "", authorityOf(port)),
				pick(rnd, "", "anonymous", "ticket", "wampcra", "bridge"), pick(rnd, "ann", "ben"), pick(rnd, sourceSecrets...), pick(rnd, "anonymous", "user", "user", "trusted"),
			})
		}
		n = append(n, w)
	}
	return n
}

func (n modelNode) configuration() any {
	var workers []object
	for _, w := range n {
		var transports []object
		for _, t := range w.transports {
			transports = append(transports, t.configuration(w.realm))
		}
		workers = append(workers, object{"type": "router", "options": object{"disabled": w.disabled}, "transports": transports, "realms": []object{{
			"name": w.realm, "options": object{"enable_meta_api": w.meta},
			"roles": []object{{"name": "anonymous", "permissions": w.roles["anonymous"]}, {"name": "user", "permissions": w.roles["user"]}},
		}}})
	}
	return object{"workers": workers}
}

func (t modelTransport) configuration(realm string) object {
	address, service := object{"type": "tcp", "port": t.port, "interface": t.address}, object{"type": "websocket"}
	if t.authority != "" {
		address["tls"] = object{"ca_certificates": []string{t.authority}}
	}
	switch t.method {
	case "anonymous":
		service["auth"] = object{t.method: object{"role": t.role}}
	case "ticket":
		service["auth"] = object{t.method: object{"principals": object{t.authID: object{"ticket": t.secret, "role": t.role}}}}
	case "wampcra":
		service["auth"] = object{t.method: object{"users": object{t.authID: object{"secret": t.secret, "role": t.role}}}}
	case "bridge":
		service = object{"type": "publisher", "realm": realm, "role": t.role, "options": object{"key": t.authID, "secret": t.secret}}
	}
	return object{"type": "web", "endpoint": address, "paths": object{"p": service}}
}

func (n modelNode) allows(c modelClient, realm, action, uri string) bool {
	if like := map[string]string{
		"wamp.session.rebalance": "wamp.session.kill", "wamp.registration.switchover": "wamp.registration.remove_callee",
		"wamp.registration.find_callees": "wamp.registration.remove_callee",
	}[uri]; like != "" && action == "call" && !n.allows(c, realm, action, like) { // a procedure that Crossbar.io lacks needs the permission of its closest equivalent
		return false
	}
	seen := map[string]int{}
	for _, w := range n {
		if w.disabled {
			continue
		}
		seen[w.realm]++
		if strings.TrimSuffix(fmt.Sprint(w.realm, "-", seen[w.realm]), "-1") == realm && (w.meta || !strings.HasPrefix(uri, "wamp.")) {
			return slices.ContainsFunc(w.transports, func(t modelTransport) bool {
				return t.roleOf(c) == "trusted" || decidingRule(w.roles[t.roleOf(c)], uri).Allow[action]
			})
		}
	}
	return false
}

func (t modelTransport) roleOf(c modelClient) string {
	switch {
	case c.outside && t.address != "" && t.address != "0.0.0.0", t.authority != "" && t.authority != c.authority:
	case t.method == "" && c.method == "anonymous":
		return "anonymous"
	case t.method == c.method && (c.method == "anonymous" || c.authID == t.authID && c.secret == t.secret):
		return t.role
	}
	return ""
}

var upperCase = regexp.MustCompile(`[A-Z]`)

// decidingRule returns the permission that Crossbar.io applies to a URI.
func decidingRule(rules []modelRule, uri string) modelRule {
	longest := func(wildcards bool) (found modelRule) {
		length := 0
		for _, r := range rules {
			if key, _, wild := strings.Cut(r.URI, ".."); wild == wildcards && strings.HasPrefix(uri, key) && len(key) >= length {
				found, length = r, len(key)
			}
		}
		return found
	}
	plain := longest(false)
	if plain.Match != "prefix" && plain.URI != uri {
		plain = modelRule{}
	}
	if wild := longest(true); plain.Match != "exact" && wild.matches(uri) && !upperCase.MatchString(wild.URI) {
		return wild
	}
	return plain
}

// modelBondy models a Bondy realm with two users: ann, who is in the group staff, and ben.
type modelBondy struct {
	methods []string
	sources []object
	grants  map[string][]modelRule
}

var bondyGrantees = []string{"all", "anonymous", "staff", "ben"}

func generateBondy(rnd *rand.Rand) model {
	b := modelBondy{grants: map[string][]modelRule{}}
	method := func() string { return pick(rnd, "anonymous", "password", "wampcra", "cryptosign") }
	for range rnd.IntN(4) {
		b.methods = append(b.methods, method())
	}
	for range rnd.IntN(6) {
		b.sources = append(b.sources, object{
			"usernames": pick(rnd, "all", "ann", "anonymous"), "authmethod": method(), "cidr": pick(rnd, "0.0.0.0/0", "0.0.0.0/0", "10.0.0.0/8"),
		})
	}
	for _, to := range bondyGrantees {
		b.grants[to] = generateRules(rnd)
	}
	return b
}

func (b modelBondy) configuration() any {
	var grants []object
	for _, to := range bondyGrantees {
		for _, r := range b.grants[to] {
			for _, action := range []string{"call", "publish"} {
				if r.Allow[action] {
					grants = append(grants, object{"roles": to, "uri": r.URI, "match": r.Match, "permissions": "wamp." + action})
				}
			}
		}
	}
	return object{"uri": "shop", "authmethods": b.methods, "sources": b.sources, "grants": grants, "groups": []object{{"name": "staff"}},
		"users": []object{{"username": "ann", "password": "one", "groups": "staff"}, {"username": "ben", "password": "one"}}}
}

func (b modelBondy) allows(c modelClient, _, action, uri string) bool {
	method, user := strings.Replace(c.method, "ticket", "password", 1), c.authID
	if user == "" {
		user = "anonymous"
	}
	joins := (b.methods == nil || slices.Contains(b.methods, method)) && slices.ContainsFunc(b.sources, func(s object) bool {
		return s["authmethod"] == method && (s["usernames"] == "all" || s["usernames"] == user) && (!c.outside || s["cidr"] == "0.0.0.0/0")
	})
	grants := slices.Concat(b.grants["all"], b.grants[strings.Replace(user, "ann", "staff", 1)])
	return joins && uri != "wamp.session.kill" && !slices.Contains(disruptingURIs, uri) && slices.ContainsFunc(grants, func(r modelRule) bool { return r.Allow[action] && r.matches(uri) })
}

// modelNexus models a nexusd router. Without custom Go code, nexusd admits only anonymous clients and checks no permissions.
type modelNexus struct {
	web, raw, unix string // the listen addresses for WebSocket, RawSocket and the Unix socket
	realms         []object
	template       object
}

func generateNexus(rnd *rand.Rand) model {
	realm := func(uri string) object {
		r := object{"uri": uri}
		for _, option := range []string{"anonymous_auth", "allow_disclose", "enable_meta_kill"} {
			if rnd.IntN(4) > 0 {
				r[option] = rnd.IntN(3) > 0
			}
		}
		return r
	}
	address := func(port string) string {
		return pick(rnd, "", "", port, "0.0.0.0"+port, "[::]"+port, "localhost"+port, "127.0.0.1"+port, "[::1]"+port, "10.0.0.5"+port)
	}
	n := modelNexus{web: address(":8080"), raw: address(":8081")}
	if n.web+n.raw == "" || rnd.IntN(3) == 0 {
		n.unix = "/run/nexus.sock"
	}
	for _, uri := range []string{"shop", templateRealm, "admin"}[:rnd.IntN(4)] {
		n.realms = append(n.realms, realm(uri))
	}
	if n.realms == nil || rnd.IntN(2) == 0 {
		n.template = realm("")
	}
	return n
}

func (n modelNexus) configuration() any {
	return object{
		"websocket": object{"address": n.web}, "rawsocket": object{"tcp_address": n.raw, "unix_address": n.unix},
		"router": object{"realms": n.realms, "realm_template": n.template},
	}
}

var everyInterface = regexp.MustCompile(`^(0\.0\.0\.0|\[::\])?:`)

func (n modelNexus) allows(c modelClient, realm, _, uri string) bool {
	r := n.template
	if i := slices.IndexFunc(n.realms, func(r object) bool { return r["uri"] == realm }); i >= 0 {
		r = n.realms[i]
	}
	switch {
	case c.outside && !everyInterface.MatchString(n.web) && !everyInterface.MatchString(n.raw),
		c.method != "anonymous", r["anonymous_auth"] != true:
		return false
	case strings.HasPrefix(uri, "wamp.session.kill"):
		return r["enable_meta_kill"] == true
	}
	return !slices.Contains(disruptingURIs, uri)
}
