package e2e

import (
	"context"
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

// principals checks log-ins with credentials from a Secret, and then changes and revokes the credentials.
func principals(t *testing.T, ctx context.Context, d *harness) {
	d.Step("A realm for people who prove who they are")
	kubectl := func(args ...string) string {
		t.Helper()
		printed, err := d.Cluster.Kubectl(ctx, append(args, "-n", demo.Namespace)...)
		must.Succeed(t, err)
		return printed
	}
	kubectl("apply", "-f", "config/samples/people")
	// Delete these samples afterwards, because the demonstration waits for every WampProcedure in its namespace.
	t.Cleanup(func() {
		_, err := d.Cluster.Kubectl(context.WithoutCancel(ctx), "delete", "-f", "config/samples/people", "-n", demo.Namespace, "--timeout=30s")
		must.Succeed(t, err)
	})
	kubectl("wait", "--for=condition=Ready", "--timeout=60s", "wamprealm/people")
	d.Good("config/samples/people is served")

	login := func(router, authid, method, secret string) *app.Welcome {
		t.Helper()
		welcome, err := d.TryLogin(ctx, router, app.Login{Realm: "com.example.people", AuthID: authid, Method: method, Secret: secret})
		must.Succeed(t, err)
		return welcome
	}
	admitted := func(w *app.Welcome, authid string) bool {
		return w.Refused == "" && w.AuthID == authid && w.Role == "reader"
	}
	for _, c := range []struct{ router, authid, method, secret string }{
		{"demo-0", "alice", "ticket", "open sesame"},
		{"demo-1", "bob", "wampcra", "a riddle in the dark"},
		{"demo-2", "alice", "ticket", "open sesame"},
	} {
		if w := login(c.router, c.authid, c.method, c.secret); !admitted(w, c.authid) {
			t.Errorf("login of %s with %s at %s = %+v, want success", c.authid, c.method, c.router, w)
		}
		if w := login(c.router, c.authid, c.method, "open barley"); w.Refused != "these credentials are not accepted" {
			t.Errorf("login of %s with %s at %s and a wrong secret = %+v, want a refusal of the credentials", c.authid, c.method, c.router, w)
		}
	}
	d.Good("the right secrets are taken and wrong ones refused, at every router")

	kubectl("create", "serviceaccount", "reports")
	t.Cleanup(func() {
		_, err := d.Cluster.Kubectl(context.WithoutCancel(ctx), "delete", "serviceaccount", "reports", "-n", demo.Namespace)
		must.Succeed(t, err)
	})
	token := func(options ...string) string {
		return strings.TrimSpace(kubectl(append([]string{"create", "token", "reports"}, options...)...))
	}
	if w := login("demo-1", "", "ticket", token("--audience", "demo."+demo.Namespace+".svc")); !admitted(w, "reports") {
		t.Errorf("login with a ServiceAccount token = %+v, want success as reports", w)
	}
	if w := login("demo-1", "", "ticket", token()); !strings.Contains(w.Refused, "request one with the audience") {
		t.Errorf("login with a token for the API server = %+v, want a refusal that names the required audience", w)
	}
	d.Good("a ServiceAccount joins with its token, and not with one for the API server")

	before := d.demoCluster().incarnations(t, ctx)
	patch := func(value string) {
		t.Helper()
		kubectl("patch", "secret", "people", "--type=merge", "-p", `{"data":{"alice":`+value+`}}`)
	}
	begin := time.Now()
	patch(`"` + base64.StdEncoding.EncodeToString([]byte("open barley")) + `"`)
	for _, router := range []string{"demo-0", "demo-1", "demo-2"} {
		for !admitted(login(router, "alice", "ticket", "open barley"), "alice") {
			if time.Since(begin) > time.Minute {
				t.Fatalf("%s still rejects the new ticket a minute after the Secret changed", router)
			}
		}
		if w := login(router, "alice", "ticket", "open sesame"); w.Refused == "" {
			t.Errorf("%s still accepts the old ticket", router)
		}
	}
	took := time.Since(begin)
	d.recordDuration(t, secretTime, took)
	d.record(t, secretRestarts, countRestarts(before, d.demoCluster().incarnations(t, ctx)))

	patch("null")
	kubectl("wait", "--for=condition=ResolvedRefs=false", "--timeout=10s", "wamprealm/people")
	says := kubectl("get", "wamprealm", "people", "-o", `jsonpath={.status.conditions[?(@.type=="ResolvedRefs")].message}`)
	if !strings.Contains(says, "Secret "+demo.Namespace+"/people has no key alice: add it.") {
		t.Errorf("the message of ResolvedRefs = %q, want it to name the missing key alice", says)
	}
	if w := login("demo-0", "bob", "wampcra", "a riddle in the dark"); !admitted(w, "bob") {
		t.Errorf("without alice's secret bob cannot join: %+v", w)
	}
	d.Good("kubectl says what is missing: %s", says)
}
