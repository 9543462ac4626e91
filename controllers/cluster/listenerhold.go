package cluster

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// holdListener sets s.listenerHeld if the spec has a different listener than the StatefulSet's template. It runs while the
// client Service cannot be applied. The listener may work only together with the new Service, as when one edit moves TLS
// from the routers to a load balancer.
func (r *Reconciler) holdListener(ctx context.Context, s *scope) error {
	set, err := r.latestStatefulSet(ctx, s)
	if err != nil || set == nil {
		return err
	}
	files := &corev1.ConfigMap{}
	name := client.ObjectKey{Namespace: s.name.Namespace, Name: resource.ConfigName(s.name.Name)}
	err = r.Client.Get(ctx, name, files)
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("reading ConfigMap %s: %w", name, err)
	}
	template := &set.Spec.Template
	stored := &v1alpha1.RouterConfiguration{}
	err = yaml.Unmarshal([]byte(files.Data[configFileUseOf(template.Annotations, &template.Spec).file]), stored)
	if err != nil || stored.Listen == "" {
		return nil // no router can start with the stored configuration, so it must be written from the spec
	}
	sameSources := listenerSourcesOf(&template.Spec) == listenerSourcesOf(&r.desiredTemplate(s).Spec)
	sameSettings := equality.Semantic.DeepEqual(listenerSettings(stored), listenerSettings(resource.RouterConfiguration(s.cluster)))
	s.listenerHeld = !sameSources || !sameSettings
	return nil
}

// listenerSettings returns the part of a router configuration that comes from spec.listener.
func listenerSettings(config *v1alpha1.RouterConfiguration) v1alpha1.RouterConfiguration {
	return v1alpha1.RouterConfiguration{
		Listen:         config.Listen,
		TLS:            config.TLS,
		WebSocket:      config.WebSocket,
		LongPoll:       config.LongPoll,
		ProxyProtocol:  config.ProxyProtocol,
		TrustedProxies: config.TrustedProxies,
	}
}

// keepsRouterSettings reports whether the pod template and the router configuration must not follow the spec. The port in
// the NetworkPolicy and the Certificate then stay too, because the running routers need them.
func (s *scope) keepsRouterSettings() bool {
	return s.invalidSetting != nil || s.listenerHeld
}
