package cluster

import (
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/controllers/secrets"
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
		t.Error("a Secret that was never read is known")
	}
	_, _, changes := c.get(name, []string{"alice"})
	update("1", changes, "alice")
	if !fresh("alice") || fresh("alice", "bob") || change("1") {
		t.Error("what was read does not count, counts for other keys, or is news")
	}
	if !change("2") || fresh("alice") || !change("2") {
		t.Error("another version is no news, or not as long as it was not read")
	}
	_, _, changes = c.get(name, []string{"alice"})
	if !change("3") { // arrives while version 2 is being read
		t.Error("a change is no news")
	}
	update("2", changes, "alice")
	if fresh("alice") {
		t.Error("what changed while it was read counts")
	}
	_, _, changes = c.get(name, []string{"alice"})
	update("3", changes, "alice")
	if !fresh("alice") || !change("") {
		t.Error("a Secret that is gone is no news")
	}
	c.update(nil, nil)
	if len(c.secrets)+len(c.changes) != 0 {
		t.Error("what nobody refers to is remembered")
	}
}
