package envtest

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	. "github.com/onsi/gomega"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

func TestRefusedPodAnnotationBlocksNoUpdate(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	var refused atomic.Bool
	fx.transport = func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(request *http.Request) (*http.Response, error) {
			if request.Method != http.MethodPatch || !strings.HasSuffix(request.URL.Path, "/pods/demo-0") {
				return next.RoundTrip(request)
			}
			closeBody(request)
			refused.Store(true)
			return answer(request, apierrors.NewInvalid(schema.GroupKind{Kind: "Pod"}, "demo-0", nil)), nil
		})
	}
	fx.startOperator()
	cluster := fx.cluster("demo", 1)
	cluster.Spec.PartitionPolicy = v1alpha1.PartitionAllSides // scales at once, whereas Majority waits for each router
	fx.create(cluster)
	fx.startPods("demo", 1) // the new router lacks the snapshot, so the operator annotates its pod
	fx.Eventually(refused.Load).Should(BeTrue())

	fx.patch(cluster, `{"spec":{"replicas":2,"pod":{"labels":{"team":"shop"}}}}`)
	fx.awaitReconcile(cluster)
	fx.Expect(fx.template("demo").Labels).To(HaveKeyWithValue("team", "shop"))
	fx.Expect(fx.set("demo")().Spec.Replicas).To(HaveValue(BeEquivalentTo(2)))
}
