package envtest

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// withoutField makes the API server reject a status field, as with an older CRD. All tests share the CRDs, so the transport
// renames the field in each request instead.
func withoutField(name string) func(http.RoundTripper) http.RoundTripper {
	unknown := strings.ToUpper(name)
	replace := func(body io.ReadCloser, from, to string) io.ReadCloser {
		defer body.Close()
		content, _ := io.ReadAll(body) // after a read error, the truncated body makes the request fail
		return io.NopCloser(bytes.NewReader(bytes.ReplaceAll(content, []byte(from), []byte(to))))
	}
	return func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(request *http.Request) (*http.Response, error) {
			if request.Method != http.MethodPatch {
				return next.RoundTrip(request)
			}
			request = request.Clone(request.Context())
			request.Body = replace(request.Body, name, unknown)
			response, err := next.RoundTrip(request)
			if err == nil {
				response.Body = replace(response.Body, unknown, name)
			}
			return response, err
		})
	}
}

func TestStatusIsWrittenWithAnOlderCRD(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	fx.transport = func(next http.RoundTripper) http.RoundTripper {
		return withoutField("activeName")(withoutField("activeInstance")(next))
	}
	fx.startOperator()
	fx.startDemo()
	add := fx.procedure("add", "com.example.add", "demo", v1alpha1.InvokeFirst)
	fx.create(add)
	state := callees("com.example.add", v1alpha1.InvokeFirst, "demo-0")
	fx.routers.of("demo-0").register(state)
	fx.routers.of("demo-1").register(state)
	fx.Eventually(func() v1alpha1.WampProcedureStatus {
		fx.Expect(admin.Get(fx.ctx, fx.key("add"), add)).To(Succeed())
		return add.Status
	}).Should(And(HaveField("ActiveCallee", HavePrefix("demo-0/")), HaveField("ActiveName", BeEmpty())))
}

// A name that was encoded twice has control characters, which the API server refuses in the JSON of an apply.
func TestStatusIsWrittenWithAGarbledAuthID(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.startDemo()
	add := fx.procedure("add", "com.example.add", "demo", v1alpha1.InvokeFirst)
	fx.create(add)
	state := callees("com.example.add", v1alpha1.InvokeFirst, "demo-0")
	state.Callees[0].AuthID = "Ã\u0089lodie"
	fx.routers.of("demo-0").register(state)
	fx.routers.of("demo-1").register(state)
	fx.Eventually(func() []byte {
		fx.Expect(admin.Get(fx.ctx, fx.key("add"), add)).To(Succeed())
		return must.Value(json.Marshal(add.Status))
	}).Should(ContainSubstring("Ã\u0089lodie"))
}

func TestClusterStatusIsWrittenWithAnOlderCRD(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	fx.transport = func(next http.RoundTripper) http.RoundTripper {
		older := withoutField("version")(next)
		return roundTrip(func(request *http.Request) (*http.Response, error) {
			if strings.HasSuffix(request.URL.Path, "/wampclusters/demo/status") {
				return older.RoundTrip(request)
			}
			return next.RoundTrip(request)
		})
	}
	fx.startOperator()
	fx.startKubernetes()
	cluster := fx.cluster("demo", 1)
	fx.startClusters(cluster)
	fx.Expect(admin.Get(fx.ctx, fx.key("demo"), cluster)).To(Succeed())
	fx.Expect(cluster.Status.Version).To(BeEmpty())
}
