package operations_test

import (
	"encoding/base64"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// keyFile is the key file of one replica.
type keyFile string

func (f keyFile) write(t *testing.T, keys ...[]byte) {
	t.Helper()
	f.text(t, string(v1alpha1.FormatKeys(keys)))
}

func (f keyFile) text(t *testing.T, content string) {
	t.Helper()
	beside := string(f) + "~"
	if err := os.WriteFile(beside, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(beside, string(f)); err != nil {
		t.Fatal(err)
	}
}

// reports waits until a replica reports these keys and no error about its key file.
func reports(t *testing.T, r *router.Router, keys ...[]byte) {
	t.Helper()
	suite.Eventually(t, fmt.Sprintf("%d keys in use", len(keys)), func() bool {
		s := r.State()
		return slices.Equal(s.Keys, v1alpha1.KeyFingerprints(keys)) && s.KeysError == ""
	})
}

// startKeyed starts replicas that have a key file each, with this key in it.
func startKeyed(t *testing.T, n int, key []byte, documents ...string) (*router.Dev, []keyFile) {
	files := make([]keyFile, n)
	dev := suite.Start(t, n, func(c *router.DevConfig) {
		c.Documents = documents
		c.Configure = func(i int, c *v1alpha1.RouterConfiguration) {
			files[i] = keyFile(filepath.Join(t.TempDir(), "key"))
			files[i].write(t, key)
			c.Cluster.KeyFile = string(files[i])
		}
	})
	return dev, files
}

// keyed starts one more replica, which joins the others with this key.
func keyed(t *testing.T, dev *router.Dev, name string, key []byte, log *slog.Logger) *router.Router {
	t.Helper()
	file := keyFile(filepath.Join(t.TempDir(), "key"))
	file.write(t, key)
	return suite.LateReplica(t, dev, name, log, func(c *v1alpha1.RouterConfiguration) { c.Cluster.KeyFile = string(file) })
}

// No call fails while the cluster's key is rotated under calls between all replicas. Each replica takes each step at a
// different time. Afterwards a replica with the new key can join, and one with the old key cannot.
func TestKeysAreReplacedUnderLoad(t *testing.T) {
	// This test is not parallel, because other tests can delay heartbeats until a link is closed.
	old, fresh := []byte("0123456789abcdef"), []byte("fedcba9876543210fedcba9876543210")
	dev, files := startKeyed(t, 3, old)
	for i := range 3 {
		suite.Callee(t, dev, i, "roundrobin")
	}
	var calls, failed atomic.Int64
	stop := make(chan struct{})
	var callers sync.WaitGroup
	for i := range 3 {
		caller := suite.Join(t, dev, i)
		callers.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				calls.Add(1)
				if _, err := caller.Call(suite.URI); err != nil {
					failed.Add(1)
					t.Errorf("a call from replica %d: %v", i, err)
				}
			}
		})
	}
	steps := [][][]byte{{old, fresh}, {fresh, old}, {fresh}}
	for _, keys := range steps {
		for i := range 3 { // The order of the replicas varies between steps, and calls continue between the updates.
			at := (i + len(keys)) % 3
			files[at].write(t, keys...)
			reports(t, dev.Routers[at], keys...)
			before := calls.Load()
			suite.Eventually(t, "calls between two steps", func() bool { return calls.Load() > before+100 || failed.Load() > 0 })
		}
	}
	for _, r := range dev.Routers {
		if members := r.State().Members; len(members) != 3 {
			t.Errorf("%s sees the members %v, want 3", r.State().Replica, members)
		}
	}
	close(stop)
	callers.Wait()
	t.Logf("%d calls, %d failed", calls.Load(), failed.Load())

	late := keyed(t, dev, "late", fresh, suite.Logger())
	suite.Eventually(t, "a replica with the new key has joined", func() bool {
		return len(late.State().Members) == 4 && len(dev.Routers[0].State().Members) == 4
	})
	var log logbuffer.Buffer
	stranger := keyed(t, dev, "stranger", old, slog.New(slog.NewTextHandler(&log, nil)))
	suite.Eventually(t, "a replica with the old key tells that it reaches nobody", func() bool {
		return strings.Contains(log.String(), "some routers are not reachable yet")
	})
	if members := stranger.State().Members; len(members) != 1 {
		t.Errorf("a replica with the old key sees %v, want only itself", members)
	}
	if members := dev.Routers[0].State().Members; slices.Contains(members, "stranger") {
		t.Errorf("a replica with the old key was let in: %v", members)
	}
}

// An unusable key file leaves the current keys in place, and the replica's state reports the error.
func TestKeysThatCannotBeUsedStayOut(t *testing.T) {
	t.Parallel()
	old := []byte("0123456789abcdef")
	dev, files := startKeyed(t, 2, old)
	for content, want := range map[string]string{
		"# nothing\n": "there is no key in the file",
		base64.StdEncoding.EncodeToString(old) + "\nnon-sense": ":2: the key is not base64",
		"ZmVkY2JhOTg3NjU0MzIxMA==":                             "it would lose the other routers",
	} {
		files[0].text(t, content)
		suite.Eventually(t, want, func() bool { return strings.Contains(dev.Routers[0].State().KeysError, want) })
		if keys := dev.Routers[0].State().Keys; !slices.Equal(keys, v1alpha1.KeyFingerprints([][]byte{old})) {
			t.Errorf("with the key file %q, the keys are %v, want only the old key", content, keys)
		}
	}
	files[0].write(t, old)
	reports(t, dev.Routers[0], old)
	if members := dev.Routers[1].State().Members; len(members) != 2 {
		t.Errorf("the members are %v, want 2", members)
	}
}

func TestNewKeyKeepsTheErrorOfInvalidDocuments(t *testing.T) {
	t.Parallel()
	old := []byte("0123456789abcdef")
	fresh := []byte("fedcba9876543210")
	documents := filepath.Join(t.TempDir(), "realm.yaml")
	keyFile(documents).text(t, routertest.OpenRealm)
	dev, files := startKeyed(t, 1, old, documents)
	r := dev.Routers[0]
	keyFile(documents).text(t, "kind: [")
	suite.Eventually(t, "the error of the documents", func() bool { return r.State().Documents.Error != "" })
	for step, keys := range [][][]byte{{old, fresh}, {fresh, old}, {fresh}} {
		files[0].write(t, keys...)
		reports(t, r, keys...)
		if r.State().Documents.Error == "" {
			t.Errorf("after step %d, the documents count as valid", step+1)
		}
	}
}
