package keda

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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
	// PodName and PodIP identify this operator pod, and Port is the scaler's port on it.
	PodName, PodIP string
	Port           int32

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
		err := e.write(ctx, applydiscoveryv1.Endpoint().
			WithAddresses(e.PodIP).
			WithConditions(applydiscoveryv1.EndpointConditions().WithReady(true)).
			WithTargetRef(applycorev1.ObjectReference().WithKind("Pod").WithNamespace(e.Service.Namespace).WithName(e.PodName)))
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
		{"op": "remove", "path": "/endpoints/0"}]`, e.PodName, e.PodIP)
	slice := &discoveryv1.EndpointSlice{ObjectMeta: metav1.ObjectMeta{Namespace: e.Service.Namespace, Name: e.Service.Name}}
	err := e.client.Patch(ctx, slice, client.RawPatch(types.JSONPatchType, patch), client.FieldOwner(endpointOwner))
	if client.IgnoreNotFound(err) != nil && !apierrors.IsInvalid(err) { // Invalid: a JSON Patch "test" failed, so this pod is not listed
		e.log.Info("the Service of the scaler still leads here", "service", e.Service, "reason", err.Error())
	}
}

func (e *Endpoint) write(ctx context.Context, endpoint *applydiscoveryv1.EndpointApplyConfiguration) error {
	service := &corev1.Service{}
	if err := e.live.Get(ctx, e.Service, service); err != nil {
		return fmt.Errorf("reading the Service %s: %w", e.Service, err)
	}
	family := discoveryv1.AddressTypeIPv4
	if net.ParseIP(e.PodIP).To4() == nil {
		family = discoveryv1.AddressTypeIPv6
	}
	slice := applydiscoveryv1.EndpointSlice(e.Service.Name, e.Service.Namespace).
		WithLabels(map[string]string{discoveryv1.LabelServiceName: e.Service.Name, discoveryv1.LabelManagedBy: endpointOwner}).
		WithOwnerReferences(applymetav1.OwnerReference().
			WithAPIVersion("v1").WithKind("Service").WithName(service.Name).WithUID(service.UID)).
		WithAddressType(family).
		WithPorts(applydiscoveryv1.EndpointPort().WithName("scaler").WithPort(e.Port).WithProtocol(corev1.ProtocolTCP)).
		WithEndpoints(endpoint)
	return e.client.Apply(ctx, slice, client.FieldOwner(endpointOwner), client.ForceOwnership)
}
