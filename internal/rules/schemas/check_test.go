package schemas_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/rules/schemas"
	"github.com/wamp-operator/wamp-operator/internal/rules/schemas/schematest"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// plainNo is a placeholder for the unquoted YAML word no, which JSON cannot express. kubectl reads that word as a boolean.
const plainNo = "plain no"

// wrongTypes holds values of various types, which the test tries in every field.
var wrongTypes = []any{schematest.Absent{}, nil, 0.5, json.Number("1.0"), true, plainNo, "1", []any{}, []any{nil}, map[string]any{}}

// textsByFunction maps a fragment of a validation rule to the strings that the test tries in each field with such a rule.
var textsByFunction = map[string][]any{
	"duration(": {"0", "0s", "-1s", "+5s", ".5m", "1500000us", "500ms", "90m", "99999h"},
	"quantity(": {"0", "-1", "2Ki", "1.5Mi", "32Mi", "2Ti", "1e30"},
	"isIP(":     {"10.0.0.1", "10.0.0.1/8", "010.0.0.1", "::ffff:10.0.0.1", "::ffff:10.0.0.0/120", "fe80::1%eth0"},
	"http":      {"https://a", "HTTPS://a", "https://a:b", "https://a/%", "https://a/#"},
}

// isRestricted reports whether the schemas say more about a field than its type.
func isRestricted(f schematest.Field) bool {
	s := f.Schema()
	parent := f.Schemas[max(0, len(f.Schemas)-2)]
	return f.Path[0] == "metadata" || len(s.Rules)+len(parent.Rules)+len(s.Enum)+s.MinLength > 0 ||
		s.MaxLength != nil || s.Pattern != nil || s.Minimum != nil || s.Maximum != nil
}

// wrongValues returns the values to try in a field. Most of them are invalid there.
func wrongValues(f schematest.Field) []any {
	s := f.Schema()
	values := slices.Concat(wrongTypes, s.Enum)
	if isRestricted(f) && (s.Type == "integer" || s.IntOrString) {
		values = append(values, -1, 0, 1.5, 101, 9090, 70_000, 1<<31-1, 1<<31, json.Number("1e3"))
	}
	if isRestricted(f) && s.Type == "string" {
		values = append(values, "", "A_b c", "a\tb", "*", "wamp.a", "/ws", strings.Repeat("a", 300))
	}
	rules := slices.Clone(s.Rules)
	if f.Path[len(f.Path)-1] == schematest.Item {
		rules = append(rules, f.Schemas[len(f.Schemas)-2].Rules...)
	}
	for function, texts := range textsByFunction {
		uses := slices.ContainsFunc(rules, func(r schemas.Rule) bool { return strings.Contains(r.Source, function) })
		if uses && (s.Type == "string" || s.IntOrString) {
			values = append(values, texts...)
		}
	}
	switch {
	case s.Type == "boolean":
		values = append(values, false)
	case s.Items != nil:
		item := schematest.Minimal(s.Items)
		values = append(values, []any{item}, []any{item, item})
	case s.Values != nil:
		for _, key := range []string{"", "a b", "wamp-operator.io/a", "app.kubernetes.io/name", "app.kubernetes.io/version"} {
			values = append(values, map[string]any{key: schematest.Minimal(s.Values)})
		}
	}
	return values
}

// compare checks that wamp-router check and the API server refuse the same files, among those that a router can load. Files may
// omit clusterRef, so check must report that in a note. compare reports whether the router serves the file with a warning.
func compare(t *testing.T, server *apiServer, what string, file []byte) bool {
	t.Helper()
	docs, err := config.ParseDocuments("file.yaml", file)
	if err != nil {
		return false
	}
	ofCheck := errors.Join(docs.RefusedByKubernetes()...)
	ofServer := server.create(t.Context(), file)
	notesClusterRef := strings.Contains(strings.Join(docs.Notes, "\n"), "spec.clusterRef: only Kubernetes requires this field")
	refusesClusterRef := ofServer != nil && ofServer.Error() == "spec.clusterRef: Required value"
	if ofCheck == nil && ofServer != nil && (!notesClusterRef || !refusesClusterRef) {
		t.Errorf("%.150s: check accepts what the API server refuses: %.300v", what, ofServer)
	}
	if ofCheck != nil && ofServer == nil {
		t.Errorf("%.150s: check refuses what the API server accepts: %.300v", what, ofCheck)
	}
	return ofCheck != nil
}

func TestCheckRefusesWhatTheAPIServerRefuses(t *testing.T) {
	t.Parallel()
	for _, kind := range schematest.Kinds {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			server := newAPIServer(t, kind)
			t.Run("generated values", func(t *testing.T) { compareGenerated(t, server, kind) })
			t.Run("test data of the API", func(t *testing.T) { compareTestData(t, server, kind) })
		})
	}
}

func compareGenerated(t *testing.T, server *apiServer, kind string) {
	testrun.Need(t, testrun.Gate)
	examples := schematest.Examples(t, repository, kind)
	fields := schematest.Fields(kind)
	text := &schemas.Schema{Type: "string"}
	texts := &schemas.Schema{Type: "object", Values: text}
	for name, s := range map[string]*schemas.Schema{"name": text, "namespace": text, "labels": texts, "annotations": texts} {
		fields = append(fields, schematest.Field{Path: []string{"metadata", name}, Schemas: []*schemas.Schema{{Type: "object"}, s}})
	}
	files := 0
	warned := 0
	for _, field := range fields {
		example := smallExample(t, server, examples, field)
		for _, value := range wrongValues(field) {
			file := bytes.ReplaceAll(example.With(field, value).JSON(), []byte(`"`+plainNo+`"`), []byte(" no"))
			files++
			if compare(t, server, fmt.Sprintf("%v: %#v", field, value), file) {
				warned++
			}
		}
	}
	t.Logf("%d fields, %d files, %d of them served with a warning", len(fields), files, warned)
	if warned == 0 {
		t.Error("no generated file caused a schema warning, want at least one")
	}
}

// smallExample returns a valid document with the field and as little else as possible, because larger documents take longer to compare.
func smallExample(t *testing.T, server *apiServer, examples []schematest.Document, field schematest.Field) schematest.Document {
	whole := schematest.SortByPathDepth(examples, field)[0]
	small := whole.TrimmedTo(field)
	if server.create(t.Context(), small.JSON()) == nil {
		return small
	}
	// A validation rule needs another part of the spec. For example, the role of a principal must be defined.
	spec := whole["spec"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(spec)) {
		larger := schematest.Clone(small)
		larger["spec"].(map[string]any)[name] = spec[name]
		if server.create(t.Context(), larger.JSON()) == nil {
			return larger
		}
	}
	return whole
}

// compareTestData covers the rules that concern several fields. controllers/envtest sends the same documents to a real API server, so
// this also shows that apiServer agrees with the real one.
func compareTestData(t *testing.T, server *apiServer, kind string) {
	for name, valid := range map[string]bool{"accepted.yaml": true, "refused.yaml": false} {
		content, err := os.ReadFile(filepath.Join(repository, "api", "v1alpha1", "testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		for file := range bytes.SplitSeq(content, []byte("\n---\n")) {
			if !bytes.Contains(file, []byte("\nkind: "+kind+"\n")) {
				continue
			}
			err := server.create(t.Context(), file)
			if (err == nil) != valid {
				t.Errorf("%s: the API server returned %v, want valid = %t for\n%s", name, err, valid, file)
			}
			compare(t, server, name, file)
		}
	}
}
