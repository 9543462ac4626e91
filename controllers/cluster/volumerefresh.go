package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// volumeRefreshes tracks the attempts to refresh each mounted volume of one pod: the snapshot, the gossip keys, the
// listener's Secrets, and peers.yaml.
type volumeRefreshes struct{ snapshot, keys, listener, peers volumeRefresh }

// volumeRefresh records how often and when a pod was annotated to make its kubelet refresh a volume. hash identifies the
// content that the volume should get.
type volumeRefresh struct {
	hash  string
	times int
	last  time.Time
}

// These constants limit how often a pod is annotated for the same volume content. After that, the operator relies on the
// kubelet's periodic refresh, which takes a minute or two.
const (
	// maxRefreshes applies while a router reports that it has other content. These refreshes span two minutes, because after
	// an outage of the API server a kubelet can take more than a minute to watch ConfigMaps and Secrets again.
	maxRefreshes = 19
	// maxBlindRefreshes applies to content that routers do not report, so that most refreshes are needless.
	maxBlindRefreshes = 6
)

// refreshDelay returns the delay after a volume's nth refresh. It doubles from 500 ms to 8 s.
func refreshDelay(n int) time.Duration {
	return min(500*time.Millisecond<<(n-1), 8*time.Second)
}

// next returns the pod annotation value that makes the kubelet refresh the volume again, or "" if no refresh is due. It also
// returns the delay until the next check, or 0 for none, and the updated record.
//
// A refresh can deliver the old content, because the kubelet may see the pod's change before the ConfigMap's. So while the
// router lacks the content with this hash (behind is true), the volume is refreshed again, up to limit times in all.
func (r volumeRefresh) next(hash string, behind bool, limit int, now time.Time) (annotation string, again time.Duration, after volumeRefresh) {
	if !behind {
		return "", 0, r
	}
	if r.hash != hash {
		return hash, refreshDelay(1), volumeRefresh{hash: hash, times: 1, last: now}
	}
	if r.times >= limit {
		return "", 0, r
	}
	if wait := refreshDelay(r.times) - now.Sub(r.last); wait > 0 {
		return "", wait, r
	}
	after = volumeRefresh{hash: hash, times: r.times + 1, last: now}
	return hash + "." + strconv.Itoa(r.times), refreshDelay(after.times), after
}

// behindSnapshot and behindKeys report whether a connected router has a different snapshot or different gossip keys than
// were published. A router that reports no keys is never behind, because it cannot reload them without a restart.
func behindSnapshot(hash string, replica routerstate.Replica) bool {
	return replica.State != nil && replica.Connected && replica.State.Documents.Hash != hash
}

func behindKeys(keys []string, replica routerstate.Replica) bool {
	return len(keys) > 0 && replica.State != nil && replica.Connected && len(replica.State.Keys) > 0 && !slices.Equal(replica.State.Keys, keys)
}

// refreshVolumes annotates the pods whose mounted snapshot, gossip keys, TLS files or peers.yaml may be outdated. A changed
// annotation makes the kubelet refresh a pod's volumes at once.
func (r *Reconciler) refreshVolumes(ctx context.Context, s *scope) error {
	keys := v1alpha1.KeyFingerprints(s.memory.gossip.state.keys)
	secrets, changed := s.memory.listener.lastChange()
	after := make(map[types.UID]volumeRefreshes, len(s.pods))
	for i := range s.pods {
		pod := &s.pods[i]
		if !pod.DeletionTimestamp.IsZero() {
			continue
		}
		replica, next := s.view.Replicas[pod.Name], s.memory.volumeRefreshes[pod.UID]
		annotations := map[string]string{}
		refresh := func(n *volumeRefresh, name, hash string, limit int, behind bool) {
			annotation, again, after := n.next(hash, behind, limit, s.now)
			*n = after
			if again > 0 {
				s.requeueAfter(again)
			}
			if annotation != "" {
				annotations[name] = annotation
			}
		}
		hash := s.memory.compiled.Hash
		refresh(&next.snapshot, resource.AnnotationSnapshot, hash, maxRefreshes, !s.memory.compiled.TooLarge() && behindSnapshot(hash, replica))
		refresh(&next.keys, resource.AnnotationKeys, strings.Join(keys, "-"), maxRefreshes, behindKeys(keys, replica))
		// Routers do not report which certificate they have loaded. So each pod that was created before the listener's
		// Secrets last changed is refreshed maxBlindRefreshes times.
		refresh(&next.listener, resource.AnnotationListener, secrets, maxBlindRefreshes, secrets != "" && pod.CreationTimestamp.Time.Before(changed))
		// Only routers that still wait for their peers need a current peers.yaml.
		peersVersion := s.memory.bootstrap.peersVersion
		waiting := hasState(replica) && replica.State.Waiting != ""
		refresh(&next.peers, resource.AnnotationPeers, peersVersion, maxBlindRefreshes, peersVersion != "" && waiting)
		if len(annotations) > 0 {
			if err := r.annotate(ctx, pod, annotations); err != nil {
				return err
			}
			ctrl.LoggerFrom(ctx).V(1).Info("pod annotated to refresh its volumes", "pod", pod.Name, "annotations", annotations)
		}
		after[pod.UID] = next
	}
	s.memory.volumeRefreshes = after
	return nil
}

func (r *Reconciler) annotate(ctx context.Context, pod *corev1.Pod, annotations map[string]string) error {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{
		"uid":         pod.UID,
		"annotations": annotations,
	}})
	if err != nil {
		return err
	}
	err = r.Client.Patch(ctx, pod, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(kubeapi.FieldOwner))
	kind := kubeapi.Classify(err)
	if apierrors.IsNotFound(err) || kind == kubeapi.Conflict {
		return nil // the pod is gone, and a recreated pod mounts the current content anyway
	}
	if kind.IsDenial() {
		// The API server or an admission webhook has refused the annotation. Only log that: the kubelet refreshes the
		// volumes later by itself, and the rest of this reconcile may replace the offending pod.
		ctrl.LoggerFrom(ctx).Error(err, "annotating a pod to refresh its volumes", "pod", pod.Name)
		return nil
	}
	if err != nil {
		return fmt.Errorf("annotating pod %s: %w", pod.Name, err)
	}
	return nil
}
