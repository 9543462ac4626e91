package schemas_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/schemas"
	"github.com/wamp-operator/wamp-operator/internal/rules/schemas/schematest"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// findings returns the errors of a file or, if a router serves it, the warnings about values that Kubernetes refuses.
func findings(file []byte) error {
	docs, err := config.ParseDocuments("f.yaml", file)
	if err != nil {
		return err
	}
	return errors.Join(docs.RefusedByKubernetes()...)
}

var (
	regularExpression = regexp.MustCompile(`\[\^|\[[-a-zA-Z]*[a0]-[zf9]|regex`)
	lastName          = regexp.MustCompile(`(\w+)$`)
)

// checkMessages checks that each finding about a document is in words, and has the line and the value of its field.
func checkMessages(t *testing.T, d schematest.Document) {
	t.Helper()
	file := must.Value(yaml.JSONToYAML(d.JSON())) // one field on each line
	joined, ok := findings(file).(interface{ Unwrap() []error })
	if !ok {
		return
	}
	for _, err := range joined.Unwrap() {
		p, ok := errors.AsType[*config.Problem](err)
		isUnknown := func(f v1alpha1.RouterRefusedField) bool { return f.Unknown }
		if !ok || slices.ContainsFunc(config.RefusedFields(p), isUnknown) {
			continue
		}
		if regularExpression.MatchString(p.Message) || p.Path == "spec" && d["spec"] != nil {
			t.Errorf("the message is not in words, or names no field: %.300v", p)
		}
		value := valueAt(map[string]any(d), p.Path)
		line := strings.Split(string(file), "\n")[p.Line-1]
		if value != nil && !strings.Contains(line, lastName.FindString(p.Path)) {
			t.Errorf("the message has the line %.80q: %.300v", line, p)
		}
		text, _ := value.(string)
		isWord := text != "" && strings.Trim(text, "abcdefghijklmnopqrstuvwxyzA_. ") == ""
		if isWord && !schemas.IsSecret(p.Path) && !strings.Contains(p.Path, "attributes") && !strings.Contains(p.Message, text) {
			t.Errorf("the message lacks the value %.80q: %.300v", text, p)
		}
	}
}

// valueAt returns the value at a path such as spec.roles[0].name, or nil.
func valueAt(value any, path string) any {
	for step := range strings.FieldsFuncSeq(path, func(c rune) bool { return c == '.' || c == '[' }) {
		var index int
		items, _ := value.([]any)
		if _, err := fmt.Sscanf(step, "%d]", &index); err == nil && index < len(items) {
			value = items[index]
			continue
		}
		fields, _ := value.(map[string]any)
		value = fields[step]
	}
	return value
}

func TestMessagesNameLineAndValueInWords(t *testing.T) {
	t.Parallel()
	t.Run("rules over several fields", func(t *testing.T) {
		content := must.Value(os.ReadFile(repository + "/api/v1alpha1/testdata/refused.yaml"))
		for part := range bytes.SplitSeq(content, []byte("\n---\n")) {
			var d schematest.Document
			must.Succeed(t, yaml.Unmarshal(part, &d))
			checkMessages(t, d)
		}
	})
	for _, kind := range schematest.Kinds {
		t.Run(kind, func(t *testing.T) {
			examples := schematest.Examples(t, repository, kind)
			for _, field := range schematest.Fields(kind) {
				if s := field.Schema(); isRestricted(field) && (s.Type == "string" || s.IntOrString) {
					checkMessages(t, schematest.SortByPathDepth(examples, field)[0].TrimmedTo(field).With(field, "A_b c"))
				}
			}
		})
	}
}

func manifest(kind, metadata, spec string) []byte {
	if kind != "WampCluster" {
		spec = "clusterRef: {name: wamp}, realm: shop, " + spec
	}
	return fmt.Appendf(nil, "{apiVersion: wamp-operator.io/v1alpha1, kind: %s, metadata: {%s}, spec: {%s}}", kind, metadata, spec)
}

func TestMessagesAboutMetadataAreInWords(t *testing.T) {
	t.Parallel()
	for metadata, want := range map[string]string{
		"name: My_Name":                  `metadata.name: "My_Name" is not valid: must have 1 to 253 lower-case letters`,
		"name: a.b":                      `metadata.name: "a.b" is not valid: must be a name of lower-case letters`,
		"name: a, namespace: a.b":        `metadata.namespace: "a.b" is not valid: must have 1 to 63 lower-case letters`,
		"name: a, labels: {a b: c}":      `metadata.labels.a b: "a b" is not valid: a name must have at most 63 letters`,
		"name: a, labels: {a: b c}":      `metadata.labels.a: "b c" is not valid: must have at most 63 letters`,
		"name: a, annotations: {a b: c}": `metadata.annotations.a b: "a b" is not valid: a name must have at most 63 letters`,
	} {
		got := fmt.Sprint(findings(manifest("WampCluster", metadata, "")))
		if !strings.Contains(got, want) || regularExpression.MatchString(got) {
			t.Errorf("%s: got %s, want %s", metadata, got, want)
		}
	}
}

func TestRuleOverAListNamesTheEntry(t *testing.T) {
	t.Parallel()
	const key = "ticket: {secretRef: {name: s, key: k}}"
	const issuer = `{issuer: "https://a.test", audience: a, role: r}`
	for _, c := range []struct{ kind, spec, want string }{
		{"WampRealm", "roles: [{name: r}], principals: [{authid: a, role: r, " + key + "}, {authid: b, role: s, " + key + "}, {authid: c, role: r, " + key + "}]", `spec.principals[1].role: "s" is not valid`},
		{"WampRealm", "roles: [{name: r}, {name: s}, {name: r}, {name: t}]", `spec.roles[2].name: "r" is not valid`},
		{"WampRealm", "roles: [{name: r}], tokens: [" + issuer + ", " + issuer + "]", `spec.tokens[1].issuer: "https://a.test" is not valid`},
		{"WampRealm", "procedureNamespaces: [a, B, c]", `spec.procedureNamespaces[1]: "B" is not valid`},
		{"WampRealm", "procedureNamespaces: [a, B, c, D, E]", `spec.procedureNamespaces[4]: "E" is not valid`},
		{"WampRealm", "roles: [{name: r}], principals: [{authid: a, role: x, " + key + "}, {authid: b, role: r, " + key + "}, {authid: c, role: z, " + key + "}]", `spec.principals[2].role: "z" is not valid`},
		{"WampRealm", "authenticators: [{methods: [ticket], procedure: a, attributes: {fields: {a: a, b-c: b, d: d}}}]", "spec.authenticators[0].attributes.fields.b-c: each name"},
		{"WampRealm", "authenticators: [{procedure: a}]", "spec.authenticators[0].methods: this field is required, and must contain at least one of anonymous"},
		{"WampProcedure", "uri: a, traffic: [{instances: a, percent: 0}, {instances: b, percent: 5}]", `spec.traffic[1].percent: "5" is not valid`},
		{"WampService", "procedures: [{uri: a}, {uri: b, outlierDetection: {errors: [e]}}]", `spec.procedures[1].outlierDetection.errors: "[e]" is not valid`},
	} {
		if got := fmt.Sprint(findings(manifest(c.kind, "name: a", c.spec))); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.spec, got, c.want)
		}
	}
}

func TestSecretsAreNeverPrinted(t *testing.T) {
	t.Parallel()
	const secret = "7391"
	check := func(what any, file []byte) (refused bool) {
		err := findings(file)
		if strings.Contains(fmt.Sprint(err, config.RefusedFields(err)), secret) {
			t.Errorf("%v: the secret is shown: %.300v", what, err)
		}
		return err != nil
	}
	for _, kind := range schematest.Kinds {
		examples := schematest.Examples(t, repository, kind)
		for _, field := range schematest.Fields(kind) {
			if !schemas.IsSecret(strings.ReplaceAll(field.String(), schematest.Item, "[0]")) {
				continue
			}
			example := schematest.SortByPathDepth(examples, field)[0].TrimmedTo(field)
			for _, value := range []any{7391, secret + "\n", strings.Repeat(secret, 600), []any{secret}} {
				check(field, example.With(field, value).JSON())
			}
		}
	}
	for _, spec := range []string{
		`webhooks: [{name: a, uri: a, url: "https://ann:7391@a.test"}]`,
		`webhooks: [{name: a, uri: a, url: "a.test/hooks/7391"}]`,
		`webhooks: [{name: a, uri: a, url: "https://a.test", headers: [{name: A, value: "Bearer 7391\n"}]}]`,
		`webhooks: [{name: a, uri: a, url: "https://a.test", headers: ["Authorization: Bearer 7391"]}]`,
		`webhooks: [{name: a, uri: a, url: "https://a.test", headers: [{name: "Authorization: Bearer 7391"}]}]`,
		`tokens: [{issuer: "https://a.test", discoveryURL: "http://a.test/x?token=7391", audience: a, roleClaim: r}]`,
		`principals: [{authid: a, role: r, ticket: "7391"}]`,
		`principals: [{authid: a, role: r, attributes: {values: {pin: 7391}}}]`,
		`tokens: [{issuer: "https://ann:7391@a.test", audience: a, roleClaim: r}]`,
	} {
		if !check(spec, manifest("WampRealm", "name: a", spec)) {
			t.Errorf("%s is accepted, want an error", spec)
		}
	}
}

// Files can have these values. The operator meets some of them too, because decoding changes the notation.
func TestStoredValuesAreServed(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("a", 300)
	for _, c := range []struct {
		file  []byte
		warns bool
	}{
		{bytes.Replace(manifest("WampRealm", "name: a", ""), []byte("name: wamp"), []byte("name: "+long), 1), true},
		{bytes.Replace(manifest("WampRealm", "name: a", ""), []byte("name: wamp"), []byte("name: wamp, namespace: "+long), 1), true},
		{manifest("WampProcedure", "name: "+long, "uri: a"), true},
		{manifest("WampProcedure", "name: a", "uri: a, invoke: random, selection: {by: Key, key: {keyword: "+long+"}}"), true},
		{manifest("WampProcedure", "name: a", "uri: a, hold: 500us"), true},
		{manifest("WampProcedure", "name: a", "uri: a, hold: 0.5ms, queue: {timeout: 0.000001ms}"), false},
		{manifest("WampCluster", "name: a", `egress: {allow: [{host: "::ffff:192.0.2.1"}]}`), true},
		{manifest("WampCluster", "name: a", `egress: {allow: [{host: "::ffff:192.0.2.0/120"}]}`), true},
		{manifest("WampCluster", "name: a", "realmLimits: [{realm: a, memory: 1048576}]"), true},
		{manifest("WampCluster", "name: a", "realmLimits: [{realm: a, memory: 1.0001Gi}]"), false},
	} {
		docs, err := config.ParseDocuments("f.yaml", c.file)
		if err != nil {
			t.Errorf("%s is refused: %v", c.file, err)
			continue
		}
		if warnings := docs.RefusedByKubernetes(); (len(warnings) > 0) != c.warns {
			t.Errorf("%s has the warnings %v, want warnings: %t", c.file, warnings, c.warns)
		}
	}
}
