// Package kube reads the state of a WampCluster: its objects from the API server, and its routers' reports from the admin
// ports of their pods. It reaches those ports through the API server, as kubectl port-forward does.
package kube

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/controllers/ownership"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Dial connects to a port of a pod.
type Dial func(ctx context.Context, namespace, pod string, port int) (net.Conn, error)

// Source reads Kubernetes objects through Client, and the routers' admin ports through Dial.
type Source struct {
	Client client.Client
	Dial   Dial
	// Clock returns the current time. If it is nil, time.Now is used.
	Clock func() time.Time
}

// ReadCluster reads a WampCluster, its related resources and its routers' reports, without undeclared procedures. An
// unreadable admin token, forbidden other namespaces and routers that do not respond are recorded in the result. Other
// failures of API requests are returned as errors, as is a missing WampCluster.
func (s *Source) ReadCluster(ctx context.Context, name types.NamespacedName) (*routers.Cluster, error) {
	return s.ReadClusterWith(ctx, name, view.Selection{})
}

// ReadClusterWith is like ReadCluster, but also reads the undeclared procedures that match selection.
func (s *Source) ReadClusterWith(ctx context.Context, name types.NamespacedName, selection view.Selection) (*routers.Cluster, error) {
	c, err := s.Discover(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := s.ReadDeclarations(ctx, c); err != nil {
		return nil, err
	}
	token, err := s.Token(ctx, name)
	if err != nil {
		c.QueryError = err.Error()
		return c, nil
	}
	readers := s.readers(c.Pods, token)
	defer readers.Close()
	readers.ReadCluster(ctx, c, selection)
	explainExits(c)
	return c, nil
}

// Discover reads a WampCluster and its router pods from the API server. It does not contact the routers.
func (s *Source) Discover(ctx context.Context, name types.NamespacedName) (*routers.Cluster, error) {
	object, err := s.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	c := &routers.Cluster{Object: *object, OperatorLastSeen: s.OperatorLastSeen(ctx, name.Namespace)}
	c.Pods, err = s.Pods(ctx, name)
	return c, err
}

// OperatorLastSeen returns the last renewal time of the operator's Lease in a namespace, if that Lease has expired. It
// returns the zero time if an operator is active, if the user may not read the Lease, or if the operator's release creates
// none.
func (s *Source) OperatorLastSeen(ctx context.Context, namespace string) time.Time {
	lease := &coordinationv1.Lease{}
	err := s.Client.Get(ctx, types.NamespacedName{Namespace: namespace, Name: ownership.LeaseName}, lease)
	if err != nil || lease.Spec.RenewTime == nil {
		return time.Time{}
	}
	// Allow twice the Lease's duration, because the local clock may differ from the operator's.
	duration := time.Duration(ptr.Deref(lease.Spec.LeaseDurationSeconds, 0)) * time.Second
	if renewed := lease.Spec.RenewTime.Time; s.now().Sub(renewed) > 2*duration {
		return renewed
	}
	return time.Time{}
}

func (s *Source) now() time.Time {
	if s.Clock != nil {
		return s.Clock()
	}
	return time.Now()
}

// Get reads a WampCluster. If it does not exist, the error lists the WampClusters in the namespace.
func (s *Source) Get(ctx context.Context, name types.NamespacedName) (*v1alpha1.WampCluster, error) {
	c := &v1alpha1.WampCluster{}
	if err := s.Client.Get(ctx, name, c); err != nil {
		return nil, s.explainNotFound(ctx, name, err)
	}
	return c, nil
}

// Readers returns a client for the admin port of each running router pod of c. The caller must close them.
func (s *Source) Readers(ctx context.Context, c *routers.Cluster) (routers.Readers, error) {
	token, err := s.Token(ctx, client.ObjectKeyFromObject(&c.Object))
	if err != nil {
		return nil, err
	}
	return s.readers(c.Pods, token), nil
}

// Token reads the bearer token for the routers' admin ports from the WampCluster's admin Secret.
func (s *Source) Token(ctx context.Context, name types.NamespacedName) (string, error) {
	secret := corev1.Secret{}
	key := types.NamespacedName{Namespace: name.Namespace, Name: resource.AdminSecretName(name.Name)}
	if err := s.Client.Get(ctx, key, &secret); err != nil {
		switch {
		case apierrors.IsForbidden(err):
			return "", fmt.Errorf("reading the Secret %s, which contains the token of the routers, is forbidden: request permission to get it", key)
		case apierrors.IsNotFound(err):
			return "", fmt.Errorf("the Secret %s does not exist: the operator creates it (check with kubectl wamp version that it is running)", key)
		}
		return "", fmt.Errorf("reading the token of the routers: %w", err)
	}
	return string(secret.Data[resource.AdminToken]), nil
}

// readers returns a client for the admin port of each running pod.
func (s *Source) readers(pods []corev1.Pod, token string) routers.Readers {
	readers := routers.Readers{}
	for i := range pods {
		if pods[i].Status.Phase == corev1.PodRunning {
			readers[pods[i].Name] = s.Reader(pods[i].Namespace, pods[i].Name, token)
		}
	}
	return readers
}

// Reader returns a client for a pod's admin port. The caller must close it.
func (s *Source) Reader(namespace, pod, token string) *routers.Reader {
	return routers.NewReader(routers.Port{
		Dial:                func(ctx context.Context) (net.Conn, error) { return s.Dial(ctx, namespace, pod, resource.PortAdmin) },
		URL:                 "http://localhost", // a forwarded port ends at the loopback address of the pod
		Token:               func() string { return token },
		UnauthorizedMessage: "the router rejected the token: the Secret does not match the one of the router",
	})
}

// ReadDeclarations reads into c the WampRealms, WampProcedures and WampServices that refer to the cluster. It searches all
// namespaces or, if that is forbidden, only the cluster's namespace.
func (s *Source) ReadDeclarations(ctx context.Context, c *routers.Cluster) error {
	var realms v1alpha1.WampRealmList
	var procedures v1alpha1.WampProcedureList
	var services v1alpha1.WampServiceList
	for _, list := range []client.ObjectList{&realms, &procedures, &services} {
		err := s.Client.List(ctx, list)
		if apierrors.IsForbidden(err) {
			if from := c.Object.Spec.AllowedNamespaces.From; list != &services && from != "" && from != v1alpha1.NamespacesFromSame {
				c.IncompleteReason = fmt.Sprintf("WampRealms and WampProcedures of other namespaces than %s may be missing: listing them is forbidden", c.Object.Namespace)
			}
			err = s.Client.List(ctx, list, client.InNamespace(c.Object.Namespace))
		}
		if list == &services && apierrors.IsForbidden(err) {
			// The user may lack the right to list WampServices.
			continue
		}
		if err != nil {
			return err
		}
	}
	name := client.ObjectKeyFromObject(&c.Object)
	for _, r := range realms.Items {
		if r.Spec.ClusterRef.Key(r.Namespace) == name {
			c.Realms = append(c.Realms, r)
		}
	}
	for _, p := range procedures.Items {
		if p.Spec.ClusterRef.Key(p.Namespace) == name {
			c.Procedures = append(c.Procedures, p)
		}
	}
	c.Services = slices.DeleteFunc(services.Items, func(service v1alpha1.WampService) bool {
		return service.Spec.ClusterRef.Key(service.Namespace) != name
	})
	return nil
}

// explainNotFound replaces a NotFound error with an error that lists the WampClusters in the namespace. It returns other
// errors unchanged.
func (s *Source) explainNotFound(ctx context.Context, name types.NamespacedName, err error) error {
	if !apierrors.IsNotFound(err) {
		return err
	}
	var list v1alpha1.WampClusterList
	if s.Client.List(ctx, &list, client.InNamespace(name.Namespace)) != nil || len(list.Items) == 0 {
		return fmt.Errorf("WampCluster %s not found, and namespace %s has no others: choose another namespace with -n", name.Name, name.Namespace)
	}
	var names []string
	for _, c := range list.Items {
		names = append(names, c.Name)
	}
	return fmt.Errorf("WampCluster %s not found in namespace %s; it has: %s", name.Name, name.Namespace, strings.Join(names, ", "))
}

// Realms returns the WampRealms that refer to a cluster. It searches all namespaces or, if that is forbidden, only the
// cluster's namespace.
func (s *Source) Realms(ctx context.Context, name types.NamespacedName) ([]v1alpha1.WampRealm, error) {
	var list v1alpha1.WampRealmList
	err := s.Client.List(ctx, &list)
	if apierrors.IsForbidden(err) {
		err = s.Client.List(ctx, &list, client.InNamespace(name.Namespace))
	}
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(list.Items, func(r v1alpha1.WampRealm) bool { return r.Spec.ClusterRef.Key(r.Namespace) != name }), nil
}

// Pods returns the router pods of a cluster, sorted by name.
func (s *Source) Pods(ctx context.Context, name types.NamespacedName) ([]corev1.Pod, error) {
	var pods corev1.PodList
	if err := s.Client.List(ctx, &pods, client.InNamespace(name.Namespace), client.MatchingLabels(resource.Selector(name.Name))); err != nil {
		return nil, err
	}
	slices.SortFunc(pods.Items, func(a, b corev1.Pod) int { return routers.CompareNames(a.Name, b.Name) })
	return pods.Items, nil
}
