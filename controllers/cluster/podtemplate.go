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

// securityGroup is the API group of OpenShift's security context constraints. They give the pods of each namespace a
// user and groups of its own, and refuse a pod that names another one.
const securityGroup = "security.openshift.io"

// constraints knows whether a Kubernetes cluster has security context constraints. It is safe for concurrent use.
type constraints struct {
	api discovery.ServerGroupsInterfaceWithContext

	mu            sync.Mutex
	known, exists bool
}

// exist reports whether there are any. The API server is asked until it has answered once. It lists a group also while
// what serves that is away.
func (c *constraints) exist(ctx context.Context) (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.known {
		return c.exists, nil
	}
	groups, err := c.api.ServerGroupsWithContext(ctx)
	if err != nil {
		return false, fmt.Errorf("listing the API groups: %w", err)
	}
	c.exists = slices.ContainsFunc(groups.Groups, func(g metav1.APIGroup) bool { return g.Name == securityGroup })
	c.known = true
	return c.exists, nil
}

// adaptPodTemplate fits pods to what the Kubernetes cluster has beside them. A StatefulSet that is there keeps its template,
// so that an upgrade of the operator restarts no router: until the image changes, or Kubernetes refuses its pods.
func (r *Reconciler) adaptPodTemplate(ctx context.Context, s *scope, desired *appsv1ac.StatefulSetApplyConfiguration, image string) error {
	exist, err := r.constraints.exist(ctx)
	if err != nil {
		return err
	}
	current, err := r.statefulSet(ctx, s)
	if err != nil {
		return err
	}
	var applied traits
	if current != nil {
		applied = appliedTo(current)
	}
	replaced := current == nil || applied.Image != image
	if replaced || applied.BypassesMesh {
		resource.BypassMesh(desired)
	}
	if replaced || !applied.SpreadsOverNodesOnly {
		placement.SpreadOverZones(desired, s.cluster.Spec.Pod)
	}
	refused := strings.Contains(s.memory.refused.why, "security context constraint")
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
