package kubeapi

import (
	"fmt"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestClassify(t *testing.T) {
	const denial = `admission webhook "policy.example.com" denied the request: no`
	for _, test := range []struct {
		code    int32
		message string
		fields  []string
		want    ErrorKind
	}{
		{400, denial, nil, BadRequest},
		{400, `admission webhook "a" does not support dry run`, nil, DryRunUnsupported},
		{403, denial, nil, Forbidden},
		{404, "not found", nil, OtherError},
		{409, "the object has been modified", nil, Conflict},
		{409, denial, nil, WebhookDenied},
		{422, denial, nil, Invalid},
		{422, "a policy", []string{""}, Invalid},
		{422, "validation", []string{"spec.ports[1].name", "metadata.annotations"}, Invalid},
		{422, "validation", []string{"spec.ports[1].name", "spec"}, InvalidSpec},
		{500, denial, nil, WebhookDenied},
		{500, `Internal error occurred: failed calling webhook "a"`, nil, WebhookDown},
		{500, "failed to create typed patch object", nil, Unmergeable},
		{500, "insufficient quota to match these scopes: []", nil, QuotaRequired},
		{500, "etcdserver: leader changed", nil, OtherError},
	} {
		status := metav1.Status{Code: test.code, Message: test.message, Details: &metav1.StatusDetails{}}
		for _, name := range test.fields {
			status.Details.Causes = append(status.Details.Causes, metav1.StatusCause{Field: name})
		}
		got := Classify(fmt.Errorf("applying: %w", &apierrors.StatusError{ErrStatus: status}))
		if got != test.want {
			t.Errorf("%+v: Classify = %d, want %d", test, got, test.want)
		}
	}
}
