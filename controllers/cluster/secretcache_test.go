package cluster

import (
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/controllers/cluster/secrets"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// A cached Secret is up to date until the watch reports another version, even while the Secret is being read.
// Secrets that no realm refers to are dropped.
func TestSecretCache(t *testing.T) {
	c := &secretCache{}
	name := types.NamespacedName{Namespace: "apps", Name: "people"}
	change := func(version string) bool { return c.recordChange(secrets.Change{Secret: name, Version: version}) }
	update := func(version string, changes int, keys ...string) {
		c.update(map[types.NamespacedName][]string{name: keys}, map[types.NamespacedName]cachedSecret{
			name: {secret: snapshot.Secret{Values: map[string][]byte{"alice": []byte(version)}}, keys: keys, version: version, changes: changes}})
	}
	fresh := func(keys ...string) bool {
		_, fresh, _ := c.get(name, keys)
		return fresh
	}
	if fresh("alice") || !change("1") {
		t.Error("a Secret that was never read must not be fresh, and its first version must count as a change")
	}
	_, _, changes := c.get(name, []string{"alice"})
	update("1", changes, "alice")
	if !fresh("alice") || fresh("alice", "bob") || change("1") {
		t.Error("a Secret must be fresh only for the keys that were read, and its cached version must not count as a change")
	}
	if !change("2") || fresh("alice") || !change("2") {
		t.Error("a new version must make the cached Secret stale, and count as a change until it is read")
	}
	_, _, changes = c.get(name, []string{"alice"})
	if !change("3") { // the watch reports version 3 while version 2 is being read
		t.Error("recordChange = false for a new version during a read, want true")
	}
	update("2", changes, "alice")
	if fresh("alice") {
		t.Error("a Secret that changed during its read is fresh, want stale")
	}
	_, _, changes = c.get(name, []string{"alice"})
	update("3", changes, "alice")
	if !fresh("alice") || !change("") {
		t.Error("a Secret must be fresh after another read, and its deletion must count as a change")
	}
	c.update(nil, nil)
	if len(c.secrets)+len(c.changes) != 0 {
		t.Error("the cache keeps a Secret that no realm refers to, want it empty")
	}
}
