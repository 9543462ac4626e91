package config

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

type applied struct {
	docs *Documents
	err  error
}

func watch(t *testing.T, paths ...string) <-chan applied {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	got := make(chan applied, 16)
	done := make(chan struct{})
	go func() {
		defer close(done)
		Watch(ctx, slog.New(slog.DiscardHandler), paths, func(d *Documents, err error) { got <- applied{d, err} })
	}()
	t.Cleanup(func() {
		cancel()
		<-done
		goleak.VerifyNone(t)
	})
	return got
}

func next(t *testing.T, got <-chan applied) applied {
	t.Helper()
	select {
	case a := <-got:
		return a
	case <-time.After(time.Minute):
		t.Fatal("nothing was applied within a minute")
		return applied{}
	}
}

func TestWatchFollowsAFileThatIsReplaced(t *testing.T) {
	dir := t.TempDir()
	path := write(t, dir, "docs.yaml", goodRealm)
	got := watch(t, path)
	if a := next(t, got); a.err != nil || len(a.docs.Realms) != 1 {
		t.Fatalf("first load: %+v, want one realm", a)
	}
	// Replace the file as an editor does: write a temporary file and rename it.
	if err := os.Rename(write(t, dir, "docs.yaml~", goodRealm+"---\n"+goodProcedure), path); err != nil {
		t.Fatal(err)
	}
	if a := next(t, got); a.err != nil || len(a.docs.Procedures) != 1 {
		t.Fatalf("after the rename: %+v, want one procedure", a)
	}
	rewritten := func(content string) applied {
		write(t, dir, "docs.yaml", content)
		return next(t, got)
	}
	if a := rewritten("kind: [\n"); a.err == nil || !strings.Contains(a.err.Error(), "docs.yaml:") {
		t.Fatalf("load of an invalid file = %+v, want an error that names docs.yaml", a)
	}
	if a := rewritten(goodRealm); a.err != nil {
		t.Fatalf("loading the corrected file: %v", a.err)
	}
}

// manualWatcher returns a watcher whose loads the test triggers. It appends the number of realms of each applied load to realms.
func manualWatcher(t *testing.T, path string, realms *[]int) *watcher {
	w := &watcher{log: slog.New(slog.DiscardHandler), paths: []string{path}, recheck: time.NewTimer(time.Hour)}
	w.recheck.Stop()
	w.apply = func(d *Documents, err error) {
		must.Succeed(t, err)
		*realms = append(*realms, len(d.Realms))
	}
	return w
}

// loadWhenDue waits for the time at which w wants to read the files again, and loads them.
func loadWhenDue(w *watcher) {
	<-w.recheck.C
	w.load()
}

func TestRealmIsRemovedOnlyAfterTheFilesStayUnchanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		path := write(t, dir, "docs.yaml", goodRealm)
		var realms []int
		w := manualWatcher(t, dir, &realms)
		w.load()

		must.Succeed(t, os.Remove(path))
		w.load()
		for _, content := range []string{"# generated\n", goodProcedure, goodRealm, goodProcedure} {
			time.Sleep(removedRealmGrace - time.Millisecond)
			w.load()
			write(t, dir, "docs.yaml", content)
			w.load()
		}
		if !slices.Equal(realms, []int{1}) {
			t.Fatalf("while the files kept changing, the numbers of realms were %v, want [1]", realms)
		}

		lastChange := time.Now()
		time.Sleep(time.Second)
		w.load() // as after a change of another file in the folder
		loadWhenDue(w)
		if took := time.Since(lastChange); !slices.Equal(realms, []int{1, 0}) || took != 2*time.Second {
			t.Errorf("%v after the last change, the numbers of realms were %v, want [1 0] after 2s", took, realms)
		}
	})
}

func TestFilesThatKeepChangingPostponeARemovalOnlyUpToALimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var realms []int
		w := manualWatcher(t, dir, &realms)
		// A removal that was postponed and undone must not shorten the next wait.
		for _, content := range []string{goodRealm, goodProcedure, goodRealm} {
			write(t, dir, "docs.yaml", content)
			w.load()
		}
		time.Sleep(time.Hour)

		began := time.Now()
		for len(realms) == 1 && time.Since(began) < time.Minute {
			write(t, dir, "docs.yaml", "# generated at "+time.Now().String()+"\n"+goodProcedure)
			w.load()
			if len(realms) == 1 {
				time.Sleep(time.Second)
			}
		}
		if took := time.Since(began); !slices.Equal(realms, []int{1, 0}) || took != 30*time.Second {
			t.Errorf("after %v, the numbers of realms were %v, want [1 0] after 30s", took, realms)
		}
	})
}

const halfWritten = "kind: [WampRealm"

// tolerantWatcher is like manualWatcher, but ignores loads that fail. It has loaded a folder with one realm.
func tolerantWatcher(t *testing.T, dir string, realms *[]int) *watcher {
	w := manualWatcher(t, dir, realms)
	record := w.apply
	w.apply = func(d *Documents, err error) {
		if err == nil {
			record(d, nil)
		}
	}
	write(t, dir, "docs.yaml", goodRealm)
	w.load()
	return w
}

func TestFilesThatAreBrieflyInvalidPostponeARemovalOnlyUpToALimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var realms []int
		w := tolerantWatcher(t, dir, &realms)

		began := time.Now()
		for len(realms) == 1 && time.Since(began) < time.Minute {
			write(t, dir, "docs.yaml", halfWritten)
			w.load()
			w.load()
			write(t, dir, "docs.yaml", goodProcedure)
			w.load()
			if len(realms) == 1 {
				time.Sleep(time.Second)
			}
		}
		if took := time.Since(began); !slices.Equal(realms, []int{1, 0}) || took != 30*time.Second {
			t.Errorf("after %v, the numbers of realms were %v, want [1 0] after 30s", took, realms)
		}
	})
}

func TestScriptThatRunsAgainAfterAMistakeRemovesNoRealm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var realms []int
		w := tolerantWatcher(t, dir, &realms)

		for _, lastPiece := range []string{halfWritten, goodRealm} {
			write(t, dir, "docs.yaml", goodProcedure)
			w.load()
			write(t, dir, "docs.yaml", goodProcedure+"---\n"+lastPiece)
			w.load()
			time.Sleep(time.Minute)
		}
		if !slices.Equal(realms, []int{1, 1}) {
			t.Errorf("the numbers of realms were %v, want [1 1]", realms)
		}
	})
}

func TestPostponedRemovalDoesNotParseTheFilesAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var realms []int
		w := manualWatcher(t, dir, &realms)
		var others strings.Builder
		for i := range 100 {
			others.WriteString("---\n" + strings.ReplaceAll(goodRealm, "realm1", "other"+strconv.Itoa(i)))
		}
		write(t, dir, "docs.yaml", goodRealm+others.String())
		w.load()
		unchanged := testing.AllocsPerRun(5, w.load)

		write(t, dir, "docs.yaml", others.String())
		if postponed := testing.AllocsPerRun(5, w.load); postponed > 2*unchanged {
			t.Errorf("a load allocates %v times while a removal is postponed, want about the %v of unchanged files", postponed, unchanged)
		}
		loadWhenDue(w)
		if !slices.Equal(realms, []int{101, 100}) {
			t.Errorf("the numbers of realms were %v, want [101 100]", realms)
		}
	})
}

func TestLoadThatKeepsAllRealmsDoesNotWaitForAPostponedRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var realms []int
		w := manualWatcher(t, dir, &realms)
		other := strings.ReplaceAll(goodRealm, "realm1", "realm2")
		began := time.Now()
		for _, content := range []string{goodRealm, other, goodRealm + "---\n" + other} {
			write(t, dir, "docs.yaml", content)
			w.load()
		}
		if took := time.Since(began); !slices.Equal(realms, []int{1, 2}) || took != 0 {
			t.Errorf("after %v, the numbers of realms were %v, want [1 2] at once", took, realms)
		}
	})
}

func TestOperatorSnapshotRemovesARealmAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var realms []int
		w := manualWatcher(t, dir, &realms)
		for _, content := range []string{goodRealm, ""} {
			write(t, dir, v1alpha1.SnapshotFileName(0), v1alpha1.SnapshotHeader+"\n"+content)
			w.load()
		}
		if !slices.Equal(realms, []int{1, 0}) {
			t.Errorf("the numbers of realms were %v, want [1 0]", realms)
		}
	})
}

func TestWatchRemovesTheRealmOfADeletedFile(t *testing.T) {
	testrun.Need(t, testrun.Gate) // the test waits two seconds in real time, because it needs notifications
	dir := t.TempDir()
	path := write(t, dir, "docs.yaml", goodRealm)
	got := watch(t, dir)
	next(t, got)
	began := time.Now()
	must.Succeed(t, os.Remove(path))
	if a := next(t, got); a.err != nil || len(a.docs.Realms) != 0 || time.Since(began) < removedRealmGrace {
		t.Errorf("%v after the deletion: %+v, want no realm, and not before %v", time.Since(began), a, removedRealmGrace)
	}
}

func TestFileThatIsEmptiedInPlaceKeepsItsDocumentsForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		path := write(t, dir, "docs.yaml", goodRealm)
		var realms []int
		w := manualWatcher(t, path, &realms)
		w.load()
		for range 3 {
			write(t, dir, "docs.yaml", "")
			w.load()
			time.Sleep(truncatedFileGrace / 2)
			w.load()
			write(t, dir, "docs.yaml", goodRealm)
			w.load()
		}
		if !slices.Equal(realms, []int{1}) {
			t.Fatalf("while the file was rewritten, the numbers of realms were %v, want [1]", realms)
		}

		write(t, dir, "docs.yaml", "")
		w.load()
		time.Sleep(truncatedFileGrace)
		w.load()
		if !slices.Equal(realms, []int{1, 0}) {
			t.Fatalf("after the file stayed empty, the numbers of realms were %v, want [1 0]", realms)
		}

		write(t, dir, "docs.yaml", goodRealm)
		w.load()
		if err := os.Rename(write(t, dir, "docs.yaml~", ""), path); err != nil {
			t.Fatal(err)
		}
		w.load()
		loadWhenDue(w)
		if !slices.Equal(realms, []int{1, 0, 1, 0}) {
			t.Errorf("after the file was replaced by an empty one, the numbers of realms were %v, want [1 0 1 0]", realms)
		}
	})
}

// Watch notices when the kubelet updates a mounted ConfigMap by swapping the symbolic link "..data".
func TestWatchFollowsAMountedConfigMap(t *testing.T) {
	dir := t.TempDir()
	version := func(name, content string) {
		t.Helper()
		if err := os.Mkdir(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
		write(t, filepath.Join(dir, name), "snapshot.yaml", content)
		link := filepath.Join(dir, "..data_tmp")
		if err := os.Symlink(name, link); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(link, filepath.Join(dir, "..data")); err != nil {
			t.Fatal(err)
		}
	}
	version("..1", goodRealm)
	if err := os.Symlink("..data/snapshot.yaml", filepath.Join(dir, "snapshot.yaml")); err != nil {
		t.Fatal(err)
	}
	got := watch(t, dir)
	if a := next(t, got); a.err != nil || len(a.docs.Procedures) != 0 {
		t.Fatalf("first load: %+v, want no procedures and no error", a)
	}
	version("..2", goodRealm+"---\n"+goodProcedure)
	if a := next(t, got); a.err != nil || len(a.docs.Procedures) != 1 {
		t.Fatalf("after the swap: %+v, want one procedure", a)
	}
}

// WatchKeys reports each change of the key file, with an error if the file is invalid or missing.
func TestWatchKeysFollowsTheFile(t *testing.T) {
	dir := t.TempDir()
	path := write(t, dir, "key", "MDEyMzQ1Njc4OWFiY2RlZg==")
	ctx, cancel := context.WithCancel(t.Context())
	type applied struct {
		keys [][]byte
		err  error
	}
	got, done := make(chan applied, 16), make(chan struct{})
	go func() {
		defer close(done)
		WatchKeys(ctx, slog.New(slog.DiscardHandler), path, func(keys [][]byte, err error) { got <- applied{keys, err} })
	}()
	t.Cleanup(func() {
		cancel()
		<-done
		goleak.VerifyNone(t)
	})
	next := func() applied {
		t.Helper()
		select {
		case a := <-got:
			return a
		case <-time.After(time.Minute):
			t.Fatal("nothing was applied within a minute")
			return applied{}
		}
	}
	replace := func(content string) {
		t.Helper()
		if err := os.Rename(write(t, dir, "key~", content), path); err != nil {
			t.Fatal(err)
		}
	}
	if a := next(); a.err != nil || len(a.keys) != 1 {
		t.Fatalf("first load: %+v, want one key", a)
	}
	replace("MDEyMzQ1Njc4OWFiY2RlZg==\nZmVkY2JhOTg3NjU0MzIxMA==")
	if a := next(); a.err != nil || len(a.keys) != 2 {
		t.Fatalf("load after a key was added = %+v, want two keys", a)
	}
	replace("MDEyMzQ1Njc4OWFiY2RlZg==\n?")
	if a := next(); a.err == nil || !strings.Contains(a.err.Error(), "key:2:") {
		t.Fatalf("load of an invalid file = %+v, want an error in line 2", a)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if a := next(); a.err == nil || !strings.Contains(a.err.Error(), "cannot be read") {
		t.Fatalf("load of a missing file = %+v, want an error that it cannot be read", a)
	}
	replace("ZmVkY2JhOTg3NjU0MzIxMA==")
	if a := next(); a.err != nil || len(a.keys) != 1 {
		t.Fatalf("load of the restored file = %+v, want one key", a)
	}
}
