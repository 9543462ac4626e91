package cluster

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestOnlyAMemoryLimitBetweenZeroAndOneMebibyteIsRefused(t *testing.T) {
	for limit, want := range map[string]bool{"0": false, "1m": true, "512m": true, "1048575": true, "1Mi": false, "512M": false} {
		var spec v1alpha1.WampClusterSpec
		spec.Pod.Resources = &corev1.ResourceRequirements{Limits: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(limit)}}
		err := checkSettings(&spec)
		if errors.Is(err, errInvalidSetting) != want {
			t.Errorf("checkSettings with the limit %s = %v, want a refusal: %t", limit, err, want)
		}
	}
}
