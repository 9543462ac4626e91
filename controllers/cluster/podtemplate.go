package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	appsv1ac "k8s.io/client-go/applyconfigurations/apps/v1"
	"k8s.io/client-go/discovery"

	"github.com/wamp-operator/wamp-operator/controllers/internal/placement"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// securityGroup is the API group of OpenShift's security context constraints. They assign user and group IDs to the pods of
// each namespace, and reject a pod that specifies other IDs.
const securityGroup = "security.openshift.io"

// sccDetector detects whether the Kubernetes cluster has OpenShift's security context constraints (SCCs). It is safe for
// concurrent use.
type sccDetector struct {
	api discovery.ServerGroupsInterfaceWithContext

	mu            sync.Mutex
	known, exists bool
}

// exist reports whether the API server lists the API group of security context constraints. The first successful answer is
// cached. It is reliable, because discovery lists a group even while the server behind the group is down.
func (d *sccDetector) exist(ctx context.Context) (bool, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.known {
		return d.exists, nil
	}
	groups, err := d.api.ServerGroupsWithContext(ctx)
	if err != nil {
		return false, fmt.Errorf("listing the API groups: %w", err)
	}
	d.exists = slices.ContainsFunc(groups.Groups, func(g metav1.APIGroup) bool { return g.Name == securityGroup })
	d.known = true
	return d.exists, nil
}

// adaptPodTemplate adapts the pod template to service meshes, zones and OpenShift's security context constraints. An
// existing StatefulSet gains such an adaptation only when its image changes or Kubernetes rejects its pods, so that an
// upgrade of the operator alone restarts no router.
func (r *Reconciler) adaptPodTemplate(ctx context.Context, s *scope, desired *appsv1ac.StatefulSetApplyConfiguration, image string) error {
	exist, err := r.scc.exist(ctx)
	if err != nil {
		return err
	}
	current, err := r.statefulSet(ctx, s)
	if err != nil {
		return err
	}
	var applied templateTraits
	if current != nil {
		applied = appliedTraits(current)
	}
	replaced := current == nil || applied.Image != image
	if replaced || applied.BypassesMesh {
		resource.BypassMesh(desired)
	}
	if replaced || !applied.SpreadsOverNodesOnly {
		placement.SpreadOverZones(desired, s.cluster.Spec.Pod)
	}
	refused := strings.Contains(s.memory.missingPods.createError, "security context constraint")
	given := s.cluster.Spec.Pod.SecurityContext
	if !exist || applied.HasUser && !refused && given == nil {
		return nil
	}
	resource.OmitUser(desired)
	if given != nil {
		security := desired.Spec.Template.Spec.SecurityContext
		security.RunAsUser = given.RunAsUser
		security.RunAsGroup = given.RunAsGroup
		security.FSGroup = given.FSGroup
	}
	return nil
}
