package config

import (
	"log/slog"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

const jsonProcedure = `{"kind": "WampProcedure", "apiVersion": "wamp-operator.io/v1alpha1", "metadata": {"name": "add"},
"spec": {"clusterRef": {"name": "wamp"}, "realm": "realm1", "uri": "com.add", "invoke": "first"}}`

func TestSkippedJSONFileIsMentionedIfItIsAManifest(t *testing.T) {
	filler := strings.Repeat("x", 100_000)
	for name, c := range map[string]struct {
		content   string
		mentioned bool
	}{
		"procedure.json": {jsonProcedure, true},
		"windows.json":   {"\ufeff" + jsonProcedure, true},
		"list.json":      {`{"apiVersion": "v1", "kind": "List", "items": [` + jsonProcedure + `]}`, true},
		"stream.json":    {`{"apiVersion": "v1", "kind": "Secret"}` + jsonProcedure, true},
		"escaped.json":   {strings.ReplaceAll(jsonProcedure, "/", `\/`), true},
		"long.json":      {`{"apiVersion": "wamp-operator.io/v1alpha1", "data": "` + filler + `"}`, true},
		"late.json":      {`{"data": "` + filler + `", "apiVersion": "wamp-operator.io/v1alpha1"}`, false},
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

func TestOnlyTheFirstJSONFilesOfAFolderAreInspected(t *testing.T) {
	dir := t.TempDir()
	for i := range 150 {
		write(t, dir, strconv.Itoa(i)+".json", jsonProcedure)
	}
	if notes := skippedJSONNotes([]string{dir}, nil); len(notes) != 100 {
		t.Errorf("got %d notes, want 100", len(notes))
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

// The file becomes a manifest, but keeps its size and at first its time. So a note shows that it was read again.
func TestWatchReadsAJSONFileAgainOnlyIfItHasChanged(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "realm.yaml", goodRealm)
	path := write(t, dir, "data.json", strings.Repeat(" ", len(jsonProcedure)))
	modified := must.Value(os.Stat(path)).ModTime()
	var docs *Documents
	w := &watcher{log: slog.New(slog.DiscardHandler), paths: []string{dir}, apply: func(d *Documents, err error) {
		must.Succeed(t, err)
		docs = d
	}}
	w.load()

	write(t, dir, "data.json", jsonProcedure)
	must.Succeed(t, os.Chtimes(path, modified, modified))
	write(t, dir, "add.yaml", jsonProcedure)
	w.load()
	if len(docs.Procedures) != 1 || len(docs.Ignored) > 0 {
		t.Errorf("after an edit of another file: %d procedures and the notes %q, want one procedure and no note", len(docs.Procedures), docs.Ignored)
	}

	must.Succeed(t, os.Chtimes(path, modified, modified.Add(time.Minute)))
	w.load()
	if len(docs.Ignored) != 1 {
		t.Errorf("after data.json has changed: notes = %q, want one", docs.Ignored)
	}
}
