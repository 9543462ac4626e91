package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/url"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/weborigin"
)

var errInvalidSetting = errors.New("the routers keep their settings until the spec is corrected")

// minMemoryLimit is the lowest memory limit, in bytes, that is passed on to pods. A lower one is a mistake in the unit, such
// as 512m for 512Mi. Kubernetes admits such a pod, but the kubelet cannot start it.
const minMemoryLimit = 1 << 20

// validateSettings sets and returns s.invalidSetting. An invalid setting blocks only the update of the routers. Scaling and
// the other objects still follow the spec.
func validateSettings(_ context.Context, s *scope) error {
	s.invalidSetting = checkSettings(&s.cluster.Spec)
	return s.invalidSetting
}

// checkSettings returns an error if spec has a setting with which no router could start. The CRD accepts such values and
// must keep doing so, or backups that contain them could not be restored.
func checkSettings(spec *v1alpha1.WampClusterSpec) error {
	for i, origin := range spec.Listener.WebSocket.AllowedOrigins {
		if !weborigin.IsValidAllowed(origin) || !fitsYAML(origin) {
			return invalidSetting(fmt.Sprintf("listener.webSocket.allowedOrigins[%d]", i), origin, "is not an origin such as https://app.example.com")
		}
	}
	if resources := spec.Pod.Resources; resources != nil {
		limit := resources.Limits.Memory()
		if limit.Sign() > 0 && limit.CmpInt64(minMemoryLimit) < 0 {
			return invalidSetting("pod.resources.limits.memory", limit.String(), "is less than 1Mi: write the unit Mi or Gi")
		}
	}
	if tracing := spec.Tracing; tracing != nil {
		_, err := url.Parse(tracing.Endpoint)
		if err != nil || !fitsYAML(tracing.Endpoint) {
			return invalidSetting("tracing.endpoint", tracing.Endpoint, "is not a URL")
		}
	}
	if longPoll := spec.Listener.LongPoll; longPoll != nil && !fitsYAML(longPoll.Path) {
		return invalidSetting("listener.longPoll.path", longPoll.Path, "has a control character")
	}
	if exempt := spec.Limits.RateExempt; exempt != nil {
		for i, role := range exempt.Roles {
			name := role.Realm + "/" + role.Role
			if !fitsYAML(name) {
				return invalidSetting(fmt.Sprintf("limits.rateExempt.roles[%d]", i), name, "has a control character")
			}
		}
	}
	return nil
}

func invalidSetting(path, value, problem string) error {
	return fmt.Errorf("spec.%s: %q %s; %w", path, value, problem, errInvalidSetting)
}

// fitsYAML reports whether a text can be written to the routers' configuration file.
func fitsYAML(text string) bool {
	_, err := yaml.Marshal(text)
	return err == nil
}
