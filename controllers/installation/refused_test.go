package installation

import (
	"errors"
	"fmt"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Refused distinguishes permanent errors, which are reported at once, from transient ones, which are retried.
func TestRefused(t *testing.T) {
	kind, resource := schema.GroupKind{Kind: "WampCluster"}, schema.GroupResource{Resource: "wampclusters"}
	_, wrong := manifests(owner("kind: Pod"))
	for _, c := range []struct {
		err  error
		want bool
	}{
		{apierrors.NewInvalid(kind, "demo", nil), true},
		{apierrors.NewBadRequest("unknown field"), true},
		{permanentError(wrong.Error()), true},
		{apierrors.NewInternalError(errors.New("failed to create typed patch object (apps/demo; …): .spec.env: duplicate entries for key [name=\"A\"]")), true},
		{apierrors.NewInternalError(errors.New("etcdserver: request timed out")), false},
		{apierrors.NewNotFound(resource, "demo"), false},
		{apierrors.NewForbidden(resource, "demo", errors.New("the role has still to come")), false},
		{errors.New("connection refused"), false},
	} {
		if got := Refused(fmt.Errorf("applying it: %w", c.err)); got != c.want {
			t.Errorf("Refused(%v) = %t, want %t", c.err, got, c.want)
		}
	}
}
