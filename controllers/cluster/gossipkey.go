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
	"github.com/wamp-operator/wamp-operator/controllers/internal/apierror"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/ssa"
)

// gossipKey is the Secret of the gossip key as it was read or written last.
type gossipKey struct {
	state   keyState
	version string
	checked time.Time
}

// readGossipKey reads what resource.GossipSecret wrote.
func readGossipKey(secret *corev1.Secret) (keyState, error) {
	keys, err := v1alpha1.ParseKeys(secret.Data[resource.GossipKey])
	if err != nil {
		return keyState{}, err
	}
	return keyState{
		keys:    keys,
		request: secret.Annotations[resource.AnnotationKeyRequest],
		next:    secret.Annotations[resource.AnnotationKeyNext],
		done:    secret.Annotations[resource.AnnotationKeyDone],
	}, nil
}

func (k keyState) annotations() map[string]string {
	return map[string]string{resource.AnnotationKeyRequest: k.request, resource.AnnotationKeyNext: k.next, resource.AnnotationKeyDone: k.done}
}

// gossipSecret sees to it that the Secret with the gossip key is there and holds what this operator
// read or wrote last: one that was deleted or changed comes back, so that running routers and new ones
// still agree. What an earlier operator wrote is taken as it is; what others wrote while no operator ran is
// replaced by the copy.
func (r *Reconciler) gossipSecret(ctx context.Context, s *scope) error {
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

// writtenByOthers reports whether the key in the Secret was last written by somebody else than an operator.
func writtenByOthers(secret *corev1.Secret) bool {
	for _, entry := range secret.ManagedFields {
		var fields struct {
			Data map[string]json.RawMessage `json:"f:data"`
		}
		if entry.Manager != ssa.FieldOwner || entry.FieldsV1 == nil || json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields) != nil {
			continue
		}
		if _, ours := fields.Data["f:"+resource.GossipKey]; ours {
			return false
		}
	}
	return len(secret.ManagedFields) > 0
}

// recoverGossipKey writes the key of the copy, which running routers have. Without a copy it writes a new key if it may
// make one, which fulfils a request for a new key too. It reports whether it wrote a key.
func (r *Reconciler) recoverGossipKey(ctx context.Context, s *scope, version string, create bool) (bool, error) {
	copied, _, err := r.readKeysCopy(ctx, s)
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
	state := keyState{keys: [][]byte{resource.NewGossipKey()}, done: requestedKey(s.cluster)}
	return true, r.writeGossipKey(ctx, s, state, version, "created a Secret")
}

func requestedKey(cluster *v1alpha1.WampCluster) string {
	return cluster.Annotations[v1alpha1.AnnotationRotateGossipKey]
}

// writeGossipKey writes the Secret, if it still is as it was read: version is empty where there is none.
func (r *Reconciler) writeGossipKey(ctx context.Context, s *scope, state keyState, version, why string) error {
	desired := resource.GossipSecret(s.cluster, v1alpha1.FormatKeys(state.keys), state.annotations())
	if version != "" {
		desired.WithResourceVersion(version)
	}
	if err := r.Client.Apply(ctx, desired, client.FieldOwner(ssa.FieldOwner), client.ForceOwnership); err != nil {
		// It may be written all the same, or by somebody else: see what is there first. What it held
		// last is still known.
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

// maxKeySteps bounds the steps of one pass: where no router runs nothing has to be waited for.
const maxKeySteps = 4

// rotateGossipKey goes on with the replacement of the gossip key, or begins one that is asked for.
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
			why, reason = "replacing the gossip key as requested by the annotation", ReasonReplacingKey
		case next.request == "":
			why, reason = "gossip key replaced", ReasonKeyReplaced
		}
		err := r.writeGossipKey(ctx, s, next, m.version, why)
		if apierror.Classify(err) == apierror.Conflict {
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

// keyReports returns what the routers that run say of their keys. A pod whose container does not run, or
// that is being deleted and not heard any more, is nobody to wait for: what starts reads the Secret
// of its moment.
func keyReports(s *scope) (out []keyReport) {
	for i := range s.pods {
		pod := &s.pods[i]
		replica := s.view.Replicas[pod.Name]
		heard := replica.Connected && replica.State != nil
		if !routerRuns(pod) || (!heard && !pod.DeletionTimestamp.IsZero()) {
			continue
		}
		report := keyReport{name: pod.Name, heard: heard}
		if heard {
			report.keys, report.trouble = replica.State.Keys, replica.State.KeysError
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
