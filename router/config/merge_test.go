package config

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// compareWithKubectl fails the test unless the syntax tree, in which errors are located, has the values that kubectl reads.
func compareWithKubectl(t *testing.T, text string) {
	t.Helper()
	doc := must.Value(firstDocument("merge.yaml", []byte(text)))
	var got map[string]map[string]any
	if problems := doc.decode(&got, nil); len(problems) > 0 {
		t.Fatalf("%s\nis refused: %v", text, joinProblems(problems))
	}
	for outer, fields := range got {
		for name, value := range fields {
			_, located := locate(doc.Node, outer+"."+name)
			if want, isText := value.(string); isText && located.Value != want {
				t.Errorf("%s\nhas %q at %s.%s, but kubectl reads %q", text, located.Value, outer, name, want)
			}
		}
	}
}

func TestMergeKeyMeansTheSameAsForKubectl(t *testing.T) {
	const anchors = "a: &a {p: a, q: a, deep: {one: a}}\nb: &b {q: b, r: [b]}\nc: &c {<<: *a, p: c}\n"
	for name, value := range map[string]string{
		"first in its map":        "{<<: *a, p: own}",
		"last in its map":         "{p: own, s: own, <<: *a}",
		"between fields":          "{p: own, <<: *a, q: own}",
		"a list of maps":          "{<<: [*a, *b]}",
		"two merge keys":          "{<<: *a, <<: *b}",
		"one map twice":           "{<<: [*a, *a]}",
		"a map without an anchor": "{<<: {p: inline, <<: *b}}",
		"a map that merges":       "{<<: *c}",
		"a nested map":            "{<<: *a, deep: {two: own}}",
		"a null":                  "{<<: *a, p: null}",
		"nothing":                 "{p: own, <<: []}",
		"a quoted key":            `{"<<": *a}`,
	} {
		t.Run(name, func(t *testing.T) { compareWithKubectl(t, anchors+"result: "+value) })
	}
}

func TestGeneratedMergesMeanTheSameAsForKubectl(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		text := "m0: &m0 {f0: m0}\n"
		for i := 1; i < 5; i++ {
			var fields []string
			for _, name := range random.Perm(5)[:random.IntN(5)] {
				switch random.IntN(4) {
				case 0:
					fields = append(fields, fmt.Sprintf("<<: *m%d", random.IntN(i)))
				case 1:
					fields = append(fields, fmt.Sprintf("<<: [*m%d, *m%d]", random.IntN(i), random.IntN(i)))
				default:
					fields = append(fields, fmt.Sprintf("f%d: m%d", name, i))
				}
			}
			text += fmt.Sprintf("m%d: &m%[1]d {%s}\n", i, strings.Join(fields, ", "))
		}
		compareWithKubectl(t, text)
	}
}

func TestManifestsMayUseMergeKeys(t *testing.T) {
	docs, err := ParseDocuments("list.yaml", []byte(`kind: List
items:
- &add
  apiVersion: wamp-operator.io/v1alpha1
  kind: WampProcedure
  metadata: {name: add}
  spec: &spec {clusterRef: {name: wamp}, realm: realm1, uri: com.add, invoke: last}
- <<: *add
  metadata: {name: sub}
  spec: {<<: *spec, uri: com.sub}
- {apiVersion: apps/v1, kind: Deployment, spec: {on: a, on: b}}
`))
	must.Succeed(t, err)
	if len(docs.Procedures) != 2 || docs.Procedures[1].Spec.URI != "com.sub" || docs.Procedures[1].Spec.Invoke != "last" {
		t.Errorf("procedures = %+v, want com.add, and com.sub with the same policy", docs.Procedures)
	}
	if refused := docs.RefusedByKubernetes(); len(refused) > 0 {
		t.Errorf("the schema check reports %v, want nothing", refused)
	}
}

func TestInvalidMergeIsRefusedWithItsLine(t *testing.T) {
	const head = "apiVersion: wamp-operator.io/v1alpha1\nkind: WampRealm\n"
	var wide, doubling strings.Builder
	for i := range 1100 {
		fmt.Fprintf(&wide, "f%d: a, ", i)
	}
	for i := range 40 {
		fmt.Fprintf(&doubling, "- &l%d {kind: List, items: [{<<: *l%d}, {<<: *l%[2]d}]}\n", i+1, i)
	}
	for name, c := range map[string]struct{ text, want string }{
		"a text":               {head + "spec: {<<: text}", "bad.yaml:1: the document that begins here cannot be read: map merge requires map"},
		"an alias of a list":   {head + "metadata: {finalizers: &l []}\nspec: {<<: *l}", "bad.yaml:1: the document that begins here cannot be read: map merge requires map"},
		"its own map":          {head + "spec: &s {<<: *s}", "bad.yaml:3: this alias refers to a value that contains it"},
		"a map around it":      {head + "spec: &s {anonymous: {<<: *s}}", "bad.yaml:3: this alias refers to a value that contains it"},
		"a repeated field":     {head + "spec: {<<: {realm: a, realm: b}}", "bad.yaml:3: spec.realm: this field is already written"},
		"an unknown field":     {head + "metadata: &m {name: a}\nspec: {<<: *m}", "bad.yaml:3: spec.name: unknown field"},
		"too many fields":      {head + "a: &a {" + wide.String() + "}\nb: {<<: [" + strings.Repeat("*a, ", 1100) + "]}", "bad.yaml:4: aliases expand to more than"},
		"Lists that duplicate": {"kind: List\nitems:\n- &l0 {kind: List, items: []}\n" + doubling.String(), "aliases expand to more than"},
	} {
		if _, err := ParseDocuments("bad.yaml", []byte(c.text)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
