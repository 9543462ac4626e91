package envtest

import (
	"fmt"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// An object whose reference is missing is first reported as in progress. It becomes Stalled after the timeout, without any
// further change to trigger a reconciliation.
func TestMissingReferenceIsProgressUntilTheTimeout(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	realm := fx.realm("realm1", "realm1", "later")
	procedure := fx.procedure("add", "com.example.add", "later", v1alpha1.InvokeFirst)
	cluster := fx.cluster("secure", 1)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: "later"}
	fx.create(realm, procedure, cluster)
	reasons := map[client.Object]string{realm: "ClusterNotFound", procedure: "ClusterNotFound", cluster: "CertificateMissing"}
	for object := range reasons {
		fx.expireReferenceTimeout(object)
	}
	for object, reason := range reasons {
		fx.Eventually(fx.condition(object, v1alpha1.ConditionStalled)).Should(be(metav1.ConditionTrue, reason))
	}
}

// expireReferenceTimeout waits until an object waits for a reference, and backdates its conditions so that the timeout
// ends in one to two seconds.
func (fx *fixture) expireReferenceTimeout(object client.Object) {
	fx.t.Helper()
	fx.Eventually(fx.condition(object, v1alpha1.ConditionStalled)).Should(be(metav1.ConditionFalse, conditions.ReasonWaitingForReference))
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	fx.Expect(err).NotTo(HaveOccurred())
	list, _, err := unstructured.NestedSlice(content, "status", "conditions")
	fx.Expect(err).NotTo(HaveOccurred())
	since := time.Now().Add(2*time.Second - conditions.ReferenceTimeout).UTC().Format(time.RFC3339)
	for i := range list {
		patch := fmt.Appendf(nil, `[{"op":"replace","path":"/status/conditions/%d/lastTransitionTime","value":%q}]`, i, since)
		fx.Expect(admin.Status().Patch(fx.ctx, object, client.RawPatch(types.JSONPatchType, patch))).To(Succeed())
	}
}
