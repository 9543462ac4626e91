package operations_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// snapshot returns an operator's snapshot in parts of 1500 bytes. It declares suite.URI with the policy, and n other procedures.
func snapshot(policy string, n int, fields ...string) [][]byte {
	var b strings.Builder
	b.WriteString(v1alpha1.SnapshotHeader + "\n---\n" + suite.RealmYAML("realm1", suite.Everything))
	b.WriteString(suite.Declaration(append([]string{"invoke: " + policy}, fields...)...))
	for i := range n {
		b.WriteString(strings.ReplaceAll(suite.Declaration(), "whoami", fmt.Sprintf("other%d", i)))
	}
	return v1alpha1.SplitSnapshot([]byte(strings.TrimSuffix(b.String(), "---\n")), 1500)
}

// A snapshot whose parts arrive one by one takes effect only when it is complete. Meanwhile the state reports what is missing.
func TestPartsOfASnapshotAreServedTogether(t *testing.T) {
	t.Parallel()
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d replicas", replicas), func(t *testing.T) {
			dir := t.TempDir()
			put := func(i int, part []byte) {
				t.Helper()
				path := filepath.Join(dir, v1alpha1.SnapshotFileName(i))
				if err := os.WriteFile(path+".next", part, 0o600); err != nil {
					t.Fatal(err)
				}
				if err := os.Rename(path+".next", path); err != nil {
					t.Fatal(err)
				}
			}
			before, after := snapshot("roundrobin", 6), snapshot("last", 12)
			if len(before) < 2 || len(after) <= len(before) {
				t.Fatalf("the snapshots have %d and %d parts, want at least 2 and more in the second", len(before), len(after))
			}
			for i, part := range before {
				put(i, part)
			}
			dev := suite.Start(t, replicas, func(c *router.DevConfig) { c.Documents = []string{dir} })
			says := func(want string) {
				t.Helper()
				for _, r := range dev.Routers {
					suite.Eventually(t, "the state says "+want, func() bool {
						err := r.State().Documents.Error
						return want == "" && err == "" || want != "" && strings.Contains(err, want)
					})
				}
			}
			served := dev.Routers[0].State().Documents.Hash
			suite.Callee(t, dev, 0, "roundrobin")
			suite.Callee(t, dev, 1, "roundrobin")
			for i := len(after) - 1; i > 0; i-- {
				put(i, after[i])
			}
			says("parts of two snapshots")
			for _, r := range dev.Routers {
				if hash := r.State().Documents.Hash; hash != served || len(r.Missing()) > 0 {
					t.Errorf("while parts are waited for %s is served instead of %s, and %v is missing", hash, served, r.Missing())
				}
			}
			for i := range 4 {
				if got := suite.Who(t, suite.Join(t, dev, i)); got != suite.Name(i%2) {
					t.Errorf("with an incomplete snapshot, call %d went to %s, want %v", i, got, suite.Name(i%2))
				}
			}
			put(0, after[0])
			says("")
			for i := range 4 {
				if got := suite.Who(t, suite.Join(t, dev, i)); got != suite.Name(1) {
					t.Errorf("declared as last, call %d went to %s, want %v", i, got, suite.Name(1))
				}
			}
			one := snapshot("first", 0)
			put(0, one[0])
			for _, r := range dev.Routers {
				suite.Eventually(t, "the snapshot of one part", func() bool {
					return r.State().Documents.Hash == v1alpha1.HashDocuments(map[string][]byte{"snapshot.yaml": one[0]})
				})
			}
			if got := suite.Who(t, suite.Join(t, dev, 1)); got != suite.Name(0) {
				t.Errorf("declared as first, the call went to %s, want %v", got, suite.Name(0))
			}
		})
	}
}

// A router that is older than the operator applies the fields of a procedure that it knows, and warns about the unknown ones.
func TestSnapshotOfALaterVersion(t *testing.T) {
	t.Parallel()
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d replicas", replicas), func(t *testing.T) {
			dir := t.TempDir()
			part := snapshot("last", 0, "retries: 3")[0]
			if err := os.WriteFile(filepath.Join(dir, v1alpha1.SnapshotFileName(0)), part, 0o600); err != nil {
				t.Fatal(err)
			}
			dev := suite.Start(t, replicas, func(c *router.DevConfig) { c.Documents = []string{dir} })
			for _, r := range dev.Routers {
				documents := r.State().Documents
				if documents.Error != "" || !strings.Contains(documents.Warnings, "spec.retries of procedure whoami is not known") {
					t.Errorf("document state = %+v, want no error and a warning about spec.retries", documents)
				}
			}
			c := suite.Join(t, dev, 0)
			if _, err := c.Register(suite.URI, map[string]any{"invoke": "first"}, func(m *wamptest.Message) { c.Yield(m) }); err != nil {
				t.Errorf("registering under enforcement Override: %v", err)
			}
			if _, err := c.Call("com.example.nobody"); wamptest.URI(err) != wamp.ErrNoSuchProcedure {
				t.Errorf("call of an unregistered procedure: got error %v, want %v", err, wamp.ErrNoSuchProcedure)
			}
		})
	}
}
