package main

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// manifest returns a document of five lines. Its metadata is in the fourth, and its spec in the fifth.
func manifest(kind, metadata, spec string) string {
	return "---\napiVersion: wamp-operator.io/v1alpha1\nkind: " + kind + "\nmetadata: {" + metadata + "}\nspec: {" + spec + "}\n"
}

// checkOutput runs check, and returns its output followed by its error.
func checkOutput(t *testing.T, args ...string) (output string, failed bool) {
	t.Helper()
	var out strings.Builder
	err := run(t.Context(), &out, append([]string{"check"}, args...)...)
	if err != nil {
		out.WriteString("error: " + err.Error())
	}
	return out.String(), err != nil
}

// Each input is valid for an earlier release, and needs a step of the changelog. check names the step with file and line, and has no
// finding once it is taken.
func TestCheckNamesUpgradeSteps(t *testing.T) {
	const (
		inShop   = "clusterRef: {name: wamp, namespace: shop}, realm: shop, "
		guests   = "anonymous: {role: guest}, roles: [{name: guest}]"
		ownURIs  = "roles: [{name: user, permissions: [{uri: 'com.{authid}.', match: prefix, allow: [call]}]}]"
		egress   = "egress: {allow: [{host: pay.test}]}"
		loopback = "admin: {listen: '127.0.0.1:9090'}\n"
		local    = loopback + "cluster: {name: shop, gossip: '127.0.0.1:7946', links: '127.0.0.1:7947'}"
		peers    = "apiVersion: wamp-operator.io/v1alpha1\nkind: RouterPeers\nreplicas: 3\n"
	)
	cluster := func(spec string) string { return manifest("WampCluster", "name: wamp, namespace: shop", spec) }
	shop := func(spec string) string { return manifest("WampRealm", "name: shop, namespace: shop", inShop+spec) }
	procedure := func(spec string) string {
		return manifest("WampProcedure", "name: pay, namespace: shop", inShop+"uri: com.pay, "+spec)
	}
	service := func(spec string) string {
		return manifest("WampService", "name: pay, namespace: shop", inShop+"procedures: [{uri: com.pay}], "+spec)
	}
	open := shop(guests)
	for _, c := range []struct {
		name string
		// documents is wamp.yaml. If router is set, it is the rest of router.yaml from line 4 on, and check gets --config.
		documents, router, peers string
		// want matches the finding.
		want  string
		fails bool
		// The step replaces from with to in all files, and writes newPeers if that is set.
		from, to, newPeers string
	}{
		{
			name: "the stored policy Available", documents: cluster("partitionPolicy: Available") + open,
			want: `note: \S+wamp.yaml:5: spec.partitionPolicy: .*follows Majority.*loses 2 of its 3 routers.*set AllSides`,
			from: "Available", to: "AllSides",
		},
		{
			name: "two replicas", documents: cluster("replicas: 2") + open,
			want: `warning: \S+wamp.yaml:5: spec.replicas: two routers have no partitionPolicy, so both sides`,
			from: "replicas: 2", to: "replicas: 2, partitionPolicy: Majority",
		},
		{
			name: "two stored replicas", documents: cluster("replicas: 2, partitionPolicy: Available") + open,
			want: `warning: \S+wamp.yaml:5: spec.replicas: two routers have no partitionPolicy, so both sides`,
			from: "Available", to: "AllSides",
		},
		{
			name: "two standalone routers", documents: open, router: local, peers: strings.Replace(peers, "3", "2", 1),
			want: `warning: \S+peers.yaml:3: replicas: two routers have no partitionPolicy`,
			from: "replicas: 2", to: "replicas: 3",
		},
		{
			name: "an autoscaler that can scale to two routers",
			documents: cluster("") + open + `---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: routers}
spec: {minReplicas: 1, maxReplicas: 5, scaleTargetRef: {kind: WampCluster, name: wamp}}`,
			want: `note: \S+wamp.yaml:15: spec.minReplicas: scaled to two routers.*set minReplicas: 3`,
			from: "minReplicas: 1", to: "minReplicas: 3",
		},
		{
			name: "no peers file and no WampCluster", documents: open, router: local,
			want: `error: \S+router.yaml:5: cluster: the number of routers .* write peers.yaml`, fails: true,
			newPeers: peers,
		},
		{
			name: "no peers file", documents: cluster("") + open, router: local,
			want:     `note: \S+router.yaml:5: cluster: without peers.yaml.*half of the WampCluster's 3 replicas`,
			newPeers: peers,
		},
		{
			name:      "a procedure that is not idempotent in a service that is",
			documents: procedure("invoke: first, idempotent: false") + service("idempotent: true") + open,
			want:      `note: \S+wamp.yaml:5: spec.idempotent: this false overrides the true of WampService pay: leave the field out`,
			from:      ", idempotent: false", to: "",
		},
		{
			name:      "a procedure without reroute in a service that has it",
			documents: procedure("invoke: first, reroute: false") + service("reroute: true") + open,
			want:      `note: \S+wamp.yaml:5: spec.reroute: this false overrides the true of WampService pay: leave the field out`,
			from:      ", reroute: false", to: "",
		},
		{
			name: "an HTTP service with retries", documents: procedure("invoke: random, http: {url: 'https://pay.test', retries: 5}") + cluster(egress) + open,
			want: `note: \S+wamp.yaml:5: spec.http: a 503 without Retry-After is not retried.*send that header`,
			from: "invoke: random", to: "invoke: random, idempotent: false",
		},
		{
			name: "an HTTP service with reroute", documents: procedure("invoke: random, http: {url: 'https://pay.test'}, reroute: true") + cluster(egress) + open,
			want: `note: \S+wamp.yaml:5: spec.http: a 503 without Retry-After is not retried.*set idempotent: true`,
			from: "invoke: random", to: "invoke: random, idempotent: true",
		},
		{
			name: "an anonymous realm behind a load balancer without TLS", documents: open + cluster("service: {type: LoadBalancer}"),
			want: `note: \S+wamp.yaml:5: spec.anonymous: a page at http:// .*list its origin in spec.listener.webSocket.allowedOrigins`,
			from: "LoadBalancer}", to: "LoadBalancer}, listener: {webSocket: {allowedOrigins: ['http://shop.example.com']}}",
		},
		{
			name: "POD_NAMESPACE of another namespace", documents: cluster("pod: {env: [{name: POD_NAMESPACE, value: other}]}") + open,
			want: `warning: \S+wamp.yaml:5: spec.pod.env\[0\]: a router stays unready.*rename the variable`,
			from: "value: other", to: "value: shop",
		},
		{
			name:      "POD_NAMESPACE from another source",
			documents: cluster("pod: {env: [{name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: spec.serviceAccountName}}}]}") + open,
			want:      `note: \S+wamp.yaml:5: spec.pod.env\[0\]: a router stays unready.*rename the variable`,
			from:      "spec.serviceAccountName", to: "metadata.namespace",
		},
		{
			name: "a procedure of another namespace", documents: manifest("WampProcedure", "name: pay, namespace: team", inShop+"uri: com.pay") + open,
			want: `note: \S+wamp.yaml:2: team/pay is not served.*add it to spec.procedureNamespaces of WampRealm shop/shop`, fails: true,
			from: guests, to: guests + ", procedureNamespaces: [team]",
		},
		{
			name: "a service of another namespace", documents: manifest("WampService", "name: pay, namespace: team", inShop+"procedures: [{uri: com.pay}]") + open,
			want: `note: \S+wamp.yaml:2: team/pay is not served.*add it to spec.procedureNamespaces of WampRealm shop/shop`, fails: true,
			from: guests, to: guests + ", procedureNamespaces: [team]",
		},
		{
			name: "no cluster key", documents: open, router: loopback + "cluster: {name: shop}", peers: peers,
			want: `error: \S+router.yaml:5: cluster.keyFile: .*openssl rand -base64 32`, fails: true,
			from: "cluster: {name: shop", to: "cluster: {name: shop, keyFile: key",
		},
		{
			name: "no administration token", documents: open, router: "admin: {listen: ':9090'}",
			want: `note: \S+router.yaml:4: admin.tokenFile: .*401.*set admin.tokenFile`,
			from: "':9090'", to: "':9090', tokenFile: key",
		},
		{
			name:      "issuers with one prefix",
			documents: shop("roles: [{name: user}], tokens: [{issuer: 'https://a.test', audience: a, role: user}, {issuer: 'https://b.test', audience: b, role: user}]"),
			want:      `warning: \S+wamp.yaml:5: spec.tokens\[1\]: tokens of https://b.test are refused.*its own authidPrefix`,
			from:      "audience: b", to: "audience: b, authidPrefix: 'b:'",
		},
		{
			name: "an authenticator beside an issuer",
			documents: shop("roles: [{name: user}], tokens: [{issuer: 'https://a.test', audience: a, role: user}], " +
				"authenticators: [{methods: [ticket], procedure: com.login}]"),
			want: `warning: \S+wamp.yaml:5: spec.authenticators\[0\]: log-ins by the authenticator are refused.*add "https://a.test authenticators"`,
			from: "name: shop, namespace: shop", to: "name: shop, namespace: shop, annotations: {wamp-operator.io/same-users: 'https://a.test authenticators'}",
		},
		{
			name: "issuers with one attribute",
			documents: shop("roles: [{name: user}], tokens: [{issuer: 'https://a.test', audience: a, role: user, attributes: {claims: {tenant: org}}}, " +
				"{issuer: 'https://b.test', audience: b, role: user, authidPrefix: 'b:', attributes: {claims: {tenant: firm}}}]"),
			want: `warning: \S+wamp.yaml:5: spec.tokens\[1\]: tokens of https://b.test are refused.*the same tenant.*its own attribute`,
			from: "tenant: firm", to: "partner: firm",
		},
		{
			name: "a principal's attribute with a dot",
			documents: shop(strings.Replace(ownURIs, "authid", "attribute:tenant", 1) +
				", principals: [{authid: john, role: user, certificate: {names: [john]}, attributes: {values: {tenant: acme.eu}}}]"),
			want: `warning: \S+wamp.yaml:5: spec.principals\[0\].attributes: .*cannot log in.*use values without dots`,
			from: "acme.eu", to: "acme-eu",
		},
		{
			name: "a principal with a dot", documents: shop(ownURIs + ", principals: [{authid: john.doe, role: user, certificate: {names: [john]}}]"),
			want: `warning: \S+wamp.yaml:5: spec.principals\[0\].authid: .*cannot log in.*use an authid without dots`,
			from: "john.doe", to: "john",
		},
		{
			name: "email addresses as authids", documents: shop(ownURIs + ", tokens: [{issuer: 'https://a.test', audience: a, role: user, authidClaim: email}]"),
			want: `warning: \S+wamp.yaml:5: spec.tokens\[0\].authidClaim: .*cannot log in.*use a claim without dots`,
			from: "email", to: "sub",
		},
		{
			name: "an authenticator of a third namespace",
			documents: manifest("WampRealm", "name: shop, namespace: team", inShop+"authenticators: [{methods: [ticket], procedure: com.login, realm: accounts}]") +
				manifest("WampRealm", "name: accounts, namespace: staff",
					"clusterRef: {name: wamp, namespace: shop}, realm: accounts, authGrants: [{procedure: com.login, namespaces: [team]}], "+guests),
			want: `note: \S+wamp.yaml:2: team/shop is served only in part.*add staff/accounts to the annotation wamp-operator.io/auth-realms`, fails: true,
			from: "namespace: team", to: "namespace: team, annotations: {wamp-operator.io/auth-realms: staff/accounts}",
		},
		{
			name: "TLS only in the WampCluster", documents: cluster("listener: {tls: {secretName: tls}}") + open, router: loopback,
			want: `error: \S+router.yaml:1: tls: WampCluster wamp has spec.listener.tls.*set tls.certFile`, fails: true,
			from: "listener: {tls: {secretName: tls}}", to: "",
		},
		{
			name: "an unspecified advertised address", documents: open, router: loopback + "cluster: {name: shop, keyFile: key, advertise: 0.0.0.0}", peers: peers,
			want: `error: \S+router.yaml:5: cluster.advertise: .*write an IP address that the other routers can reach`, fails: true,
			from: "0.0.0.0", to: "192.0.2.1",
		},
		{
			name: "a low GOMEMLIMIT", documents: cluster("pod: {resources: {limits: {memory: 1Gi}}, env: [{name: GOMEMLIMIT, value: 256MiB}]}") + open,
			want: `note: \S+wamp.yaml:5: spec.pod.env\[0\]: routers refuse connections .* GOMEMLIMIT \(256MiB\).*remove the variable, or raise it`,
			from: "256MiB", to: "900MiB",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			check := func(step *strings.Replacer, peers string) (string, bool) {
				folder := t.TempDir()
				write := func(name, content string) string {
					path := filepath.Join(folder, name)
					must.Succeed(t, os.WriteFile(path, []byte(step.Replace(content)), 0o600))
					return path
				}
				documents := write("wamp.yaml", c.documents)
				if c.router == "" {
					return checkOutput(t, "--external-secrets", "-f", documents)
				}
				write("key", "MDEyMzQ1Njc4OWFiY2RlZg==")
				if peers != "" {
					write("peers.yaml", peers)
				}
				const head = "apiVersion: wamp-operator.io/v1alpha1\nkind: RouterConfiguration\ndocuments: [wamp.yaml]\n"
				return checkOutput(t, "--config", write("router.yaml", head+c.router))
			}
			output, failed := check(strings.NewReplacer(), c.peers)
			if failed != c.fails || !regexp.MustCompile(c.want).MatchString(output) {
				t.Errorf("check has failed = %t, want %t and a finding that matches %s:\n%s", failed, c.fails, c.want, output)
			}
			output, failed = check(strings.NewReplacer(c.from, c.to), cmp.Or(c.newPeers, c.peers))
			if failed || anyFinding.MatchString(unrelatedNote.ReplaceAllString(output, "")) {
				t.Errorf("after the step, check has failed = %t, want success and no finding:\n%s", failed, output)
			}
		})
	}
}

var (
	anyFinding = regexp.MustCompile(`(?m)^(note|warning): `)
	// unrelatedNote matches the notes about parts of the input that check does not read.
	unrelatedNote = regexp.MustCompile(`note: .*(routers use only|routers do not read that kind|until the operator has fetched).*`)
)

func TestExamplesHaveNoUnwantedEffects(t *testing.T) {
	checked := 0
	visit := func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(path) != ".yaml" {
			return err
		}
		var notes []string
		if cfg, err := config.LoadRouter(path); err == nil {
			notes = config.RouterNotes(path, cfg)
			checked++
		} else if docs, err := config.LoadDocuments([]string{path}); err == nil { // other files belong to other tools
			notes = docs.Notes
			checked++
		}
		if len(notes) > 0 {
			t.Errorf("check prints the notes %q, want none", notes)
		}
		return nil
	}
	for _, root := range []string{"../../examples", "../../config/samples"} {
		must.Succeed(t, filepath.WalkDir(root, visit))
	}
	if checked < 30 {
		t.Errorf("checked %d files, want at least 30", checked)
	}
}
