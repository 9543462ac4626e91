package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// procedureWithUnknownField returns goodProcedure with a numbered URI and a field that only a later release would know.
func procedureWithUnknownField(i int) string {
	return strings.Replace(goodProcedure, "com.example.add", fmt.Sprintf("com.example.add%d", i), 1) +
		"  retries: {most: 3}\n"
}

// A router serves a newer operator's snapshot although procedures in any of its parts have an unknown field. It
// reports the field once.
func TestUnknownFieldsOfProceduresAreLeftOut(t *testing.T) {
	content := v1alpha1.SnapshotHeader + "\n---\n" + goodRealm
	for i := range 12 {
		content += "---\n" + procedureWithUnknownField(i)
	}
	for _, most := range []int{1 << 20, 1000} {
		dir := t.TempDir()
		parts := v1alpha1.SplitSnapshot([]byte(content), most)
		for i, part := range parts {
			write(t, dir, v1alpha1.SnapshotFileName(i), string(part))
		}
		docs, err := LoadDocuments([]string{dir})
		if err != nil {
			t.Fatal(err)
		}
		want := []string{"spec.retries of procedure add and 11 more is not known to this version of the router and has no effect: upgrade the router"}
		if len(docs.Realms) != 1 || len(docs.Procedures) != 12 || !slices.Equal(docs.Unknown, want) {
			t.Errorf("in %d parts: %d realms, %d procedures, %q, want 1, 12 and %q", len(parts), len(docs.Realms), len(docs.Procedures), docs.Unknown, want)
		}
	}
}

// An unknown field is refused in a handwritten document, where it is probably a typo, and in a realm, where it may forbid something.
// An unknown value is refused too.
func TestUnknownFieldsThatAreRefused(t *testing.T) {
	for content, want := range map[string]string{
		goodRealm + "---\n" + procedureWithUnknownField(1):                                                                     "spec.retries: unknown field",
		v1alpha1.SnapshotHeader + "\n---\n" + goodRealm + "  forbidden: [everything]\n":                                        "spec.forbidden: unknown field",
		v1alpha1.SnapshotHeader + "\n---\n" + goodRealm + "---\n" + strings.Replace(goodProcedure, "roundrobin", "fairest", 1): "must be one of single",
	} {
		dir := t.TempDir()
		write(t, dir, "snapshot.yaml", content)
		if _, err := LoadDocuments([]string{dir}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("LoadDocuments() = %v, want %q", err, want)
		}
	}
}

func TestUnknownFieldOfAServiceNamesItsKind(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "snapshot.yaml", v1alpha1.SnapshotHeader+"\n---\n"+goodRealm+`---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: orders}
spec:
  clusterRef: {name: demo}
  realm: realm1
  invoke: first
  procedures: [{uri: com.orders.add}]
  retries: {most: 3}
`)
	docs, err := LoadDocuments([]string{dir})
	if err != nil {
		t.Fatal(err)
	}
	if len(docs.Unknown) != 1 || !strings.HasPrefix(docs.Unknown[0], "spec.retries of service orders is not known") {
		t.Errorf("the warnings are %q, want one about spec.retries of service orders", docs.Unknown)
	}
}
