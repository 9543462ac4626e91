package keda

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"
	applydiscoveryv1 "k8s.io/client-go/applyconfigurations/discovery/v1"
	applymetav1 "k8s.io/client-go/applyconfigurations/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Endpoint makes the leading operator pod the only endpoint of the scaler's Service, by writing the EndpointSlice. The
// Service has no selector, because a selector would match standby pods too, and only the leader can answer.
type Endpoint struct {
	// Service names the scaler's Service. If the name is empty, no EndpointSlice is written.
	Service types.NamespacedName
	// PodName is the name of this operator pod. PodIPs has its address in each IP family, and Port is the scaler's port on it.
	PodName string
	PodIPs  []netip.Addr
	Port    int32

	// published is the address that was last written. Only publish changes it, and withdraw runs after that has returned.
	published netip.Addr

	client client.Client
	live   client.Reader
	log    logr.Logger
}

const (
	endpointOwner = "wamp-operator-scaler"
	endpointRetry = 5 * time.Second
	// endpointRefresh is how often the EndpointSlice is written again. Kubernetes deletes it when the Service is replaced.
	endpointRefresh = 30 * time.Second
)

// publish periodically writes this pod's address to the EndpointSlice of the scaler's Service, until ctx is done.
func (e *Endpoint) publish(ctx context.Context) {
	if e.Service.Name == "" {
		return
	}
	for {
		err := e.write(ctx)
		pause := endpointRefresh
		if err != nil && ctx.Err() == nil {
			e.log.Error(err, "the Service of the scaler may not lead here", "service", e.Service)
			pause = endpointRetry
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}

// withdraw removes this pod from the EndpointSlice, so that clients are refused at once instead of timing out on a dead
// address. It changes nothing if the next leader has already written its own address.
func (e *Endpoint) withdraw() {
	if e.Service.Name == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	patch := fmt.Appendf(nil, `[
		{"op": "test", "path": "/endpoints/0/targetRef/name", "value": %q},
		{"op": "test", "path": "/endpoints/0/addresses/0", "value": %q},
		{"op": "remove", "path": "/endpoints/0"}]`, e.PodName, e.published)
	slice := &discoveryv1.EndpointSlice{Namespace: e.Service.Namespace, Name: e.Service.Name}
	err := e.client.Patch(ctx, slice, client.RawPatch(types.JSONPatchType, patch), client.FieldOwner(endpointOwner))
	if client.IgnoreNotFound(err) != nil && !apierrors.IsInvalid(err) { // Invalid: a JSON Patch "test" failed, so this pod is not listed
		e.log.Info("the Service of the scaler still leads here", "service", e.Service, "reason", err.Error())
	}
}

func (e *Endpoint) write(ctx context.Context) error {
	service := &corev1.Service{}
	if err := e.live.Get(ctx, e.Service, service); err != nil {
		return fmt.Errorf("reading the Service %s: %w", e.Service, err)
	}
	i := slices.IndexFunc(e.PodIPs, func(ip netip.Addr) bool {
		return len(service.Spec.IPFamilies) == 0 || string(service.Spec.IPFamilies[0]) == string(familyOf(ip))
	})
	if i < 0 {
		return fmt.Errorf("the Service %s has the IP family %s, and this pod has only the addresses %v", e.Service, service.Spec.IPFamilies[0], e.PodIPs)
	}
	e.published = e.PodIPs[i]
	endpoint := applydiscoveryv1.Endpoint().
		WithAddresses(e.published.String()).
		WithConditions(applydiscoveryv1.EndpointConditions().WithReady(true)).
		WithTargetRef(applycorev1.ObjectReference().WithKind("Pod").WithNamespace(e.Service.Namespace).WithName(e.PodName))
	slice := applydiscoveryv1.EndpointSlice(e.Service.Name, e.Service.Namespace).
		WithLabels(map[string]string{discoveryv1.LabelServiceName: e.Service.Name, discoveryv1.LabelManagedBy: endpointOwner}).
		WithOwnerReferences(applymetav1.OwnerReference().
			WithAPIVersion("v1").WithKind("Service").WithName(service.Name).WithUID(service.UID)).
		WithAddressType(familyOf(e.published)).
		WithPorts(applydiscoveryv1.EndpointPort().WithName("scaler").WithPort(e.Port).WithProtocol(corev1.ProtocolTCP)).
		WithEndpoints(endpoint)
	err := e.client.Apply(ctx, slice, client.FieldOwner(endpointOwner), client.ForceOwnership)
	if !apierrors.IsInvalid(err) {
		return err
	}
	// The family of an EndpointSlice is immutable, so one of the other family has to be replaced.
	if e.client.Delete(ctx, &discoveryv1.EndpointSlice{Namespace: e.Service.Namespace, Name: e.Service.Name}) != nil {
		return err
	}
	return e.client.Apply(ctx, slice, client.FieldOwner(endpointOwner), client.ForceOwnership)
}

func familyOf(ip netip.Addr) discoveryv1.AddressType {
	if ip.Is4() {
		return discoveryv1.AddressTypeIPv4
	}
	return discoveryv1.AddressTypeIPv6
}
