package convert

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// converted converts a configuration and parses the result. SHOP_SECRET is the only environment variable.
func converted(t *testing.T, text string) (*Result, *config.Documents) {
	t.Helper()
	result, err := Convert(Input{Name: "config.json", Content: []byte(text), LookupEnv: func(name string) (string, bool) {
		return "from the environment", name == "SHOP_SECRET"
	}})
	if err != nil {
		t.Fatal(err)
	}
	docs, err := config.ParseDocuments("shop.yaml", result.Documents)
	if err != nil {
		t.Fatal(err)
	}
	return result, docs
}

// node returns a Crossbar.io configuration with the realm "shop".
func node(roles, transports, more string) string {
	return `{"version": 2, "workers": [{"type": "router", "realms": [{"name": "shop", "roles": [` + roles + `]}],
		"transports": [` + transports + `]` + more + `}]}`
}

// web returns a Crossbar.io web transport whose WebSocket path has the given auth section.
func web(auth string) string {
	return `{"type": "web", "endpoint": {"type": "tcp", "port": 8080}, "paths": {"ws": {"type": "websocket", "auth": ` + auth + `}}}`
}

func TestCrossbar(t *testing.T) {
	user := `{"name": "user", "permissions": [{"uri": "*", "call": true}]}`
	for name, c := range map[string]struct {
		text string
		want []string // substrings that the converted documents must contain
		not  []string
	}{
		"permissions in the legacy format": {
			text: node(`{"name": "user", "permissions": [{"uri": "com.shop.*", "call": true, "publish": true}, {"uri": "com.*.stock", "subscribe": true}]}`, "", ""),
			want: []string{"{uri: com.shop., match: prefix, allow: [call, publish]}", "{uri: com..stock, match: wildcard, allow: [subscribe]}"},
		},
		"duplicate URI": {
			text: node(`{"name": "user", "permissions": [{"uri": "com.", "match": "prefix", "allow": {"call": true}}, {"uri": "com.", "match": "prefix", "allow": {"publish": true}}]}`, "", ""),
			want: []string{"allow: [publish]", `"com." is there twice`}, not: []string{"allow: [call]"},
		},
		"callers are disclosed but publishers are not": {
			text: node(`{"name": "user", "permissions": [{"uri": "", "match": "prefix", "allow": {"call": true, "publish": true}, "disclose": {"caller": true}}]}`, "", ""),
			want: []string{`{uri: "", match: prefix, allow: [publish]}`, `{uri: "", match: prefix, allow: [call], disclose: Always}`},
		},
		"roles that need another name": {
			text: node(`{"name": "Sales & Co"}, {"name": "Sales - Co"}, {"name": "sáles"}`, "", ""),
			want: []string{"name: Sales---Co", `was "Sales & Co"`, `was "Sales - Co"`, "name: sales"},
		},
		"a transport without authentication": {
			text: node(`{"name": "anonymous", "allow-by-default": true}`, `{"type": "websocket", "endpoint": {"type": "tcp", "port": 80}}`, ""),
			want: []string{"anonymous: {role: anonymous}", "allow: [call, register, publish, subscribe]", "port: 8080", "service: {port: 80}", `allowedOrigins: ["*"]`},
		},
		"anonymous clients of a Unix socket get nothing from the network": {
			text: node(user+`, {"name": "backend", "allow-by-default": true}`, web(`{"ticket": {"type": "static", "principals": {}}}`)+
				`, {"type": "rawsocket", "endpoint": {"type": "unix", "path": "sock"}, "auth": {"anonymous": {"type": "static", "role": "backend"}}}`, ""),
			want: []string{"the Unix socket sock had the role backend without credentials"}, not: []string{"anonymous: {role"},
		},
		"the weaker of two roles for anonymous clients": {
			text: node(`{"name": "backend", "allow-by-default": true}, {"name": "web", "permissions": [{"uri": "com.shop.news", "allow": {"subscribe": true}}]}`,
				`{"type": "rawsocket", "endpoint": {"type": "tcp", "port": 9000}, "auth": {"anonymous": {"role": "backend"}}}, `+web(`{"anonymous": {"role": "web"}}`), ""),
			want: []string{"anonymous: {role: web}", "port 9000 had the role backend without credentials"},
		},
		"function and cookie authentication": {
			text: node(user, web(`{"cookie": {}, "wampcra": {"type": "function", "create": "auth.make", "config": {"password": "hidden one"}}}`), ""),
			want: []string{"the function auth.make for wampcra", "the method cookie"}, not: []string{"hidden one"},
		},
		"an authorizer": {
			text: node(`{"name": "user", "authorizer": "com.shop.authorize"}`, "", ""),
			want: []string{"{name: user, authorizer: {procedure: com.shop.authorize}}"},
		},
		"a secret in the environment": {
			text: node(user, web(`{"ticket": {"type": "static", "principals": {"ann": {"ticket": "${SHOP_SECRET}", "role": "user"}, "ben": {"ticket": "${OTHER}", "role": "user"}}}}`), ""),
			want: []string{"ann: from the environment", "ben-ticket: add the value of the environment variable OTHER"},
		},
		"one name with two secrets": {
			text: node(user, web(`{"ticket": {"type": "static", "principals": {"ann": {"ticket": "one", "role": "user"}}}, "wampcra": {"type": "static", "users": {"ann": {"secret": "two", "role": "user"}}}}`), ""),
			want: []string{"ann: one", "ann-wampcra: two"},
		},
		"an authenticator in an undeclared realm": {
			text: node(user, web(`{"ticket": {"type": "dynamic", "authenticator": "com.shop.authenticate", "authenticator-realm": "people"}}`), ""),
			want: []string{"{methods: [ticket], procedure: com.shop.authenticate, realm: people}", "realm: people\n", "{uri: com.shop.authenticate, allow: [register]}"},
		},
		"the HTTP bridge": {
			text: node(user+`, {"name": "anonymous"}`, `{"type": "web", "endpoint": {"type": "tcp", "port": 8080}, "paths": {"ws": {"type": "websocket"},
				"call": {"type": "caller", "realm": "shop", "role": "anonymous"},
				"publish": {"type": "publisher", "realm": "shop", "role": "user", "options": {"key": "cron", "secret": "signs"}},
				"open": {"type": "publisher", "realm": "shop", "role": "user"}}}`, ""),
			want: []string{"http: {}", "/call is /shop/call here", "/publish is /shop/publish here", "authid: cron", "cron: signs",
				"Requests to /open had the role user without credentials"},
		},
		"a proxy worker before a Unix socket": {
			text: strings.Replace(node(user, `{"type": "websocket", "endpoint": {"type": "unix", "path": "router.sock"}, "auth": {"anonymous": {"role": "user", "authid": "all"}}}`, ""),
				`"workers": [`, `"workers": [{"type": "proxy", "transports": [{"type": "web", "endpoint": {"type": "tcp", "port": 8443},
				"paths": {"ws": {"type": "websocket-proxy", "backends": [{"type": "websocket", "endpoint": {"type": "unix", "path": "router.sock"}}]}}}]}, `, 1),
			want: []string{"anonymous: {role: user}", "port: 8443", "the authid all"}, not: []string{"backends"},
		},
		"webhooks": {
			text: node(user+`, {"name": "anonymous"}`, `{"type": "web", "endpoint": {"type": "tcp", "port": 8080}, "paths": {"ws": {"type": "websocket"},
				"hooks/git": {"type": "webhook", "realm": "shop", "role": "user", "options": {"topic": "com.shop.pushed", "github_secret": "signs"}},
				"open": {"type": "webhook", "realm": "shop", "role": "anonymous", "options": {"topic": "com.shop.opened"}}}}`, ""),
			want: []string{"http: {}", "The path /hooks/git is /shop/publish/com.shop.pushed?webhook=hooks-git-webhook&format=crossbar here.",
				"authid: hooks-git-webhook", "scheme: GitHub", "uri: com.shop.pushed", "hooks-git-webhook: signs",
				"The path /open is /shop/publish/com.shop.opened?webhook&format=crossbar here."},
			not: []string{"Without counterpart"},
		},
		"permissions in YAML 1.1": {
			text: "version: 2\nworkers: [{type: router, realms: [{name: shop, roles: [{name: user, permissions: [{uri: com.shop, allow: {call: yes, publish: On, subscribe: no}}]}]}]}]",
			want: []string{"allow: [call, publish]"},
		},
		"the port with TLS": {
			text: node(user, `{"type": "websocket", "endpoint": {"type": "tcp", "port": 8080}},
				{"type": "websocket", "endpoint": {"type": "tcp", "port": 8443, "tls": {"certificate": "a", "key": "b"}}}`, ""),
			want: []string{"port: 8443", "tls: {secretName: shop-tls}", "All clients need TLS here."},
		},
		"certificate files with odd names": {
			text: node(user, `{"type": "websocket", "endpoint": {"type": "tcp", "port": 443, "tls": {"certificate": "my cert.pem", "key": "it's.key"}}}`, ""),
			want: []string{`--cert 'my cert.pem' --key 'it'\''s.key'`, "port: 8443", "service: {port: 443}"},
		},
		"a newline in the input cannot escape from a comment": {
			text: node(user, `{"type": "web\nkind: Secret", "endpoint": {"type": "tcp", "port": 1}}`, ""),
			not:  []string{"\nkind: Secret"},
		},
		"strings that YAML 1.1 reads as booleans or numbers": {
			text: node(`{"name": "on"}, {"name": "1e3"}`, web(`{"ticket": {"type": "static", "principals": {"no": {"ticket": "0123", "role": "on"}}}}`), ""),
			want: []string{`name: "on"`, `name: "1e3"`, `authid: "no"`, `"0123"`},
		},
	} {
		t.Run(name, func(t *testing.T) {
			result, _ := converted(t, c.text)
			for _, part := range c.want {
				if !strings.Contains(strings.ReplaceAll(string(result.Documents), "\n  # ", " "), part) {
					t.Errorf("%q is missing in\n%s", part, result.Documents)
				}
			}
			for _, part := range c.not {
				if strings.Contains(string(result.Documents), part) {
					t.Errorf("unexpected %q in\n%s", part, result.Documents)
				}
			}
		})
	}
}

// A file gives the same result in each text encoding.
func TestEncodings(t *testing.T) {
	plain := node(`{"name": "user", "permissions": [{"uri": "com.shop.é", "call": true}]}`, web(`{"anonymous": {"role": "user"}}`), "")
	want, _ := converted(t, plain)
	wide := func(text string, little bool) string {
		var b strings.Builder
		for _, unit := range utf16.Encode([]rune(text)) {
			if little {
				b.Write([]byte{byte(unit), byte(unit >> 8)})
			} else {
				b.Write([]byte{byte(unit >> 8), byte(unit)})
			}
		}
		return b.String()
	}
	for name, text := range map[string]string{
		"byte-order mark":          "\ufeff" + plain,
		"UTF-16":                   wide("\ufeff"+plain, true),
		"UTF-16, big-endian":       wide("\ufeff"+plain, false),
		"CRLF":                     strings.ReplaceAll(plain, "\n", "\r\n"),
		"comments":                 "// node 'one'\n/* don't\n touch */ " + strings.ReplaceAll(plain, ", ", ", // it's\n") + "// end",
		"trailing commas":          strings.NewReplacer("}", ",}", "]", ",]").Replace(plain),
		"tabs":                     "\t" + strings.ReplaceAll(plain, " ", "\t"),
		"escapes":                  strings.ReplaceAll(plain, "é", `\u00e9`),
		"escaped ASCII characters": strings.ReplaceAll(plain, "com.shop", `com\u002eshop`),
	} {
		got, err := Convert(Input{Name: "config.json", Content: []byte(text)})
		if err != nil {
			t.Errorf("%s: Convert failed: %v", name, err)
		} else if !bytes.Equal(got.Documents, want.Documents) {
			t.Errorf("%s: the result differs from that of plain UTF-8:\n%s", name, got.Documents)
		}
	}
	result, _ := converted(t, node(`{"name": "user", "permissions": [{"uri": "com.\ud83d\ude00", "call": true}]}`, "", ""))
	if !strings.Contains(string(result.Documents), "com.😀") && !strings.Contains(string(result.Documents), `com.\U0001F600`) {
		t.Errorf("want the surrogate pair converted to U+1F600, got\n%s", result.Documents)
	}
}

func TestErrors(t *testing.T) {
	many := strings.Repeat(`{"name": "r"},`, 1)
	for i := range 40 {
		many += fmt.Sprintf(`{"name": "role%d"},`, i)
	}
	for _, c := range []struct{ text, want string }{
		{"", "the file is empty"},
		{"{\"workers\": [\n\"hunter2\" 1]}", "config.json:2: this is not JSON"},
		{"workers: *hunter2", "write values that begin with '*' in quotes"},
		{"caf\xe9: 1", "config.json:1: this line is not UTF-8"},
		{"{\x00}\x00", "config.json:1: this line is not UTF-8"},
		{"{\"workers\":\n hunter2}", "config.json:2: this is not JSON, at column 2"},
		{"{'workers': []}", "double quotes"},
		{strings.Repeat("[", 1<<22), "inside one another"},
		{`{"a": 1}`, "unrecognized configuration format"},
		{`{"workers": [{"type": "container"}]}`, "no worker of type router"},
		{"{\"workers\": [{\"type\": \"router\",\n \"realms\": {\"hunter2\": {}}}]}", "config.json:2: workers[0].realms has to be a list"},
		{`{"workers": [{"type": "router", "realms": [{"roles": []}]}]}`, "workers[0].realms[0] has no name"},
		{`[{"uri": "com.leapsight.bondy"}]`, "no realm that clients can join"},
		{`{"router": {"realms": []}}`, "router.realms is empty"},
		{node(many, "", ""), "41"},
		{strings.Repeat("[", 300) + strings.Repeat("]", 300), "inside one another"},
	} {
		_, err := Convert(Input{Name: "config.json", Content: []byte(c.text)})
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.60s: %v, want %s", c.text, err, c.want)
		}
	}
}

// Secrets from the source configuration appear only in the generated Secret, never in comments or hints.
func TestSecretsStayInTheSecret(t *testing.T) {
	result, docs := converted(t, node(`{"name": "user"}`, web(`{
		"ticket": {"type": "static", "principals": {"ann": {"ticket": "hunter2-a", "role": "user"}, "b c": {"ticket": "hunter2-b", "role": "user"}, "dan": {"ticket": "hunter2-d", "role": "none"}}},
		"wampcra": {"type": "static", "users": {"eve": {"secret": "hunter2-e", "role": "user", "salt": "x", "iterations": 1}}},
		"scram": {"type": "static", "principals": {"ann": {"role": "user", "salt": "00112233445566778899aabbccddeeff", "iterations": 4096, "memory": 512, "kdf": "argon2id-13", "stored-key": "hunter2-s", "server-key": "hunter2-t"}}},
		"other": {"key": "hunter2-o"}}`), `, "components": [{"type": "class", "classname": "a.B", "realm": "shop", "role": "user", "extra": {"password": "hunter2-x"}}]`))
	before, _, _ := strings.Cut(string(result.Documents), "stringData:")
	if strings.Contains(before, "hunter2") || strings.Contains(strings.Join(result.Hints, "\n"), "hunter2") {
		t.Errorf("a secret is among the comments or hints:\n%s\n%s", before, result.Hints)
	}
	secret, _ := docs.Secret("", "shop-people")
	if string(secret["ann"]) != "hunter2-a" || string(secret["ann-stored"]) != "hunter2-s" {
		t.Errorf("the Secret has the keys %v, want ann and ann-stored with the original values", slices.Sorted(maps.Keys(secret)))
	}
}

// No input makes the conversion panic.
func FuzzConvert(f *testing.F) {
	f.Add([]byte(node(`{"name": "user", "permissions": [{"uri": "*", "call": true}]}`, web(`{"ticket": {"type": "dynamic", "authenticator": "a.b", "authenticator-realm": "c"},
		"wampcra": {"type": "static", "users": {"ann": {"secret": "two", "role": "user"}}}, "anonymous": {"role": "user"}}`), `, "components": [{"realm": "shop", "role": "user"}]`)))
	f.Add([]byte(`[{"uri": "com.shop", "users": [{"username": "ann", "password": "x"}], "grants": [{"roles": "all", "uri": "*", "permissions": ["wamp.call"]}]}]`))
	f.Add([]byte(`{"websocket": {"address": ":80"}, "router": {"realms": [{"uri": "a", "anonymous_auth": true, "event_history": [{"topic": "a"}]}]}}`))
	f.Fuzz(func(t *testing.T, content []byte) {
		result, err := Convert(Input{Name: "config.json", Content: content})
		if (err == nil) != (result != nil) {
			t.Errorf("Convert() = %+v, %v, want either a result or an error", result, err)
		}
	})
}

func TestNames(t *testing.T) {
	n, valid := objectNames(), regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`)
	taken := map[string]string{}
	for _, uri := range []string{
		"com.shop", "com.Shop", "com.shop_", "com._shop", "com-shop", "com.shop.", "com..shop", "店", "棚", "", "-", "a.-b", "a-.b",
		strings.Repeat("x", 255), strings.Repeat("x", 254) + "y", "Größe",
	} {
		name := n.nameFor(uri)
		if other, ok := taken[name]; ok || !valid.MatchString(name) || len(name) > 253 {
			t.Errorf("nameFor(%q) = %q (already used for %q), want a valid, unique name", uri, name, other)
		}
		if taken[name] = uri; n.nameFor(uri) != name {
			t.Errorf("nameFor(%q) returned a different name the second time", uri)
		}
	}
	for realm, want := range map[string]string{"realm1": "wamp", "com.example.Shop_1": "shop-1", "42": "wamp", "店": "wamp", strings.Repeat("z", 60): strings.Repeat("z", 40)} {
		if got := clusterName(realm); got != want || !validClusterName.MatchString(got) {
			t.Errorf("the cluster of %s is called %q, want %q", realm, got, want)
		}
	}
	for realm, want := range map[string]string{"my shop": "my-shop", "wamp.x": "realm.wamp.x", "a..b.": "a.b", "#": "-"} {
		if got := realmURI(realm); got != want || !validURI(got) {
			t.Errorf("%q becomes the realm %q, want %q", realm, got, want)
		}
	}
}

func TestBondy(t *testing.T) {
	result, docs := converted(t, `[
		{"uri": "com.base", "is_prototype": true, "authmethods": ["wampcra", "password"], "groups": [{"name": "staff"}],
		 "sources": [{"usernames": "all", "authmethod": "wampcra", "cidr": "0.0.0.0/0"}, {"usernames": ["ben"], "authmethod": "password", "cidr": "0.0.0.0/0"}],
		 "grants": [{"roles": ["staff"], "uri": "com.shop.", "match": "prefix", "permissions": ["wamp.call"]},
			{"roles": ["staff"], "resources": [{"uri": "com..stock", "match": "wildcard"}], "permissions": ["wamp.subscribe", "bondy.issue"]}]},
		{"uri": "com.people", "is_sso_realm": true, "users": [{"username": "ben", "password": "of ben"}]},
		{"uri": "com.shop", "prototype_uri": "com.base", "sso_realm_uri": "com.people", "private_keys": ["hunter2"],
		 "sources": [{"usernames": ["ann"], "authmethod": "password", "cidr": "0.0.0.0/0"}],
		 "users": [{"username": "ann", "aliases": ["anna"], "password": "of ann", "groups": ["staff"]}, {"username": "ben", "groups": ["staff"], "sso_realm_uri": "com.people"},
			{"username": "carl", "password": "x", "enabled": false}, {"username": "dora"}],
		 "grants": [{"roles": ["ben"], "resources": "any", "permissions": ["wamp.publish"]}]}]`)
	if len(docs.Realms) != 1 {
		t.Fatalf("got %d realms, want 1", len(docs.Realms))
	}
	realm := docs.Realms[0]
	roles := map[string]string{}
	for _, p := range realm.Spec.Principals {
		roles[p.AuthID] = p.Role
		if ticket := p.AuthID != "ben"; (p.Ticket != nil) != ticket && p.AuthID != "anna" || p.WampCRA == nil {
			t.Errorf("%s logs in with %+v, want WAMP-CRA for all users, and a ticket for ann but not for ben", p.AuthID, p)
		}
	}
	if want := map[string]string{"ann": "staff", "anna": "staff", "ben": "ben"}; !maps.Equal(roles, want) {
		t.Errorf("the roles are %v, want %v", roles, want)
	}
	var of *v1alpha1.Role
	for i := range realm.Spec.Roles {
		if realm.Spec.Roles[i].Name == "ben" {
			of = &realm.Spec.Roles[i]
		}
	}
	if got := fmt.Sprint(of.Permissions); !strings.Contains(got, "{com.shop. prefix [call publish] Always}") || !strings.Contains(got, "{ prefix [publish] Always}") {
		t.Errorf("ben has the permissions %s, want his own grant merged with those of his group", got)
	}
	text := string(result.Documents)
	for _, part := range []string{"the realm com.base, a prototype", "dora is left out", "carl is left out", "bondy.issue", "Differs from Bondy", "private_keys"} {
		if !strings.Contains(strings.ReplaceAll(text, "\n  # ", " "), part) {
			t.Errorf("%q is missing in\n%s", part, text)
		}
	}
	if strings.Contains(text, "hunter2") {
		t.Error("a private key is in the result")
	}
}

func TestNexus(t *testing.T) {
	result, docs := converted(t, `{"websocket": {"address": ":8080", "cert_file": "a.crt", "key_file": "a.key", "allow_origins": ["*.example.com", "https://shop.example.com"]},
		"router": {"realm_template": {"anonymous_auth": true}, "realms": [{"uri": "a", "anonymous_auth": true, "enable_meta_kill": true}, {"uri": "b"}]}}`)
	if a := docs.Realms[0]; a.Spec.Anonymous == nil || len(a.Spec.Roles[0].Permissions) != 6 || len(a.Spec.Roles[0].Permissions[0].Allow) != 4 {
		t.Errorf("the realm a is %+v, want anonymous access and 6 permissions, the first with 4 actions", a.Spec)
	}
	if b := docs.Realms[1]; b.Spec.Anonymous != nil {
		t.Errorf("the realm b is %+v, want no anonymous access", b.Spec)
	}
	for _, part := range []string{"--cert a.crt --key a.key", "https://*.example.com", "realm_template", "Add principals", "its own address as Origin"} {
		if !strings.Contains(string(result.Documents), part) {
			t.Errorf("%q is missing in\n%s", part, result.Documents)
		}
	}
}

func TestNexusTemplateAlone(t *testing.T) {
	result, docs := converted(t, `{"websocket": {"address": ":8080"}, "router": {"realm_template": {"anonymous_auth": true}}}`)
	if len(docs.Realms) != 1 || docs.Realms[0].Spec.Anonymous == nil || !bytes.Contains(result.Documents, []byte("made of realm_template")) {
		t.Errorf("want one realm with the template's access, and a comment:\n%s", result.Documents)
	}
}

func TestBondyRealmOverridesItsPrototype(t *testing.T) {
	result, docs := converted(t, `[
		{"uri": "base", "is_prototype": true, "security_enabled": false, "allow_connections": false},
		{"uri": "closed", "prototype_uri": "base"},
		{"uri": "open", "prototype_uri": "base", "allow_connections": true},
		{"uri": "secured", "prototype_uri": "base", "allow_connections": true, "security_enabled": true, "groups": [{"name": "staff"}]}]`)
	permissions := map[string]int{}
	for _, r := range docs.Realms {
		permissions[r.Spec.Realm] = len(r.Spec.Roles[0].Permissions)
	}
	if want := map[string]int{"open": 7, "secured": 0}; !maps.Equal(permissions, want) {
		t.Errorf("permissions by realm: %v, want %v\n%s", permissions, want, result.Documents)
	}
}

func TestCrossbarBridgeOptionsAreNamed(t *testing.T) {
	result, _ := converted(t, node(`{"name": "cron"}`, `{"type": "web", "endpoint": {"type": "tcp", "port": 8080}, "paths": {"notify": {
		"type": "publisher", "realm": "shop", "role": "cron",
		"options": {"key": "k", "secret": "s", "debug": true, "post_body_limit": 100, "require_tls": true}}}}`, ""))
	if want := "of the path /notify: post_body_limit."; !bytes.Contains(result.Documents, []byte(want)) {
		t.Errorf("want %q in:\n%s", want, result.Documents)
	}
}

func TestCrossbarSaltedSecrets(t *testing.T) {
	const key = "RyxIBlcHeAO+pBfKFVQHtg==" // computed with Python's hashlib.pbkdf2_hmac
	for secret, want := range map[string]string{key: key, "from the environment": key, "${SHOP_SECRET}": key, "${UNSET}": ""} {
		_, docs := converted(t, node(`{"name": "user"}`, web(`{"wampcra": {"type": "static", "users": {
			"ann": {"secret": "`+secret+`", "role": "user", "salt": "pepper", "iterations": 100, "keylen": 16}}}}`), ""))
		ref := docs.Realms[0].Spec.Principals[0].WampCRA.SecretRef
		if values, _ := docs.Secret(docs.Realms[0].Namespace, ref.Name); string(values[ref.Key]) != want {
			t.Errorf("the secret %q is stored as %q, want %q", secret, values[ref.Key], want)
		}
	}
}

func TestEachHostedProgramMustReconnectOrExit(t *testing.T) {
	result, _ := converted(t, `{"version": 2, "workers": [
		{"type": "router", "realms": [{"name": "shop", "roles": [{"name": "backend"}]}],
		 "transports": [{"type": "websocket", "endpoint": {"type": "tcp", "port": 8080}}],
		 "components": [{"type": "class", "classname": "shop.Embedded", "realm": "shop", "role": "backend"}]},
		{"type": "container", "components": [{"type": "class", "classname": "shop.Contained", "realm": "shop"}]},
		{"type": "guest", "id": "coordinator", "executable": "python3"}]}`)
	for _, program := range []string{"shop.Embedded", "shop.Contained", "coordinator"} {
		if !slices.ContainsFunc(result.Hints, func(hint string) bool {
			return strings.Contains(hint, program) && strings.Contains(hint, "reconnect or exit")
		}) {
			t.Errorf("no advice for %s in %q", program, result.Hints)
		}
	}
}
