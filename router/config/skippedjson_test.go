package config

import (
	"os"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

const jsonProcedure = `{"kind": "WampProcedure", "apiVersion": "wamp-operator.io/v1alpha1", "metadata": {"name": "add"},
"spec": {"clusterRef": {"name": "wamp"}, "realm": "realm1", "uri": "com.add", "invoke": "first"}}`

func TestFirstSkippedJSONFileOfAFolderIsMentioned(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "realm.yaml", goodRealm)
	before := must.Value(LoadDocuments([]string{dir}))
	write(t, dir, ".hidden.json", jsonProcedure)
	first := write(t, dir, "add.json", jsonProcedure)
	write(t, dir, "data.json", "{")
	docs := must.Value(LoadDocuments([]string{dir}))
	if len(docs.Ignored) != 1 || !strings.HasPrefix(docs.Ignored[0], first+" is skipped") {
		t.Errorf("notes = %q, want one about %s", docs.Ignored, first)
	}
	if docs.Hash != before.Hash || len(docs.Procedures) > 0 {
		t.Errorf("a JSON file changes the hash or is served: %+v", docs)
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
