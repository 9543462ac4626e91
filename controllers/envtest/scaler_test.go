package envtest

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"

	. "github.com/onsi/gomega"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/keda"
	"github.com/wamp-operator/wamp-operator/controllers/keda/externalscaler"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// loadReport is what a router reports at /v1/load.
type loadReport struct {
	mu      sync.Mutex
	load    v1alpha1.RouterProcedureLoad
	changed chan struct{}
}

func (l *loadReport) set(change func(*loadReport)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(l)
	if l.changed != nil {
		close(l.changed)
	}
	l.changed = make(chan struct{})
}

func (f *fakeRouter) serveLoad(w http.ResponseWriter, request *http.Request) {
	for complete := true; ; complete = false {
		f.load.mu.Lock()
		load := f.load.load
		if f.load.changed == nil {
			f.load.changed = make(chan struct{})
		}
		changed := f.load.changed
		f.load.mu.Unlock()
		line := v1alpha1.RouterLoad{Complete: complete, Procedures: []v1alpha1.RouterProcedureLoad{load}}
		if json.NewEncoder(w).Encode(line) != nil || http.NewResponseController(w).Flush() != nil {
			return
		}
		select {
		case <-request.Context().Done():
			return
		case <-changed:
		}
	}
}

// scalerFixture is a fixture with a gRPC client that calls the scaler as KEDA does.
type scalerFixture struct {
	*fixture
	externalscaler.ExternalScalerClient
}

// newKEDA starts an operator that serves the scaler, and connects to it.
func newKEDA(t *testing.T, namespaces ...string) *scalerFixture {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	fx := newFixtureWithoutOperator(t)
	fx.scaler = keda.Options{Listener: ln}
	fx.startOperator(namespaces...)
	connection, err := grpc.NewClient(ln.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	fx.Expect(err).NotTo(HaveOccurred())
	t.Cleanup(func() { _ = connection.Close() })
	return &scalerFixture{fixture: fx, ExternalScalerClient: externalscaler.NewExternalScalerClient(connection)}
}

func (k *scalerFixture) ref(namespace string, metadata ...string) *externalscaler.ScaledObjectRef {
	given := map[string]string{"scalerAddress": "wamp-operator-scaler.wamp-system:9443"}
	for i := 0; i < len(metadata); i += 2 {
		given[metadata[i]] = metadata[i+1]
	}
	return &externalscaler.ScaledObjectRef{Name: "workers", Namespace: namespace, ScalerMetadata: given}
}

// calls polls the scaler's metric for a ScaledObject.
func (k *scalerFixture) calls(ref *externalscaler.ScaledObjectRef) func() (float64, error) {
	return func() (float64, error) {
		got, err := k.GetMetrics(k.ctx, &externalscaler.GetMetricsRequest{ScaledObjectRef: ref, MetricName: "wamp-calls-add"})
		if err != nil {
			return -1, err
		}
		if values := got.MetricValues; len(values) != 1 || float64(values[0].MetricValue) != values[0].MetricValueFloat {
			k.t.Errorf("metrics = %v, want one value whose integer and float forms are equal", got)
		}
		return got.MetricValues[0].MetricValueFloat, nil
	}
}

// The scaler reports the calls of all routers to KEDA, and signals the first waiting call at once.
func TestScaler(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	k := newKEDA(t)
	add := k.procedure("add", "com.example.add", "demo", v1alpha1.InvokeRandom)
	add.Spec.Concurrency = new(int32(4))
	k.create(k.cluster("demo", 2), k.realm("realm1", "realm1", "demo"), add)
	k.startPods("demo", 2)
	ref := k.ref(k.namespace, "procedure", "add")
	k.Eventually(k.calls(ref)).Should(BeZero())

	spec, err := k.GetMetricSpec(k.ctx, ref)
	k.Expect(err).NotTo(HaveOccurred())
	k.Expect(spec.MetricSpecs).To(HaveLen(1))
	k.Expect(spec.MetricSpecs[0].TargetSizeFloat).To(Equal(4.0), "the target must be the concurrency of the procedure")
	k.Expect(spec.MetricSpecs[0].MetricName).To(Equal("wamp-calls-add"))

	ctx, cancel := context.WithCancel(k.ctx)
	defer cancel()
	specs, err := k.StreamMetricSpec(ctx, ref)
	k.Expect(err).NotTo(HaveOccurred())
	spec, err = specs.Recv()
	k.Expect(err).NotTo(HaveOccurred())
	k.Expect(spec.MetricSpecs[0].TargetSizeFloat).To(Equal(4.0))
	k.Expect(admin.Patch(k.ctx, add, client.RawPatch("application/merge-patch+json", []byte(`{"spec":{"concurrency":7}}`)))).To(Succeed())
	spec, err = specs.Recv()
	k.Expect(err).NotTo(HaveOccurred())
	k.Expect(spec.MetricSpecs[0].TargetSizeFloat).To(Equal(7.0), "the target must follow the changed concurrency")

	stream, err := k.StreamIsActive(ctx, ref)
	k.Expect(err).NotTo(HaveOccurred())
	next := func() bool {
		got, err := stream.Recv()
		k.Expect(err).NotTo(HaveOccurred())
		return got.Result
	}
	k.Expect(next()).To(BeFalse())

	load := v1alpha1.RouterProcedureLoad{Realm: "realm1", URI: "com.example.add", Match: v1alpha1.MatchExact}
	report := func(router string, running, waiting int) {
		k.routers.of(router).load.set(func(l *loadReport) { l.load = load; l.load.Running, l.load.Waiting = running, waiting })
	}
	report("demo-0", 0, 1)
	k.Expect(next()).To(BeTrue())
	report("demo-1", 4, 5)
	k.Eventually(k.calls(ref)).Should(Equal(10.0))
	active, err := k.IsActive(k.ctx, ref)
	k.Expect(err).NotTo(HaveOccurred())
	k.Expect(active.Result).To(BeTrue())
	active, err = k.IsActive(k.ctx, k.ref(k.namespace, "procedure", "add", "activationCalls", "10"))
	k.Expect(err).NotTo(HaveOccurred())
	k.Expect(active.Result).To(BeFalse(), "10 calls need no replica")
	report("demo-0", 0, 0)
	report("demo-1", 0, 0)
	for next() {
	}

	// When the operator stops, the stream ends without an error, so that KEDA soon opens it again.
	k.stop()
	for err = nil; err == nil; {
		_, err = stream.Recv()
	}
	k.Expect(err).To(Equal(io.EOF))
}

// The scaler's error names the mistake in an invalid trigger.
func TestScalerRefusesTriggers(t *testing.T) {
	t.Parallel()
	k := newKEDA(t)
	k.create(k.cluster("demo", 0), k.realm("realm1", "realm1", "demo"),
		k.procedure("add", "com.example.add", "demo", v1alpha1.InvokeRandom),
		k.procedure("lost", "com.example.lost", "nowhere", v1alpha1.InvokeRandom))
	for _, c := range []struct {
		metadata []string
		words    string
	}{
		{nil, `metadata has no "procedure"`},
		{[]string{"procedure", "ad"}, "there is no WampProcedure " + k.namespace + "/ad"},
		{[]string{"procedure", "add"}, "set targetCalls"},
		{[]string{"procedure", "add", "targetCalls", "0"}, `targetCalls is "0"`},
		{[]string{"procedure", "add", "targetCalls", "NaN"}, `targetCalls is "NaN"`},
		{[]string{"procedure", "add", "activationCalls", "-1"}, `activationCalls is "-1"`},
		{[]string{"procedure", "add", "targetcalls", "5"}, `unknown metadata "targetcalls"`},
		{[]string{"procedure", "add", "namespace", "kube-system"}, "does not watch the namespace kube-system"},
	} {
		k.Eventually(func() error {
			_, err := k.GetMetricSpec(k.ctx, k.ref(k.namespace, c.metadata...))
			return err
		}).Should(MatchError(ContainSubstring(c.words)), "%v", c.metadata)
	}
	k.Eventually(func() error {
		_, err := k.IsActive(k.ctx, k.ref(k.namespace, "procedure", "lost", "targetCalls", "5"))
		return err
	}).Should(MatchError(And(ContainSubstring("is not accepted"), ContainSubstring("nowhere"))))
	k.Eventually(func() error {
		_, err := k.IsActive(k.ctx, k.ref(k.namespace, "procedure", "add"))
		return err
	}).Should(MatchError(ContainSubstring("no router runs")))
}

// A ScaledObject can read a procedure in another namespace only if the WampCluster allows the ScaledObject's namespace.
func TestScalerAcrossNamespaces(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	other := newNamespace(t, nil)
	k := newKEDA(t, other)
	cluster := k.cluster("demo", 1)
	k.create(cluster, k.realm("realm1", "realm1", "demo"), k.procedure("add", "com.example.add", "demo", v1alpha1.InvokeRandom))
	k.startPods("demo", 1)
	k.Eventually(k.calls(k.ref(k.namespace, "procedure", "add"))).Should(BeZero())
	ref := k.ref(other, "procedure", "add", "namespace", k.namespace)
	_, refused := k.calls(ref)()
	k.Expect(refused).To(MatchError(ContainSubstring("does not allow the namespace " + other)))
	_, unknown := k.calls(k.ref(other, "procedure", "ad", "namespace", k.namespace))()
	k.Expect(status.Code(unknown)).To(Equal(status.Code(refused)), "whether a procedure exists is not disclosed")

	k.Expect(admin.Get(k.ctx, k.key("demo"), cluster)).To(Succeed())
	before := cluster.DeepCopy()
	cluster.Spec.AllowedNamespaces = v1alpha1.AllowedNamespaces{From: v1alpha1.NamespacesFromAll}
	k.Expect(admin.Patch(k.ctx, cluster, client.MergeFrom(before))).To(Succeed())
	k.Eventually(k.calls(ref)).Should(BeZero())
}

// The scaler's Service has the leading operator as its endpoint, and no endpoint after that operator has stopped.
func TestScalerService(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	fx := newFixtureWithoutOperator(t)
	service := &corev1.Service{Namespace: fx.namespace, Name: "scaler",
		Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Name: "scaler", Port: 9443}}}}
	fx.create(service)
	role := &rbacv1.Role{Namespace: fx.namespace, Name: "scaler", Rules: scalerRules(t)}
	fx.create(role, &rbacv1.RoleBinding{Namespace: fx.namespace, Name: "scaler",
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: "scaler"},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: operatorUser}}})
	fx.scaler = keda.Options{Listener: ln, Address: ":9443"}
	fx.scaler.Endpoint.Service.Name = "scaler"
	fx.Expect(fx.scaler.Locate(fx.namespace, "operator-0", "fd00::3,10.1.2.3")).To(Succeed())
	// The Service has the family IPv4, but the pod's first address and an earlier EndpointSlice have IPv6.
	fx.create(&discoveryv1.EndpointSlice{ObjectMeta: fx.meta("scaler"), AddressType: discoveryv1.AddressTypeIPv6})
	fx.startOperator()
	slice := &discoveryv1.EndpointSlice{}
	addresses := func() []discoveryv1.Endpoint {
		if admin.Get(fx.ctx, fx.key("scaler"), slice) != nil {
			return nil
		}
		return slice.Endpoints
	}
	fx.Eventually(addresses).Should(HaveLen(1))
	fx.Expect(slice.Endpoints[0].Addresses).To(Equal([]string{"10.1.2.3"}))
	fx.Expect(slice.Labels).To(HaveKeyWithValue(discoveryv1.LabelServiceName, "scaler"))
	fx.Expect(slice.OwnerReferences).To(HaveLen(1))
	fx.Expect(*slice.Ports[0].Port).To(Equal(int32(9443)))
	fx.stop()
	fx.Eventually(addresses).Should(BeEmpty())

	// A former leader that stops late does not remove its successor's address.
	fx.scaler.Listener, err = net.Listen("tcp", "127.0.0.1:0")
	fx.Expect(err).NotTo(HaveOccurred())
	fx.startOperator()
	fx.Eventually(addresses).Should(HaveLen(1))
	slice.Endpoints[0].Addresses, slice.Endpoints[0].TargetRef.Name = []string{"10.1.2.4"}, "operator-1"
	fx.Expect(admin.Update(fx.ctx, slice)).To(Succeed())
	fx.stop()
	fx.Expect(addresses()).To(ConsistOf(HaveField("Addresses", ConsistOf("10.1.2.4"))))

	fx.Expect(fx.scaler.Locate(fx.namespace, "operator-0", "")).To(MatchError(ContainSubstring("POD_IP")))
}

// scalerRules returns the rules of the Role that the chart gives the operator for the Service.
func scalerRules(t *testing.T) (rules []rbacv1.PolicyRule) {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("..", "..", "charts", "wamp-operator", "files", "scaler-rules.yaml"))
	if err == nil {
		err = yaml.UnmarshalStrict(data, &rules)
	}
	if err != nil {
		t.Fatal(err)
	}
	return rules
}
