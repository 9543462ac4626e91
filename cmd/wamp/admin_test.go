package main

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const operated = `apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: slow}
spec: {clusterRef: {name: dev}, realm: realm1, uri: com.slow, invoke: roundrobin, concurrency: 1}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: billing}
spec:
  clusterRef: {name: dev}
  realm: realm1
  invoke: roundrobin
  procedures: [{uri: com.billing., match: prefix}]
  traffic: [{instances: canary-*, percent: 50}]
`

// adminCluster is three routers that require an admin token. The test's environment variables point to them.
type adminCluster struct {
	*router.Dev
	t   *testing.T
	log output
}

func startAdminCluster(t *testing.T) *adminCluster { return startServing(t, operated) }

// startServing starts routers that serve the given documents.
func startServing(t *testing.T, documents string) *adminCluster {
	folder := t.TempDir()
	for name, content := range map[string]string{"wamp.yaml": documents, "token": "sesame\n"} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c := &adminCluster{t: t}
	dev, err := router.StartDev(router.DevConfig{
		Replicas: 3, Listen: "127.0.0.1:0", Documents: []string{folder}, OpenRealms: true, Logger: slog.New(slog.NewTextHandler(&c.log, nil)),
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) { c.Admin.TokenFile = filepath.Join(folder, "token") },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(dev.Close)
	if err := dev.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.Dev = dev
	var admin []string
	for _, r := range dev.Routers {
		admin = append(admin, r.AdminAddress())
	}
	t.Setenv("WAMP_CONFIG", filepath.Join(folder, "contexts"))
	t.Setenv("WAMP_ADDRESS", dev.Routers[0].Address())
	t.Setenv("WAMP_ADMIN", strings.Join(admin, ","))
	t.Setenv("WAMP_ADMIN_TOKEN_FILE", filepath.Join(folder, "token"))
	return c
}

// join connects an instance to a router, and registers a procedure unless uri is empty.
func (c *adminCluster) join(at int, instance, uri string, handler client.Handler) *client.Client {
	joined, err := client.Dial(c.t.Context(), client.Config{Addresses: []string{"ws://" + c.Routers[at].Address() + "/ws"}, Realm: "realm1", Instance: instance})
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(joined.Close)
	if uri != "" {
		if _, err := joined.Register(c.t.Context(), uri, handler, client.Options{"invoke": "roundrobin"}); err != nil {
			c.t.Fatal(err)
		}
	}
	return joined
}

// awaitOutput runs a command until its output matches all patterns, in which a space stands for any white space.
func awaitOutput(t *testing.T, line string, patterns ...string) {
	t.Helper()
	for end := time.Now().Add(20 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		_, out, stderr := execute(t, "", strings.Fields(line)...)
		missing := ""
		for _, pattern := range patterns {
			if !regexp.MustCompile(strings.ReplaceAll(pattern, " ", `\s+`)).MatchString(out + stderr) {
				missing = pattern
			}
		}
		if missing == "" {
			t.Logf("wamp %s\n%s%s", line, out, stderr)
			return
		}
		if time.Now().After(end) {
			t.Fatalf("wamp %s lacks %q:\n%s%s", line, missing, out, stderr)
		}
	}
}

func TestFindWhyCallsTimeOut(t *testing.T) {
	c := startAdminCluster(t)
	c.join(1, "slow-1", "com.slow", func(ctx context.Context, _ *client.Invocation) (any, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	})
	for _, r := range c.Routers[:2] {
		awaitOutput(t, "call com.slow --option timeout=200 --address "+r.Address(), `no result within 200ms: the call ran at a callee for \d+ms`)
	}
	c.log.until(t, "instance=slow-1")
	caller := c.join(2, "shop-1", "", nil)
	for range 2 {
		caller.Go(t.Context(), func(*client.Result, error) {}, "com.slow", "secret")
	}
	awaitOutput(t, "calls", `s running realm1 com.slow shop-1 dev-2 slow-1 dev-1\n`, `s waiting realm1 com.slow shop-1 dev-2`)
	awaitOutput(t, "calls --limit 1", "and 1 younger call")
	for range 5 {
		awaitOutput(t, "call com.slow --option timeout=100", `the call waited for a callee for \d+ms and did not run`)
	}
	awaitOutput(t, "status", "Cluster dev is Ready", "com.slow in realm1: calls fail", "com.slow in realm1: no standby", "Service billing in realm1: no callee")
	awaitOutput(t, "top com.slow --count 1 --every 10ms", "slow-1 has not answered")
	awaitOutput(t, "top --count 1 --every 10ms", `sessions(?s:.*)CALLS/S`)

	c.Routers[2].Close()
	awaitOutput(t, "status", "Cluster dev is not Ready: 2 of 3 routers responded", "out of reach")
	t.Setenv("WAMP_ADMIN_TOKEN_FILE", "")
	awaitOutput(t, "status --admin "+c.Routers[0].AdminAddress(), "--admin-token-file")
}

func TestJudgeACanary(t *testing.T) {
	c := startAdminCluster(t)
	c.join(0, "stable-1", "com.billing.pay", func(context.Context, *client.Invocation) (any, error) { return nil, nil })
	canary := c.join(1, "canary-1", "com.billing.pay", func(context.Context, *client.Invocation) (any, error) { return nil, errors.New("broken") })
	caller := c.join(2, "", "", nil)
	for range 60 {
		_, _ = caller.Call(t.Context(), "com.billing.pay") // the calls that reach the canary are meant to fail
	}
	awaitOutput(t, "status", "billing realm1 roundrobin 1 2")
	canary.Close()
	awaitOutput(t, "callees com.billing.pay", "declared by WampService billing", `canary-\* 50 \d+ 100.0%`, `\(others\) 50 \d+ 0.0%`)

	response, err := http.Get("http://" + c.Routers[1].AdminAddress() + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	metrics, err := io.ReadAll(response.Body)
	failed := regexp.MustCompile(`wamp_router_traffic_calls_total\{instances="canary-\*",match="prefix",outcome="error",[^}]*wamp_service="billing"\} [1-9]`)
	if err != nil || !failed.Match(metrics) {
		t.Errorf("the metrics lack the errors of the canary: %v", err)
	}
}

func TestCalleesWarnsOfATrafficEntryWithoutEffect(t *testing.T) {
	c := startServing(t, strings.Replace(operated, "percent: 50}", "percent: 50}, {instances: stabel-1, percent: 0}, {instances: canary-1, percent: 0}", 1))
	answer := func(context.Context, *client.Invocation) (any, error) { return nil, nil }
	c.join(0, "stable-1", "com.billing.pay", answer)
	c.join(1, "canary-1", "com.billing.pay", answer)

	_, out, _ := execute(t, "", "callees", "com.billing.pay")
	for entry, want := range map[string]bool{
		"stabel-1": true,
		"canary-1": true, // the pattern canary-* matches first
		"canary-*": false,
	} {
		if got := strings.Contains(out, `the entry "`+entry+`" of spec.traffic applies to no callee`); got != want {
			t.Errorf("warning for %s: %t, want %t:\n%s", entry, got, want, out)
		}
	}
}

// closedRealms has the realm shop, which admits no client, and the realm lab, whose clients may not use the meta API.
const closedRealms = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec: {clusterRef: {name: dev}, realm: shop}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: lab}
spec: {clusterRef: {name: dev}, realm: lab, anonymous: {role: guest}, roles: [{name: guest, permissions: [{uri: com.probe, allow: [call]}]}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: probe}
spec: {clusterRef: {name: dev}, realm: lab, uri: com.probe, hold: 0s}
`

func TestTopNeedsOnlyTheAdministrationToken(t *testing.T) {
	startServing(t, closedRealms)
	awaitOutput(t, "call com.probe --realm lab", "no_such_procedure")
	for _, c := range []struct {
		name, flags, cause string
		showsProbe         bool
	}{
		{"no realm is chosen", "", "no_such_realm", true},
		{"the role may not use the meta API", "--realm lab", "not_authorized", true},
		{"the realm refuses the client", "--realm shop", "wamp.error.", false},
	} {
		code, out, stderr := execute(t, "", strings.Fields("top --count 1 --every 10ms "+c.flags)...)
		if code != 0 || !strings.Contains(out, "no sessions or topics are shown") || !strings.Contains(out, c.cause) {
			t.Errorf("%s: exit code = %d, want 0 and a note that %q hides sessions and topics:\n%s%s", c.name, code, c.cause, out, stderr)
		}
		if got := strings.Contains(out, "com.probe"); got != c.showsProbe {
			t.Errorf("%s: com.probe is shown: %t, want %t:\n%s", c.name, got, c.showsProbe, out)
		}
	}
}

func TestTopChoosesByPattern(t *testing.T) {
	startServing(t, operated+`---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: below}
spec: {clusterRef: {name: dev}, realm: realm1, uri: com.slow, match: prefix}
`)
	const top = "top com.slow --count 1 --every 1ms -o json"
	awaitOutput(t, top, "--realm realm1 --pattern prefix")
	for _, match := range []string{"exact", "prefix"} {
		awaitOutput(t, top+" --realm realm1 --pattern "+match, `"match":\s*"`+match)
	}
	awaitOutput(t, top+" --pattern any", "write exact, prefix or wildcard")
}

func TestInstancesOfAServiceHaveTheirRoles(t *testing.T) {
	c := startAdminCluster(t)
	var rows []string
	for i, uri := range []string{"com.billing.pay", "com.billing.pay", "com.billing.refund"} {
		session := c.join(i, "", uri, func(context.Context, *client.Invocation) (any, error) { return nil, nil }).Session()
		rows = append(rows, regexp.QuoteMeta(session.AuthID)+`",\s*"authrole":\s*"`+session.AuthRole)
	}
	awaitOutput(t, "callees billing -o json", rows...)
}

func TestStatusKnowsThatServicesDeclareProcedures(t *testing.T) {
	awaitOutput(t, "status --admin "+startRouter(t).AdminAddress(), "Procedures: declared by 1 WampService")
}
