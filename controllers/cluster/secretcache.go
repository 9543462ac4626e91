package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/validation"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/secrets"
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// secretCache caches the Secret values that a WampCluster's realms refer to, and no other values. Without it, each change of
// a procedure would read all Secrets again.
type secretCache struct {
	mu      sync.Mutex
	secrets map[types.NamespacedName]cachedSecret
	// changes maps each Secret to the number of changes that its watch has reported.
	changes map[types.NamespacedName]int
}

// cachedSecret holds the referenced values of one Secret, with the resourceVersion and the time of the read.
type cachedSecret struct {
	secret  snapshot.Secret
	keys    []string
	version string
	readAt  time.Time
	// changes is how many changes the Secret's watch had reported before the Secret was read. The entry is outdated once the
	// watch has reported more.
	changes int
	// stale is true if the values were restored from the published credentials at startup, or if the last read has failed.
	stale bool
	// forbidden measures how long reads of the Secret have failed with 403 while its last values were kept.
	forbidden conditionTimer
}

// restore fills the cache with the values that an earlier operator process has published. They are the fallback if the first
// read of a Secret fails.
func (c *secretCache) restore(published snapshot.Secrets) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.secrets = map[types.NamespacedName]cachedSecret{}
	for name, secret := range published {
		c.secrets[name] = cachedSecret{secret: secret, stale: true}
	}
}

// recordChange records a change that the watch reported, and reports whether the Secret has to be read again.
func (c *secretCache) recordChange(change secrets.Change) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	last, known := c.secrets[change.Secret]
	if known && change.Version != "" && last.version == change.Version && last.changes == c.changes[change.Secret] {
		return false
	}
	if c.changes == nil {
		c.changes = map[types.NamespacedName]int{}
	}
	c.changes[change.Secret]++
	return true
}

// get returns the cache entry of a Secret, and reports whether it is up to date and has exactly the given keys. The last
// result is the number of changes that the Secret's watch has reported. A caller that reads the Secret again stores that
// number in the new entry.
func (c *secretCache) get(name types.NamespacedName, keys []string) (cached cachedSecret, current bool, changes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	last, known := c.secrets[name]
	changes = c.changes[name]
	return last, known && !last.stale && last.changes == changes && slices.Equal(last.keys, keys), changes
}

// dropUnreadable removes the entries of Secrets whose read was forbidden before the given time, and reports whether there
// were any. Such reads must be retried, because no watch reports that the permission has been granted.
func (c *secretCache) dropUnreadable(before time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	size := len(c.secrets)
	maps.DeleteFunc(c.secrets, func(_ types.NamespacedName, cached cachedSecret) bool {
		return cached.secret.Reason == snapshot.ReasonSecretUnreadable && cached.readAt.Before(before)
	})
	return len(c.secrets) < size
}

// update adds the Secrets that were read, and drops those that no realm refers to.
func (c *secretCache) update(references map[types.NamespacedName][]string, read map[types.NamespacedName]cachedSecret) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.secrets == nil {
		c.secrets = map[types.NamespacedName]cachedSecret{}
	}
	maps.Copy(c.secrets, read)
	for name := range c.secrets {
		if _, wanted := references[name]; !wanted {
			delete(c.secrets, name)
		}
	}
	for name := range c.changes {
		if _, wanted := references[name]; !wanted {
			delete(c.changes, name)
		}
	}
}

// secretsOf returns the Secret values and issuer keys that a snapshot refers to. It reads only the Secrets that have changed
// since the last call.
func (r *Reconciler) secretsOf(ctx context.Context, s *scope, compiled *snapshot.Snapshot) (snapshot.Secrets, error) {
	references := compiled.References()
	out := r.issuerKeys(s, compiled)
	maps.DeleteFunc(references, func(name types.NamespacedName, _ []string) bool { return name.Name == v1alpha1.IssuerKeysName })
	for name := range references {
		if problems := validation.NameIsDNSSubdomain(name.Name, false); len(problems) > 0 {
			out[name] = snapshot.Secret{Reason: snapshot.ReasonSecretNotFound, Trouble: fmt.Sprintf(
				"%q is not a valid name of a Secret.", name.Name)}
			delete(references, name)
		}
	}
	watched := maps.Clone(references)
	listener := listenerSecretNames(s.cluster)
	for _, name := range append(ownSecretNames(s.name), listener...) {
		if _, found := watched[name]; !found {
			watched[name] = nil
		}
	}
	s.memory.listener.track(listener)
	r.Secrets.Watch(s.name, watched) // watch before reading, so that no change is missed
	read := map[types.NamespacedName]cachedSecret{}
	defer func() { s.memory.secrets.update(references, read) }()
	for name, keys := range references {
		cached, fresh, changes := s.memory.secrets.get(name, keys)
		if !fresh {
			var err error
			cached, err = r.refreshSecret(ctx, s, name, keys, cached)
			if err != nil {
				return nil, err
			}
			cached.changes = changes
			cached.readAt = s.now
			read[name] = cached
		}
		if cached.stale {
			s.memory.dirty.Store(true)
			s.requeueAfter(throttleMax)
		}
		out[name] = cached.secret
	}
	return out, nil
}

// refreshSecret reads a Secret again. If the read fails, it returns the last values, so that no principal is locked out. The
// values are dropped only after reads have failed with 403 for r.Resync, because a brief 403 also occurs while an RBAC role
// is replaced.
func (r *Reconciler) refreshSecret(ctx context.Context, s *scope, name types.NamespacedName, keys []string, last cachedSecret) (cachedSecret, error) {
	next, err := r.readSecret(ctx, name, keys)
	if err == nil {
		return next, nil
	}
	kept := cachedSecret{secret: snapshot.Secret{Values: last.secret.Values}, stale: true}
	lacksKey := slices.ContainsFunc(keys, func(key string) bool { return kept.secret.Values[key] == nil })
	if kubeapi.Classify(err) != kubeapi.Forbidden {
		if lacksKey {
			return cachedSecret{}, err
		}
		s.failures = append(s.failures, err)
		return kept, nil
	}

	unreadable := snapshot.Secret{Reason: snapshot.ReasonSecretUnreadable, Trouble: fmt.Sprintf(
		"the operator is not allowed to read Secret %s: grant it get and watch on secrets in that namespace.", name)}
	kept.forbidden = last.forbidden
	if len(kept.secret.Values) == 0 || s.hasLasted(&kept.forbidden, true, r.Resync) {
		return cachedSecret{secret: unreadable, keys: keys}, nil
	}
	if last.forbidden.since.IsZero() {
		ctrl.LoggerFrom(ctx).Error(err, "keeping the last values of a forbidden Secret", "for", r.Resync.String())
	}
	if lacksKey {
		kept.secret.Reason = unreadable.Reason
		kept.secret.Trouble = unreadable.Trouble
	}
	return kept, nil
}

func (r *Reconciler) readSecret(ctx context.Context, name types.NamespacedName, keys []string) (cachedSecret, error) {
	out := cachedSecret{keys: keys}
	secret := &corev1.Secret{}
	switch err := r.Live.Get(ctx, name, secret); {
	case apierrors.IsNotFound(err):
		return out, nil
	case err != nil:
		return out, fmt.Errorf("reading Secret %s: %w", name, err)
	}
	out.version = secret.ResourceVersion
	out.secret.Values = make(map[string][]byte, len(keys))
	for _, key := range keys {
		if value, found := secret.Data[key]; found {
			out.secret.Values[key] = value
		}
	}
	return out, nil
}
