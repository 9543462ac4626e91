package config

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/fsnotify/fsnotify"
)

const (
	// debounceDelay is how long the files must be unchanged before they are read, because editors and copy tools write in
	// several steps.
	debounceDelay = 20 * time.Millisecond
	// pollInterval is how often the files are reread regardless of notifications, which some file systems lack.
	pollInterval = 10 * time.Second
	// truncatedFileGrace is how long a truncated file must stay empty before its resources are removed.
	truncatedFileGrace = 10 * time.Second
	// removedRealmGrace is how long the files must be unchanged before a realm that they lack is removed.
	removedRealmGrace = 2 * time.Second
	// maxRemovalDelay limits the wait for unchanged files. All later edits wait with the removal, also a revoked password, so
	// a script that keeps changing the files must not extend the wait forever.
	maxRemovalDelay = 30 * time.Second
)

// Watch loads the manifests at paths and calls apply with them: once at the start, and then whenever their content changes,
// until ctx is done. If they are invalid, apply gets the error, and the previous manifests stay in effect. A truncated file
// is applied only after 10 to 20 seconds, because it is usually about to be rewritten. For the same reason, manifests that
// lack a realm of the previous ones are applied only once they have been unchanged for two seconds, or after 30 seconds of
// changes. The operator's snapshot never waits.
//
// It watches folders instead of files. So it detects files that are replaced by a rename, and the
// changed symbolic link with which Kubernetes updates a mounted ConfigMap.
func Watch(ctx context.Context, log *slog.Logger, paths []string, apply func(*Documents, error)) {
	w := &watcher{log: log, paths: paths, apply: apply}
	w.run(ctx)
}

// WatchKeys is like Watch, but for the file with the keys that encrypt the traffic between routers.
func WatchKeys(ctx context.Context, log *slog.Logger, path string, apply func([][]byte, error)) {
	last := ""
	watchFolders(ctx, log, []string{path}, nil, func() {
		content, err := readFile(path)
		seen := "keys " + string(content)
		if err != nil {
			seen = "error " + err.Error()
		}
		if seen == last {
			return
		}
		last = seen
		if err != nil {
			apply(nil, err)
			return
		}
		apply(parseKeys(path, content))
	})
}

// watchFolders calls load immediately, after each change in the directories of paths, every pollInterval, and whenever
// recheck delivers a value, until ctx is done. recheck may be nil.
func watchFolders(ctx context.Context, log *slog.Logger, paths []string, recheck <-chan time.Time, load func()) {
	var events chan fsnotify.Event
	var errs chan error
	if notify, err := fsnotify.NewWatcher(); err != nil {
		log.Warn("cannot watch files, polling instead", "error", err, "interval", pollInterval)
	} else {
		defer func() { _ = notify.Close() }()
		for _, dir := range folders(paths) {
			if err := notify.Add(dir); err != nil {
				log.Warn("cannot watch a folder, polling instead", "folder", dir, "error", err, "interval", pollInterval)
			}
		}
		events, errs = notify.Events, notify.Errors
	}
	load() // after the watch began, so that no change is missed

	poll := time.NewTicker(pollInterval)
	defer poll.Stop()
	quiet := time.NewTimer(debounceDelay)
	defer quiet.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-events:
			quiet.Reset(debounceDelay)
		case err := <-errs: // for example an overflow of the kernel's queue
			log.Warn("watching files", "error", err)
			quiet.Reset(debounceDelay)
		case <-quiet.C:
			load()
		case <-poll.C:
			load()
		case <-recheck:
			load()
		}
	}
}

type watcher struct {
	log   *slog.Logger
	paths []string
	apply func(*Documents, error)
	last  string // the content hash or error at the last call of apply
	// lastFailed is true if the last call of apply had an error.
	lastFailed bool
	// skipOtherToolsFiles is true if other tools' files are skipped, as in LoadProject.
	skipOtherToolsFiles bool
	// nonEmpty maps the path of each file that had content at the last load to its FileInfo.
	nonEmpty map[string]os.FileInfo
	// emptySince is the time at which a file in nonEmpty was first found truncated. It is zero while there is no such file.
	emptySince time.Time
	// lastRead is the content hash or error at the last read, applied or not. unchangedSince is when it was first read.
	lastRead       string
	unchangedSince time.Time
	// realms holds the names of the realms in the last valid manifests that were applied.
	realms []string
	// postponedSince is when the pending removal of a realm was first postponed. It is zero while no removal is pending. A
	// removal stays pending while the files are invalid for less than removedRealmGrace, as half-written files are.
	postponedSince time.Time
	// postponed holds the documents of lastRead while their removal of a realm is postponed, and is otherwise nil. It saves
	// parsing them again.
	postponed *Documents
	// recheck fires when a postponed removal of a realm is due.
	recheck *time.Timer
}

// run loads the manifests at the start and after each change, until ctx is done.
func (w *watcher) run(ctx context.Context) {
	w.recheck = time.NewTimer(removedRealmGrace)
	w.recheck.Stop()
	defer w.recheck.Stop()
	watchFolders(ctx, w.log, w.paths, w.recheck.C, w.load)
}

// awaitsContent reports whether a file was truncated less than truncatedFileGrace ago. A shell truncates the file in "command > file"
// before the command writes anything. Applying the empty file would end all sessions of its realms.
func (w *watcher) awaitsContent(files []file) bool {
	i := slices.IndexFunc(files, func(f file) bool { return len(f.content) == 0 && os.SameFile(f.info, w.nonEmpty[f.path]) })
	if i < 0 {
		w.emptySince = time.Time{}
		return false
	}
	if w.emptySince.IsZero() {
		w.emptySince = time.Now()
		w.log.Info("file is empty, its previous documents stay in use while it may be rewritten", "file", files[i].path, "wait", truncatedFileGrace)
	}
	return time.Since(w.emptySince) < truncatedFileGrace
}

func (w *watcher) recordNonEmpty(files []file) {
	w.nonEmpty = map[string]os.FileInfo{}
	for _, f := range files {
		if len(f.content) > 0 {
			w.nonEmpty[f.path] = f.info
		}
	}
	w.emptySince = time.Time{}
}

// load reads the files, and applies them if they have changed and are not likely to be half written.
func (w *watcher) load() {
	files, err := readDocuments(w.paths)
	var seen string
	var skipped []string
	if err != nil {
		seen = "error " + err.Error()
	} else {
		skipped = skippedJSONNotes(w.paths, files)
		seen = "hash " + hash(files) + strings.Join(skipped, "\n") // a new note causes a load, which logs it
	}
	changed := seen != w.lastRead
	if changed {
		if w.lastFailed && w.lastRead == w.last && time.Since(w.unchangedSince) >= removedRealmGrace {
			w.postponedSince = time.Time{}
		}
		w.lastRead = seen
		w.unchangedSince = time.Now()
		w.postponed = nil
	}
	if err == nil {
		if w.awaitsContent(files) {
			return
		}
		w.recordNonEmpty(files)
	}
	if seen == w.last {
		if !w.lastFailed {
			w.postponedSince = time.Time{}
		}
		return
	}
	docs := w.postponed
	if err == nil && docs == nil {
		docs, err = w.parse(files, skipped)
	}
	if err == nil {
		realms := realmNames(docs)
		if missing, wait := w.removalDelay(files, realms); wait > 0 {
			if changed {
				w.log.Info("documents lack a realm, the previous ones stay in use while the files may be rewritten", "realm", missing, "wait", removedRealmGrace)
			}
			w.postponed = docs
			w.recheck.Reset(wait)
			return
		}
		w.realms = realms
		w.postponedSince = time.Time{}
	}
	w.last = seen
	w.lastFailed = err != nil
	w.postponed = nil
	w.apply(docs, err)
}

func (w *watcher) parse(files []file, skipped []string) (*Documents, error) {
	if w.skipOtherToolsFiles {
		markUnrelated(files, w.paths)
	}
	return parseDocuments(files, skipped)
}

// removalDelay returns a served realm that is not among realms, and how much longer the files must stay unchanged before it
// is removed. A script that writes a file in pieces, or empties the folder first, would otherwise end all sessions of that
// realm. The operator's snapshot is always complete, and needs no delay.
func (w *watcher) removalDelay(files []file, realms []string) (missing string, wait time.Duration) {
	if slices.ContainsFunc(files, func(f file) bool { return f.fromOperator }) {
		return "", 0
	}
	for _, served := range w.realms {
		if !slices.Contains(realms, served) {
			if w.postponedSince.IsZero() {
				w.postponedSince = time.Now()
			}
			return served, min(removedRealmGrace-time.Since(w.unchangedSince), maxRemovalDelay-time.Since(w.postponedSince))
		}
	}
	return "", 0
}

func realmNames(docs *Documents) []string {
	names := make([]string, len(docs.Realms))
	for i, realm := range docs.Realms {
		names[i] = realm.Spec.Realm
	}
	return names
}

// folders returns the folders to watch: those in paths, and the folder of each file.
func folders(paths []string) []string {
	seen := map[string]bool{}
	var dirs []string
	add := func(dir string) {
		if !seen[dir] {
			seen[dir] = true
			dirs = append(dirs, dir)
		}
	}
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			add(path)
		} else {
			add(filepath.Dir(path))
		}
	}
	return dirs
}
