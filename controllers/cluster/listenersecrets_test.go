package cluster

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/controllers/cluster/secrets"
)

// Only a Secret that has changed since tracking began counts as a change, so a restarted operator annotates no pod.
func TestListenerSecrets(t *testing.T) {
	l := &listenerSecrets{}
	tls, other := types.NamespacedName{Namespace: "apps", Name: "tls"}, types.NamespacedName{Namespace: "apps", Name: "other"}
	now := time.Unix(1000, 0)
	note := func(name types.NamespacedName, version string) bool {
		return l.recordChange(secrets.Change{Secret: name, Version: version}, now)
	}
	state := func() string { versions, _ := l.lastChange(); return versions }
	l.track([]types.NamespacedName{tls})
	if note(tls, "") || note(other, "7") || state() != "" {
		t.Error("a missing or untracked Secret counts as a change, want it ignored")
	}
	if !note(tls, "1") || note(tls, "1") || state() != "" || l.notificationCount() != 3 {
		t.Error("a Secret's first version must trigger one reconcile, must not count as a change, and must bring the notifications to 3")
	}
	if !note(tls, "2") || state() != "tls-2" {
		t.Errorf("after a new version, lastChange = %q, want tls-2 and a reconcile", state())
	}
	if _, changed := l.lastChange(); !changed.Equal(now) {
		t.Errorf("the time of the last change is %s, want %s", changed, now)
	}
	l.track([]types.NamespacedName{tls, other})
	if !note(other, "7") || state() != "other-7.tls-2" {
		t.Errorf("with a second tracked Secret, lastChange = %q, want other-7.tls-2 and a reconcile", state())
	}
	l.track(nil)
	if state() != "" || note(tls, "3") {
		t.Error("a Secret that is no longer tracked counts as a change, want it ignored")
	}
}
