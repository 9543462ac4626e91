package convert

import (
	"strings"
	"testing"
)

func TestResultIsTheStricterOne(t *testing.T) {
	t.Parallel()
	const (
		all    = `permissions: [{uri: "*", allow: {call: true}}]`
		shop   = `{name: shop, roles: [{name: anonymous, ` + all + `}]}`
		ann    = `auth: {ticket: {principals: {ann: {ticket: hunter2, role: anonymous}}}}`
		public = `{type: websocket, endpoint: {port: 8080}}`
		closed = `{type: websocket, endpoint: {port: 8080}, auth: {ticket: {}}}`
		open   = "anonymous: {role"
		grants = `grants: [{roles: all, uri: "*", permissions: [wamp.call]}]`
	)
	worker := func(realm, transports, more string) string {
		return "\n- {type: router, realms: [" + realm + "], transports: [" + transports + "], " + more + "}"
	}
	one := func(transports string) string { return "workers:" + worker(shop, transports, "") }
	at := func(endpoint, more string) string {
		return `{type: websocket, endpoint: {` + endpoint + `}, ` + more + `}`
	}
	role := func(fields string) string {
		return "workers:" + worker(`{name: shop, roles: [{`+fields+`}]}`, public, "")
	}
	bridge := func(options string) string {
		return one(`{type: web, endpoint: {port: 80}, paths: {p: {type: publisher, realm: shop, role: anonymous, options: {key: k, secret: hunter2, ` + options + `}},
  c: {type: caller, realm: shop, role: anonymous, options: {key: k, secret: two}}}}`)
	}
	proxy := func(routes string) string {
		return "workers:" + worker(`{name: shop, roles: [{name: user}, {name: admin}]}`, "", "") + "\n- {type: proxy, routes: {shop: {" + routes +
			"}}, transports: [" + at("port: 80", "auth: {ticket: {type: dynamic, authenticator: com.login}}") + "]}"
	}
	for name, c := range map[string]struct{ text, has, lacks, hint string }{
		"anonymous access on a private port":         {one(at("port: 9000, interface: 10.0.0.5", "") + "," + closed), "port: 8080", open, "port 9000 had the role anonymous"},
		"anonymous access on the second public port": {one(closed + "," + at("port: 9000", "")), "", open, "port 9000 had the role anonymous"},
		"anonymous access on the first public port":  {one(at("port: 9000", "") + "," + closed), open, "", "which port 8080 did not"},
		"ticket on a localhost port":                 {one(public + "," + at("port: 9000, interface: localhost", ann)), "authid: ann", "hunter2", "new secret"},
		"client certificates":                        {one(public + "," + at("port: 8443, tls: {ca_certificates: [ca.crt]}", "")), "clientAuth: Require", "> ca.crt", "need a certificate"},
		"certificate chain":                          {one(at("port: 8443, tls: {certificate: tls.crt, chain_certificates: [b]}", "")), "--cert <(cat tls.crt b)", "> tls.crt", ""},
		"Unix socket":                                {one(at("type: unix, path: s", "")), "", open, "the Unix socket s had the role"},
		"loopback":                                   {one(at("port: 8080, interface: 127.0.0.1", "options: {max_message_size: 4096}")), "messageSize: 4Ki", "", "shop-client=true"},
		"anonymous access only on loopback":          {one(at("port: 8080, interface: 127.0.0.1", "")), "", open, "write the address 0.0.0.0"},
		"ticket only on a private port":              {one(at("port: 8080, interface: 10.0.0.5", ann)), "authid: ann", "hunter2", "new secret"},
		"authenticator only on loopback":             {one(at("port: 8080, interface: '::1'", "auth: {anonymous: {type: dynamic, authenticator: com.login}}")), "", "procedure: com.login", "Only port 8080 asked"},
		"nexus, anonymous on loopback":               {"websocket: {address: 'localhost:8080'}\nrouter: {realms: [{uri: shop, anonymous_auth: true}]}", "name: anonymous", open, "had the role anonymous"},
		"nexus, no listener":                         {"router: {realms: [{uri: shop, anonymous_auth: true}]}", "name: anonymous", open, "had the role anonymous"},
		"anonymous access only in a VPN":             {one(at("port: 8080, interface: 100.101.102.103", "")), "", open, "write the address 0.0.0.0"},
		"Bondy, cidr": {`{uri: shop, users: [{username: ann, password: hunter2}], sources: [{usernames: all, authmethod: password, cidr: 127.0.0.0/8}], ` + grants + `}`,
			"", "hunter2", "only from 127.0.0.0/8"},
		"empty auth":                           {one(at("port: 8080", "auth: {}")), open, "", ""},
		"origins":                              {one(public + "," + at("port: 81", `options: {allowed_origins: ["https://*"]}`)), "", `["*"]`, `"https://*" is left out`},
		"disabled worker":                      {one(closed) + worker(shop, public, "options: {disabled: true}"), "", open, "workers[1] is left out"},
		"two workers with the same realm name": {one(closed) + worker(shop, at("port: 81", ann), ""), "realm: shop-2", "", "change the name"},
		"equal workers":                        {one(public) + worker(shop, public, ""), open, "shop-2", ""},
		"unknown backend":                      {one(`{type: web, endpoint: {port: 80}, paths: {ws: {type: websocket-proxy}}}`), "", open, "is left out"},
		"proxy, all roles":                     {proxy("user: a, admin: a"), "procedure: com.login", "", ""},
		"proxy, some roles":                    {proxy("user: a"), "", "procedure: com.login", "had no route for the role admin"},
		"no remove_callee": {role(`name: a, permissions: [{uri: "*", allow: {call: true}}, {uri: wamp.registration.remove_callee}]`),
			"{uri: wamp.registration.switchover, allow: []}", "rebalance", ""},
		"trusted role":                            {one(at("port: 80", strings.Replace(ann, "anonymous", "trusted", 1))), "name: trusted", "", ""},
		"principal without a role":                {one(at("port: 80", strings.Replace(ann, ", role: anonymous", "", 1))), "", "hunter2", "ann is left out"},
		"renamed role":                            {role("name: Shop Client"), "", "", "is called Shop-Client"},
		"no permissions":                          {role("name: a, permissions: [], allow-by-default: true"), "", "call", ""},
		"two components with the same class name": {"workers:" + worker(shop, public, "components: [{classname: a.App, realm: shop}, {classname: b.App, realm: shop}]"), "", "", "as app-2 "},
		"bridge secrets":                          {bridge(""), "{name: shop-people, key: k-call}", "wampcra", "/shop/publish"},
		"bridge addresses":                        {bridge("require_ip: [10.0.0.0/8]"), "", "hunter2", "new secret"},
		"Bondy, no sources":                       {`{uri: shop, users: [{username: ann, password: hunter2}], ` + grants + `}`, "", open, "no client can join"},
		"nexus, loopback":                         {"websocket: {address: '127.0.0.1:8080'}\nrouter: {realms: [{uri: shop}]}", "podSelector", "", "shop-client=true"},
	} {
		t.Run(name, func(t *testing.T) {
			result, _ := converted(t, "---\n"+c.text)
			text, hints := string(result.Documents), strings.Join(result.Hints, "\n")
			if !strings.Contains(text, c.has) || c.lacks != "" && strings.Contains(text, c.lacks) || !strings.Contains(hints, c.hint) {
				t.Errorf("want %q without %q, and the hint %q:\n%s\n%s", c.has, c.lacks, c.hint, text, hints)
			}
		})
	}
	_, err := Convert(Input{Content: []byte(role("name: a, permissions: [{uri: a., match: Prefix}]"))})
	if err == nil || !strings.Contains(err.Error(), "permissions[0].match has to be") {
		t.Errorf("Convert() with match: Prefix = %v, want an error about permissions[0].match", err)
	}
}

func TestChangedMessageSizeIsReported(t *testing.T) {
	for size, want := range map[string]bool{"0": false, "1": true, "1023": true, "1024": false, "16777216": false, "16777217": true} {
		result, _ := converted(t, `---
workers:
- type: router
  realms: [{name: shop}]
  transports: [{type: websocket, endpoint: {port: 8080}, options: {max_message_size: `+size+`}}]`)
		if got := strings.Contains(strings.Join(result.Hints, "\n"), "spec.limits.messageSize"); got != want {
			t.Errorf("%s bytes: the hints are %q, want a hint about messageSize: %v", size, result.Hints, want)
		}
	}
}
