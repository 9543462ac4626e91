package installation

import (
	"context"
	"fmt"

	authorizationv1 "k8s.io/api/authorization/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
)

// This file checks that the operator has its RBAC permissions. Its role can disappear at run time, when a namespace or
// another Helm release is deleted.

// requiredPermissions lists the permissions without which no WampCluster can be reconciled. The role's other permissions are not checked,
// so that users can narrow it, for example to certain Secrets.
var requiredPermissions = []authorizationv1.ResourceAttributes{
	{Verb: "list", Group: v1alpha1.GroupVersion.Group, Resource: "wampclusters"},
	{Verb: "patch", Group: v1alpha1.GroupVersion.Group, Resource: "wampclusters", Subresource: "status"},
	{Verb: "patch", Group: "apps", Resource: "statefulsets"},
}

// MissingRights returns the essential permissions that the operator lacks in namespace, in the form "patch statefulsets.apps". An
// empty namespace means all namespaces.
func MissingRights(ctx context.Context, c client.Client, namespace string) ([]string, error) {
	var missing []string
	for _, right := range requiredPermissions {
		right.Namespace = namespace
		review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &right}}
		err := c.Create(ctx, review)
		if kubeapi.Classify(err) == kubeapi.Forbidden {
			return nil, nil // access reviews are forbidden, so assume that the role is complete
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
