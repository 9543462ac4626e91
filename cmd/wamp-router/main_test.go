package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/internal/testing/testport"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// runMainVariable names the environment variable that makes the test binary run as wamp-router.
const runMainVariable = "WAMP_ROUTER_TEST_MAIN"

func TestMain(m *testing.M) {
	if os.Getenv(runMainVariable) != "" {
		main()
		return
	}
	// Ignore memberlist's probe goroutine. Shutdown does not wait for it, and it ends at its own timeout.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"))
}

func run(ctx context.Context, out io.Writer, args ...string) error {
	cmd := command()
	cmd.SetArgs(args)
	cmd.SetOut(out)
	cmd.SetErr(out)
	return cmd.ExecuteContext(ctx)
}

func file(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

const realm = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: wamp}
  realm: realm1
  anonymous: {role: guest}
  roles: [{name: guest}]
`

// Common mistakes in arguments and files produce errors that say how to correct them.
func TestMistakes(t *testing.T) {
	bad := file(t, "bad.yaml", strings.Replace(realm, "realm:", "relm:", 1))
	config := file(t, "router.yaml", "apiVersion: wamp-operator.io/v1alpha1\nkind: RouterConfiguration\nlisten: 8080\n")
	tabs := file(t, "tabs.yaml", strings.Replace(realm, "  realm:", "\trealm:", 1))
	latin := file(t, "latin.yaml", strings.Replace(realm, "{name: guest}", "{name: guest} # caf\xe9", 1))
	wide := file(t, "wide.yaml", "k\x00i\x00n\x00d\x00")
	limits := file(t, "router.yaml", "apiVersion: wamp-operator.io/v1alpha1\nkind: RouterConfiguration\nlimits: {messageSize: 32Mi}\n")
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"serve"}, "serve needs --config FILE"},
		{[]string{"serve", "--config", config}, `router.yaml:3: listen: "8080" is not an address: write ":8080"`},
		{[]string{"serve", "--config", "/none"}, "/none: cannot be read"},
		{[]string{"check"}, "check needs -f FILE"},
		{[]string{"check", "-f", bad}, "bad.yaml:6: spec.relm: unknown field; did you mean realm?"},
		{[]string{"check", "-f", tabs}, "tabs.yaml:6: this line is indented with a tab: YAML takes spaces alone"},
		{[]string{"check", "--config", tabs}, "tabs.yaml:6: this line is indented with a tab"},
		{[]string{"check", "-f", latin}, "latin.yaml:8: this line is not UTF-8 text: save the file as UTF-8"},
		{[]string{"check", "-f", wide}, "wide.yaml:1: this line is not UTF-8 text: save the file as UTF-8"},
		{[]string{"dev", "-f", bad}, "bad.yaml:6: spec.relm: unknown field"},
		{[]string{"dev", "--listen", "8080"}, "write host:port"},
		{[]string{"dev", "--listen", "127.0.0.1:65530"}, "write a number from 0 to 65505"},
		{[]string{"dev", "--replicas", "0"}, "from 1 to 64"},
		{[]string{"dev", "--replicas", "65"}, "from 1 to 64"},
		{[]string{"convert", filepath.Dir(bad)}, "is a folder: name the file in it, for example "},
		{[]string{"start"}, "Did you mean this?\n\tserve"},
		{[]string{"serve", config}, "serve takes no arguments: write --config " + config},
		{[]string{"check", bad}, "check takes no arguments: write -f " + bad},
		{[]string{"credential", "scram"}, "scram needs the authid of one principal, for example: wamp-router credential scram alice"},
		{[]string{"dev", "--replicas", "x"}, `invalid argument "x" for "--replicas" flag: write a whole number from 1 to 64`},
		{[]string{"check", "--config", limits}, `router.yaml:3: limits.messageSize: "32Mi" is not valid: must be between 1Ki and 16Mi`},
		{[]string{"check", "--config", routerFile(t, "{messagesPerSecond: 0.5}", "RouterPeers")}, `router.yaml:7: limits.messagesPerSecond: "0.5" is not a whole number`},
		{[]string{"dev", "--log-level", "loud"}, "write debug, info, warn or error"},
		{[]string{"dev", "--log-format", "xml"}, "write text or json"},
	} {
		if err := run(t.Context(), io.Discard, c.args...); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: error = %v, want %s", c.args, err, c.want)
		}
	}
}

// A valid configuration in which no client can join, or no procedure can be registered, causes a warning.
func TestCheckWarns(t *testing.T) {
	nobody := file(t, "nobody.yaml", realm[:strings.Index(realm, "  anonymous")])
	procedure := file(t, "procedure.yaml", "apiVersion: wamp-operator.io/v1alpha1\nkind: WampProcedure\nmetadata: {name: add}\nspec: {clusterRef: {name: wamp}, realm: shop, uri: com.example.add}\n")
	hidden := file(t, "hidden.yaml", realm+"\n---\napiVersion: wamp-operator.io/v1alpha1\nkind: WampProcedure\nmetadata: {name: add}\nspec: {clusterRef: {name: wamp}, realm: realm1, uri: \"com.example\\u200b.add\"}\n")
	narrowed := file(t, "narrowed.yaml", strings.Replace(realm, "{name: guest}]",
		"{name: guest, permissions: [{uri: com.shop., match: prefix, allow: [call]}, {uri: com.shop..private, match: wildcard, allow: []}]}]", 1))
	starred := file(t, "starred.yaml", strings.Replace(realm, "roles: [{name: guest}]", `roles:
  - name: guest
    permissions:
    - {uri: "*", allow: [call]}
    - {uri: "com.shop.*", allow: [call]}
    - {uri: "com.*.stock", match: wildcard, allow: [call]}
  principals:
  - authid: bob
    role: guest
    wampcra: {secretRef: {name: s, key: bob}, salted: {salt: salt123, iterations: 1000, keyLength: 32}}
---
apiVersion: v1
kind: Secret
metadata: {name: s}
stringData: {bob: bob-secret}`, 1))
	asking := file(t, "asking.yaml", strings.Replace(realm, "{name: guest}]", `{name: guest, authorizer: {procedure: com.shop.authorize, realm: people}}]
  authenticators: [{methods: [ticket], procedure: com.shop.authenticate, realm: people}]`, 1))
	for path, want := range map[string][]string{
		starred: {
			`starred.yaml:11: spec.roles[0].permissions[0]: the uri "*" matches '*' alone, not any text: write uri: "", match: prefix`,
			`starred.yaml:12: spec.roles[0].permissions[1]: the uri "com.shop.*" matches '*' alone, not any text: write uri: "com.shop.", match: prefix`,
			`starred.yaml:13: spec.roles[0].permissions[2]: the uri "com.*.stock" matches '*' alone, not any text: write uri: "com..stock", match: wildcard`,
			`starred.yaml:17: spec.principals[0].wampcra: with salted, the key bob of the Secret s has to be the derived key, 32 bytes in base64`,
		},
		narrowed:  {`note: realm realm1: role guest: the wildcard "com.shop..private" takes away call from what the prefix "com.shop." allows`},
		nobody:    {"warning: nobody can join realm realm1: write anonymous: {role: …}"},
		procedure: {"warning: there is no WampRealm", "warning: no WampRealm among the documents has the realm shop: nobody can register procedure add"},
		asking: {
			"warning: no WampRealm among the documents has the realm people: nobody can register com.shop.authenticate, the authenticator of realm realm1",
			"warning: no WampRealm among the documents has the realm people: nobody can register com.shop.authorize, the authorizer of realm realm1",
		},
		hidden: {
			`warning: procedure add: the URI "com.example\u200b.add" has the character \u200b, which cannot be seen: write it without; routers refuse such URIs from clients`,
			"good: 1 realm, 1 procedure",
		},
		t.TempDir(): {"warning: there is no WampRealm", "good: 0 realms"},
	} {
		var out bytes.Buffer
		if err := run(t.Context(), &out, "check", "-f", path); err != nil {
			t.Errorf("check -f %s failed: %v", path, err)
		}
		for _, text := range want {
			if !strings.Contains(out.String(), text) {
				t.Errorf("%s: want %q in the output %q", path, text, out.String())
			}
		}
	}
}

func TestCheck(t *testing.T) {
	tokens := file(t, "tokens.yaml", strings.Replace(realm, "anonymous: {role: guest}", "tokens: [{issuer: 'https://login.example.com', audience: wamp, role: guest}]", 1))
	var checked bytes.Buffer
	if err := run(t.Context(), &checked, "check", "-f", tokens); err != nil || strings.Contains(checked.String(), "nobody can join") {
		t.Errorf("check printed %q (error: %v), want no warning that nobody can join a realm that accepts tokens", checked.String(), err)
	}
	var out bytes.Buffer
	if err := run(t.Context(), &out, "check", "-f", file(t, "good.yaml", realm)); err != nil || out.String() != "good: 1 realm, 0 procedures\n" {
		t.Errorf("check printed %q (error: %v), want \"good: 1 realm, 0 procedures\"", out.String(), err)
	}
}

// In a pod, whose arguments are fixed, the environment sets the log level. A flag overrides it.
func TestLogFromTheEnvironment(t *testing.T) {
	t.Setenv("WAMP_LOG_LEVEL", "loud")
	t.Setenv("WAMP_LOG_FORMAT", "xml")
	for want, args := range map[string][]string{
		`WAMP_LOG_LEVEL "loud": write debug, info, warn or error`: {"dev"},
		`WAMP_LOG_FORMAT "xml": write text or json`:               {"dev", "--log-level", "debug"},
		"from 1 to 64": {"dev", "--log-level", "debug", "--log-format", "json", "--replicas", "0"},
	} {
		if err := run(t.Context(), io.Discard, args...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: error = %v, want %s", args, err, want)
		}
	}
}

// check passes a configuration only if the files that it refers to are usable. A document that is named twice is read once.
func TestCheckOpensWhatIsNamed(t *testing.T) {
	folder := t.TempDir()
	write := func(name, content string) string {
		path := filepath.Join(folder, name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	documents := write("realm.yaml", strings.Replace(realm, "spec:", "spec:\n  eventHistory: [{match: wildcard, uri: com.*.news}]", 1))
	const head = "apiVersion: wamp-operator.io/v1alpha1\nkind: RouterConfiguration\ndocuments: [realm.yaml]\n"
	good := write("router.cfg", head+"admin: {tokenFile: token}\nunixSocket: {path: wamp.sock}\ncluster: {name: demo, keyFile: key}\n")
	write("token", "open sesame")
	write("key", "MDEyMzQ1Njc4OWFiY2RlZg==")
	cluster := file(t, "cluster.yaml", "{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: demo}}")
	var out bytes.Buffer
	err := run(t.Context(), &out, "check", "-f", cluster, "-f", documents, "-f", folder, "--config", good)
	if err != nil || !strings.Contains(out.String(), "router.cfg is good\ngood: 1 realm") || !strings.Contains(out.String(), `write uri: "com..news", match: wildcard`) {
		t.Errorf("check printed %q (error: %v), want a good configuration, one realm and advice on the wildcard", out.String(), err)
	}
	for _, c := range []struct{ spec, want string }{
		{"tls: {certFile: none.pem, keyFile: key}", "none.pem: the certificate cannot be served"},
		{"tls: {certFile: token, keyFile: key, clientCAFile: key}", "the file holds no certificate"},
		{"admin: {tokenFile: none}", "admin.tokenFile: the file below "},
		{"cluster: {name: demo, keyFile: token}", "the key is not base64"},
		{"cluster: {name: demo}", "cluster.keyFile: Required value"},
		{"cluster: {name: demo, keyFile: key}", "bad.cfg:4: cluster: the number of routers in the cluster is not given"},
		{"unixSocket: {path: none/wamp.sock}", "the Unix socket cannot be made in this folder"},
	} {
		out.Reset()
		err := run(t.Context(), &out, "check", "--config", write("bad.cfg", head+c.spec+"\n"))
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(out.String(), "good") {
			t.Errorf("%s: check printed %q and returned %v, want only an error with %q", c.spec, out.String(), err, c.want)
		}
	}
}

func TestDevServesAndStops(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var out logbuffer.Buffer
	ended := make(chan error, 1)
	go func() { ended <- run(ctx, &out, "dev", "--listen", "127.0.0.1:0", "--replicas", "2") }()
	testwait.Until(t, time.Minute, "the introduction", func() bool { return strings.Contains(out.String(), "Ctrl-C stops") })
	for word := range strings.FieldsSeq(out.String()) {
		if strings.HasPrefix(word, "ws://127") && strings.HasSuffix(word, "/ws") || strings.HasPrefix(word, "tcp://127") {
			conn, err := transport.Dial(ctx, word, wamp.JSON)
			if err != nil {
				t.Errorf("connecting to %s failed: %v", word, err)
				continue
			}
			conn.Abort()
			<-conn.Done()
			var measured logbuffer.Buffer
			if err := run(ctx, &measured, "bench", "--address", word, "--duration", "100ms"); err != nil || !strings.Contains(measured.String(), ", 0 failed\n") {
				t.Errorf("bench at %s returned %v, want success and no failed calls:\n%s", word, err, measured.String())
			}
		}
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// A router that is told to stop exits without an error, as Kubernetes expects.
func TestServeStopsWithoutError(t *testing.T) {
	admin := "127.0.0.1:" + freePort(t)
	config := file(t, "router.yaml", fmt.Sprintf(`apiVersion: wamp-operator.io/v1alpha1
kind: RouterConfiguration
listen: 127.0.0.1:0
admin: {listen: %q}
documents: [%q]
drainTimeout: 1s
`, admin, file(t, "realm.yaml", realm)))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- run(ctx, io.Discard, "serve", "--config", config, "--log-level", "error") }()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	testwait.Until(t, time.Minute, "a ready router", func() bool {
		response, err := client.Get("http://" + admin + "/readyz")
		if err != nil {
			return false
		}
		defer response.Body.Close()
		return response.StatusCode == http.StatusOK
	})
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// freePort reserves a port of the loopback interface.
func freePort(t *testing.T) string {
	t.Helper()
	port, err := testport.Reserve(1)
	if err != nil {
		t.Fatal(err)
	}
	return strconv.Itoa(port)
}
