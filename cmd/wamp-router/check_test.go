package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

func TestCheckNamesRequestsThatCannotBeSent(t *testing.T) {
	path := file(t, "shop.yaml", realm+`  webhooks:
  - {name: orders, uri: com.example.paid, url: "https://b.test"}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: wamp}
spec: {egress: {allow: [{host: a.test}]}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: add}
spec:
  clusterRef: {name: wamp}
  realm: realm1
  uri: com.example.add
  invoke: random
  http: {url: "https://a.test", signingSecretRef: {name: backend, key: signing}}
`)
	var out strings.Builder
	if err := run(t.Context(), &out, "check", "-f", path); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"warning: webhook orders of realm realm1 cannot send events: the host b.test (port 443) is not allowed",
		"warning: procedure com.example.add of realm realm1 cannot call its HTTP service: there is no Secret backend",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output of check lacks %q:\n%s", want, &out)
		}
	}
}

const deployed = realm + `  principals: [{authid: web, role: guest, ticket: {secretRef: {name: tickets, key: web}}}]
---
{apiVersion: v1, kind: Secret, metadata: {name: tickets}, stringData: {web: a-ticket}}
---
{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: wamp, namespace: shop}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: pay}
spec: {clusterRef: {name: wamp}, realm: realm1, uri: com.example.pay, invoke: first}
`

func TestCheckWarnsOfWhatIsNotReady(t *testing.T) {
	if err := run(t.Context(), io.Discard, "check", "--strict", "-f", file(t, "good.yaml", deployed)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ right, wrong, want string }{
		{"{name: wamp}, realm", "{name: wmap}, realm", "there is no WampCluster wmap"},
		{"{name: pay}", "{name: pay, namespace: other}", "is in the namespace shop, not in other"},
		{"pay}\nspec: {clusterRef: {", "pay, namespace: other}\nspec: {clusterRef: {namespace: shop, ", "does not allow the namespace other"},
		{"namespace: shop}}", "namespace: shop}, spec: {replicas: 2}}", "with AllSides, each router serves without the other"},
		{"realm: realm1, uri", "realm: relam1, uri", "has the realm relam1"},
		{"key: web", "key: wbe", "wbe"},
	} {
		path := file(t, "bad.yaml", strings.Replace(deployed, c.right, c.wrong, 1))
		var out strings.Builder
		err := run(t.Context(), &out, "check", "-f", path)
		if err != nil || !strings.HasPrefix(out.String(), "warning: ") || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: check returned %v, want success and a warning with %q:\n%s", c.wrong, err, c.want, &out)
		}
		if run(t.Context(), io.Discard, "check", "--strict", "-f", path) == nil {
			t.Errorf("%s: check --strict passes, want an error", c.wrong)
		}
	}
}

func TestCheckNotesASkippedJSONManifestAndPasses(t *testing.T) {
	dir := filepath.Dir(file(t, "good.yaml", deployed))
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "more.json"), []byte(`{"apiVersion": "wamp-operator.io/v1alpha1"}`), 0o600))
	var out strings.Builder
	err := run(t.Context(), &out, "check", "--strict", "-f", dir)
	if want := "note: " + filepath.Join(dir, "more.json") + " is skipped"; err != nil || !strings.Contains(out.String(), want) {
		t.Errorf("check returned %v, want success and %q:\n%s", err, want, &out)
	}
}

func TestCheckReadsStandardInput(t *testing.T) {
	secretAndOthers := file(t, "rest.yaml", deployed[strings.Index(deployed, "---"):])
	for name, c := range map[string]struct {
		input, want string
		args        []string
	}{
		"alone":           {deployed, "good: 1 realm, 1 procedure", []string{"-f", "-"}},
		"beside a file":   {realm, "good: 1 realm, 1 procedure", []string{"-f", secretAndOthers, "-f", "-"}},
		"with a mistake":  {strings.Replace(realm, "realm:", "relm:", 1), "standard input:6: spec.relm", []string{"-f", "-"}},
		"with no content": {"\n", "standard input: the input is empty", []string{"-f", secretAndOthers, "-f", "-"}},
		"with too much":   {strings.Repeat("#", 17<<20), "standard input: this is more than", []string{"-f", "-"}},
	} {
		var out strings.Builder
		cmd := command()
		cmd.SetArgs(append([]string{"check"}, c.args...))
		setStdin(t, c.input)
		cmd.SetOut(&out)
		if err := cmd.ExecuteContext(t.Context()); err != nil {
			out.WriteString(err.Error())
		}
		if !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: the output lacks %q:\n%s", name, c.want, &out)
		}
	}
}

func TestCheckEscapesControlCharacters(t *testing.T) {
	for name, content := range map[string]string{
		"an error":  realm + `  "a\e[2J": 1`,
		"a warning": strings.Replace(deployed, "{name: wamp}, realm", `{name: "a\e[2J"}, realm`, 1),
		"a note":    deployed + "---\n" + `{apiVersion: v1, kind: "Other\e[2J"}`,
	} {
		var out strings.Builder
		if err := run(t.Context(), &out, "check", "-f", file(t, "odd.yaml", content)); err != nil {
			out.WriteString(errorText(err))
		}
		if strings.Contains(out.String(), "\x1b") || !strings.Contains(out.String(), `\u001b[2J`) {
			t.Errorf("%s: check printed %q, want the escape character spelled out", name, &out)
		}
	}
}

// setStdin replaces the process's standard input with text until the test ends, so the test must not be parallel.
func setStdin(t *testing.T, text string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "stdin")
	must.Succeed(t, os.WriteFile(path, []byte(text), 0o600))
	input := must.Value(os.Open(path))
	previous := os.Stdin
	os.Stdin = input
	t.Cleanup(func() {
		os.Stdin = previous
		must.Succeed(t, input.Close())
	})
}
