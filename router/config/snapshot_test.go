package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// snapshotParts returns a snapshot with n procedures as the operator writes it, split into parts of 700 bytes.
func snapshotParts(n int) [][]byte {
	var b strings.Builder
	b.WriteString(v1alpha1.SnapshotHeader + "\n---\n" + goodRealm)
	for i := range n {
		b.WriteString("---\n" + strings.Replace(goodProcedure, "com.example.add", fmt.Sprintf("com.example.add%d", i), 1))
	}
	return v1alpha1.SplitSnapshot([]byte(b.String()), 700)
}

// A snapshot of several parts is served only when all its parts have arrived. Parts left over from a larger snapshot are ignored.
func TestWatchServesWholeSnapshots(t *testing.T) {
	dir := t.TempDir()
	put := func(i int, part []byte) {
		t.Helper()
		// Replace the file atomically, as the kubelet does.
		if err := os.Rename(write(t, t.TempDir(), "part", string(part)), filepath.Join(dir, v1alpha1.SnapshotFileName(i))); err != nil {
			t.Fatal(err)
		}
	}
	small, large := snapshotParts(2), snapshotParts(20)
	if len(small) != 2 || len(large) < 4 {
		t.Fatalf("the snapshots have %d and %d parts, want 2 and at least 4", len(small), len(large))
	}
	for i, part := range small {
		put(i, part)
	}
	got := watch(t, dir)
	if a := next(t, got); a.err != nil || len(a.docs.Procedures) != 2 {
		t.Fatalf("first load: %+v, want 2 procedures", a)
	}
	// Write the larger snapshot from its last part to its first, as the operator does.
	for i := len(large) - 1; i > 0; i-- {
		put(i, large[i])
		if i == 1 {
			if a := next(t, got); !IsTemporary(a.err) || !strings.Contains(a.err.Error(), "parts of two snapshots") {
				t.Fatalf("load of mixed parts = %+v, want a temporary error about parts of two snapshots", a)
			}
		}
	}
	put(0, large[0])
	if a := next(t, got); a.err != nil || len(a.docs.Procedures) != 20 {
		t.Fatalf("load of the larger snapshot = %+v, want 20 procedures", a)
	}
	// The first part of a small snapshot arrives before the old parts are removed.
	one := snapshotParts(0)
	put(0, one[0])
	a := next(t, got)
	if a.err != nil || len(a.docs.Procedures) != 0 || len(a.docs.Realms) != 1 {
		t.Fatalf("load of a single-part snapshot = %+v, want one realm and no procedures", a)
	}
	if want := v1alpha1.HashDocuments(map[string][]byte{"snapshot.yaml": one[0]}); a.docs.Hash != want {
		t.Errorf("files that are left over change the hash")
	}
	put(0, large[0])
	if a := next(t, got); a.err != nil || len(a.docs.Procedures) != 20 {
		t.Fatalf("second load of the larger snapshot = %+v, want 20 procedures", a)
	}
	if err := os.Remove(filepath.Join(dir, v1alpha1.SnapshotFileName(2))); err != nil {
		t.Fatal(err)
	}
	if a := next(t, got); !IsTemporary(a.err) || !strings.Contains(a.err.Error(), "snapshot-2.yaml") {
		t.Fatalf("load with a missing part = %+v, want a temporary error that names snapshot-2.yaml", a)
	}
}

// A user's files that only have the names of snapshot parts are loaded as ordinary documents.
func TestFilesOfOthersAreNoParts(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "snapshot.yaml", goodRealm)
	write(t, dir, "snapshot-1.yaml", goodProcedure)
	docs, err := LoadDocuments([]string{dir})
	if err != nil || len(docs.Procedures) != 1 {
		t.Errorf("LoadDocuments() = %+v, %v, want one procedure", docs, err)
	}
}
