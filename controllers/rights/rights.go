// Package rights finds out whether the operator may work: its role can go, with a namespace or with another release.
//
// This package is not a public API. Its released names keep working.
package rights

import (
	"context"
	"fmt"

	authorizationv1 "k8s.io/api/authorization/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/internal/apierror"
)

// needed are rights without which no WampCluster can be served. The operator's role has more. A role that was
// narrowed by hand, for example to some Secrets, still does for what it gives.
var needed = []authorizationv1.ResourceAttributes{
	{Verb: "list", Group: v1alpha1.GroupVersion.Group, Resource: "wampclusters"},
	{Verb: "patch", Group: v1alpha1.GroupVersion.Group, Resource: "wampclusters", Subresource: "status"},
	{Verb: "patch", Group: "apps", Resource: "statefulsets"},
}

// Missing returns which of the needed rights the operator lacks in a namespace, or in all when it is empty, like
// "patch statefulsets.apps".
func Missing(ctx context.Context, c client.Client, namespace string) ([]string, error) {
	var missing []string
	for _, right := range needed {
		right.Namespace = namespace
		review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &right}}
		err := c.Create(ctx, review)
		if apierror.Classify(err) == apierror.Forbidden {
			return nil, nil // reviews are not granted to everyone here: take the role for complete
		}
		if err != nil {
			return nil, fmt.Errorf("reviewing the permission to %s: %w", describe(right), err)
		}
		if !review.Status.Allowed {
			missing = append(missing, describe(right))
		}
	}
	return missing, nil
}

func describe(right authorizationv1.ResourceAttributes) string {
	out := right.Verb + " " + right.Resource
	if right.Subresource != "" {
		out += "/" + right.Subresource
	}
	return out + "." + right.Group
}
