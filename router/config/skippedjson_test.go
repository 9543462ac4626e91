package config

import (
	"os"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

const jsonProcedure = `{"kind": "WampProcedure", "apiVersion": "wamp-operator.io/v1alpha1", "metadata": {"name": "add"},
"spec": {"clusterRef": {"name": "wamp"}, "realm": "realm1", "uri": "com.add", "invoke": "first"}}`

func TestSkippedJSONFileIsMentionedIfItIsAManifest(t *testing.T) {
	for name, c := range map[string]struct {
		content   string
		mentioned bool
	}{
		"procedure.json": {jsonProcedure, true},
		"windows.json":   {"\ufeff" + jsonProcedure, true},
		"list.json":      {`{"apiVersion": "v1", "kind": "List", "items": [` + jsonProcedure + `]}`, true},
		"stream.json":    {`{"apiVersion": "v1", "kind": "Secret"}` + jsonProcedure, true},
		".hidden.json":   {jsonProcedure, false},
		"package.json":   {`{"homepage": "https://wamp-operator.io/"}`, false},
		"other.json":     {`{"apiVersion": "apps/v1", "kind": "Deployment"}`, false},
		"broken.json":    {"{", false},
	} {
		dir := t.TempDir()
		write(t, dir, "realm.yaml", goodRealm)
		before := must.Value(LoadDocuments([]string{dir}))
		path := write(t, dir, name, c.content)
		docs, err := LoadDocuments([]string{dir})
		must.Succeed(t, err)
		if mentioned := strings.Contains(strings.Join(docs.Ignored, "\n"), path+" is skipped"); mentioned != c.mentioned {
			t.Errorf("%s: notes = %q, want mentioned = %t", name, docs.Ignored, c.mentioned)
		}
		if docs.Hash != before.Hash || len(docs.Procedures) > 0 {
			t.Errorf("%s changes the hash or is served: %+v", name, docs)
		}
	}
}

func TestJSONFileThatIsAlsoGivenByNameIsNotMentioned(t *testing.T) {
	dir := t.TempDir()
	docs, err := LoadDocuments([]string{dir, write(t, dir, "add.json", jsonProcedure)})
	must.Succeed(t, err)
	if len(docs.Procedures) != 1 || len(docs.Ignored) > 0 {
		t.Errorf("got %d procedures and the notes %q, want one procedure and no note", len(docs.Procedures), docs.Ignored)
	}
}

func TestWatchMentionsAJSONManifestThatIsAddedLater(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "realm.yaml", goodRealm)
	got := watch(t, dir)
	next(t, got)
	must.Succeed(t, os.Rename(write(t, dir, "add.json~", jsonProcedure), dir+"/add.json"))
	if a := next(t, got); a.err != nil || len(a.docs.Ignored) != 1 {
		t.Errorf("after add.json was added: %+v, want one note", a)
	}
}
