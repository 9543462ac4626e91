package envtest

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	. "github.com/onsi/gomega"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

func TestRefusedPodAnnotationBlocksNoUpdate(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newQuietWorld(t)
	var refused atomic.Bool
	w.transport = func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(request *http.Request) (*http.Response, error) {
			if request.Method != http.MethodPatch || !strings.HasSuffix(request.URL.Path, "/pods/demo-0") {
				return next.RoundTrip(request)
			}
			closeBody(request)
			refused.Store(true)
			return answer(request, apierrors.NewInvalid(schema.GroupKind{Kind: "Pod"}, "demo-0", nil)), nil
		})
	}
	w.startOperator()
	cluster := w.cluster("demo", 1)
	w.create(cluster)
	w.startPods("demo", 1) // the new router lacks the snapshot, so the operator annotates its pod
	w.Eventually(refused.Load).Should(BeTrue())

	w.patch(cluster, `{"spec":{"replicas":2,"pod":{"labels":{"team":"shop"}}}}`)
	w.awaitPass(cluster)
	w.Expect(w.template("demo").Labels).To(HaveKeyWithValue("team", "shop"))
	w.Expect(w.set("demo")().Spec.Replicas).To(HaveValue(BeEquivalentTo(2)))
}
