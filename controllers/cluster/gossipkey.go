package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// gossipKey caches the content and resourceVersion of the gossip key's Secret, as last read or written.
type gossipKey struct {
	state   keyState
	version string
	checked time.Time
}

// readGossipKey parses the gossip keys and the rotation annotations of a Secret that resource.GossipSecret has built.
func readGossipKey(secret *corev1.Secret) (keyState, error) {
	keys, err := v1alpha1.ParseKeys(secret.Data[resource.GossipKey])
	if err != nil {
		return keyState{}, err
	}
	return keyState{
		keys:             keys,
		request:          secret.Annotations[resource.AnnotationKeyRequest],
		next:             secret.Annotations[resource.AnnotationKeyNext],
		completedRequest: secret.Annotations[resource.AnnotationKeyDone],
	}, nil
}

func (k keyState) annotations() map[string]string {
	return map[string]string{resource.AnnotationKeyRequest: k.request, resource.AnnotationKeyNext: k.next, resource.AnnotationKeyDone: k.completedRequest}
}

// ensureGossipSecret ensures that the gossip key's Secret exists and contains the keys that this process last read or wrote.
// A deleted or edited Secret is restored, so that new routers can still talk to running routers. A process that has just
// started knows no keys yet, so it trusts the Secret if an operator wrote the keys last. If another client did, it restores
// them from the backup Secret (see backUpKeys).
func (r *Reconciler) ensureGossipSecret(ctx context.Context, s *scope) error {
	m := &s.memory.gossip
	known := len(m.state.keys) > 0
	if known && s.now.Sub(m.checked) < r.Resync {
		return nil
	}
	secret := &corev1.Secret{}
	name := types.NamespacedName{Namespace: s.name.Namespace, Name: resource.GossipSecretName(s.name.Name)}
	err := r.Live.Get(ctx, name, secret)
	switch {
	case apierrors.IsNotFound(err) && known:
		return r.writeGossipKey(ctx, s, m.state, "", "restored a deleted Secret")
	case apierrors.IsNotFound(err):
		_, err := r.recoverGossipKey(ctx, s, "", true)
		return err
	case err != nil:
		return fmt.Errorf("reading Secret %s: %w", name, err)
	case !metav1.IsControlledBy(secret, s.cluster):
		return nameTaken(secret, s.cluster)
	}
	state, unusable := readGossipKey(secret)
	if unusable == nil && !known && writtenByOthers(secret) {
		if done, err := r.recoverGossipKey(ctx, s, secret.ResourceVersion, false); done || err != nil {
			return err
		}
	}
	switch {
	case unusable == nil && (!known || state.equal(m.state)):
		if !resource.HasCommonMetadata(secret, s.cluster) {
			return r.writeGossipKey(ctx, s, state, secret.ResourceVersion, "updated the labels and annotations of a Secret")
		}
		*m = gossipKey{state: state, version: secret.ResourceVersion, checked: s.now}
		return nil
	case known:
		return r.writeGossipKey(ctx, s, m.state, secret.ResourceVersion, "restored a modified Secret")
	}
	empty := len(secret.Data[resource.GossipKey]) == 0
	if done, err := r.recoverGossipKey(ctx, s, secret.ResourceVersion, empty); done || err != nil {
		return err
	}
	problem := conditions.False(ReasonGossipKeyUnusable, fmt.Sprintf(
		"The gossip key in Secret %s is invalid: %v. Restore the previous key, or delete the Secret and then all router pods to get a new key.", name, unusable))
	s.problem = &problem
	return nil
}

// writtenByOthers reports whether the Secret's managedFields show that the gossip key was last written by a client other
// than the operator.
func writtenByOthers(secret *corev1.Secret) bool {
	for _, entry := range secret.ManagedFields {
		var fields struct {
			Data map[string]json.RawMessage `json:"f:data"`
		}
		if entry.Manager != kubeapi.FieldOwner || entry.FieldsV1 == nil || json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields) != nil {
			continue
		}
		if _, ours := fields.Data["f:"+resource.GossipKey]; ours {
			return false
		}
	}
	return len(secret.ManagedFields) > 0
}

// recoverGossipKey restores the gossip key from the backup Secret, which holds the key of the running routers. If there is
// no backup and create is true, it generates a new key, which also fulfills a pending rotation request. It reports whether
// it tried to write a key.
func (r *Reconciler) recoverGossipKey(ctx context.Context, s *scope, version string, create bool) (bool, error) {
	copied, _, err := r.readKeysBackup(ctx, s)
	if err != nil {
		return false, err
	}
	if copied != nil {
		if state, err := readGossipKey(copied); err == nil {
			return true, r.writeGossipKey(ctx, s, state, version, "restored a Secret from its copy")
		}
	}
	if !create {
		return false, nil
	}
	state := keyState{keys: [][]byte{resource.NewGossipKey()}, completedRequest: requestedKey(s.cluster)}
	return true, r.writeGossipKey(ctx, s, state, version, "created a Secret")
}

func requestedKey(cluster *v1alpha1.WampCluster) string {
	return cluster.Annotations[v1alpha1.AnnotationRotateGossipKey]
}

// writeGossipKey writes state to the gossip key's Secret, and logs why. version is the resourceVersion that the Secret must
// still have, or "" if it does not exist.
func (r *Reconciler) writeGossipKey(ctx context.Context, s *scope, state keyState, version, why string) error {
	desired := resource.GossipSecret(s.cluster, v1alpha1.FormatKeys(state.keys), state.annotations())
	if version != "" {
		desired.WithResourceVersion(version)
	}
	if err := r.Client.Apply(ctx, desired, client.FieldOwner(kubeapi.FieldOwner), client.ForceOwnership); err != nil {
		// The write may have been stored despite the error, or someone else may have changed the Secret. Read it again in
		// the next reconcile, and keep the last known keys until then.
		s.memory.gossip.checked = time.Time{}
		return fmt.Errorf("applying Secret %s/%s: %w", s.name.Namespace, *desired.Name, err)
	}
	s.memory.gossip = gossipKey{state: state, checked: s.now}
	if desired.ResourceVersion != nil {
		s.memory.gossip.version = *desired.ResourceVersion
	}
	ctrl.LoggerFrom(ctx).Info(why, "secret", *desired.Name, "keys", v1alpha1.KeyFingerprints(state.keys))
	return nil
}

// maxKeySteps is the most steps of a gossip key rotation in one reconcile. If no router runs, no step has to wait, so the
// whole rotation fits into one reconcile.
const maxKeySteps = 4

// rotateGossipKey advances a rotation of the gossip key, or starts one if the WampCluster's annotation requests it.
func (r *Reconciler) rotateGossipKey(ctx context.Context, s *scope) error {
	m := &s.memory.gossip
	if len(m.state.keys) == 0 {
		return nil
	}
	routers := keyReports(s)
	for range maxKeySteps {
		var next keyState
		next, s.rotation = nextKeys(m.state, requestedKey(s.cluster), routers, resource.NewGossipKey)
		if next.equal(m.state) {
			break
		}
		why, reason := "replacing the gossip key: next step", ""
		switch {
		case m.state.request == "":
			why = "replacing the gossip key as requested by the annotation"
			reason = conditions.ReasonReplacingKey
		case next.request == "":
			why, reason = "gossip key replaced", ReasonKeyReplaced
		}
		err := r.writeGossipKey(ctx, s, next, m.version, why)
		if kubeapi.Classify(err) == kubeapi.Conflict {
			s.rotation = "The gossip key is being replaced. Its Secret was modified and is read again."
			s.requeueAfter(time.Second)
			return nil
		}
		if err != nil {
			return err
		}
		if reason != "" {
			s.recordEvent(nil, reason, "ReplaceKey", capitalized(why)+".")
		}
		if s.rotation == "" && next.request != "" {
			s.rotation = "The gossip key is being replaced: the next step has begun."
		}
	}
	if names := keyMismatch(m.state, routers); len(names) > 0 {
		s.keyMismatch = fmt.Sprintf(
			"The gossip key of %s differs from the one in Secret %s, so new routers cannot connect to them: delete all router pods together, or restore the previous key.",
			strings.Join(names, ", "), resource.GossipSecretName(s.name.Name))
	}
	return nil
}

// keyReports returns the gossip keys that each running router reports. It skips pods whose container is not running, and
// terminating pods that no longer report. A rotation need not wait for them, because a router reads the current Secret when
// it starts.
func keyReports(s *scope) (out []keyReport) {
	for i := range s.pods {
		pod := &s.pods[i]
		replica := s.view.Replicas[pod.Name]
		stateKnown := replica.Connected && replica.State != nil
		if !routerRuns(pod) || (!stateKnown && !pod.DeletionTimestamp.IsZero()) {
			continue
		}
		report := keyReport{name: pod.Name, stateKnown: stateKnown}
		if stateKnown {
			report.keys, report.loadError = replica.State.Keys, replica.State.KeysError
		}
		out = append(out, report)
	}
	return out
}

func routerRuns(pod *corev1.Pod) bool {
	if pod.Status.Phase != corev1.PodRunning || pod.Status.PodIP == "" {
		return false
	}
	for _, c := range pod.Status.ContainerStatuses {
		if c.Name == resource.ContainerName {
			return c.State.Waiting == nil && c.State.Terminated == nil
		}
	}
	return true
}
