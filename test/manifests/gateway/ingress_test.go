package gateway

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/log"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/apiserver"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

var yamlBlock = regexp.MustCompile("(?s)\n```yaml\n(.*?)\n```")

// Each manifest for a Gateway or an Ingress is valid, and the references between manifests in the same block resolve.
func TestManifests(t *testing.T) {
	_, guide, _ := strings.Cut(string(must.Value(os.ReadFile("../../../docs/network.md"))), "\n## Ingress and Gateway API\n")
	examples := must.Value(os.ReadFile("../../../examples/guides/gateway/README.md"))
	blocks := yamlBlock.FindAllStringSubmatch(guide+string(examples), -1)
	if len(blocks) < 6 {
		t.Fatalf("found %d YAML blocks, want at least 6", len(blocks))
	}
	server := startServer(t)
	for i, block := range blocks {
		t.Run(fmt.Sprintf("block-%d", i+1), func(t *testing.T) {
			namespace := &corev1.Namespace{Name: fmt.Sprintf("block-%d", i+1)}
			if err := server.Create(t.Context(), namespace); err != nil {
				t.Fatal(err)
			}
			var objects []*unstructured.Unstructured
			for document := range strings.SplitSeq(block[1], "\n---\n") {
				object := &unstructured.Unstructured{}
				if err := yaml.UnmarshalStrict([]byte(document), &object.Object); err != nil {
					t.Fatalf("parsing a manifest: %v\n%s", err, document)
				}
				objects = append(objects, object.DeepCopy())
				object.SetNamespace(namespace.Name)
				if err := server.Create(t.Context(), object); err != nil {
					t.Errorf("the API server rejected the %s: %v", object.GetKind(), err)
				}
			}
			checkReferences(t, objects)
		})
	}
}

// startServer returns a client of an API server that knows WampClusters and the standard channel of Gateway API,
// and refuses unknown fields.
func startServer(t *testing.T) client.Client {
	t.Helper()
	if os.Getenv("KUBEBUILDER_ASSETS") == "" {
		testrun.Missing(t, "KUBEBUILDER_ASSETS is not set: it has to name the folder with etcd and kube-apiserver; `make test-manifests` sets it")
	}
	log.SetLogger(logr.Discard())
	module, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "sigs.k8s.io/gateway-api").Output()
	if err != nil {
		t.Fatal(err)
	}
	environment := &envtest.Environment{
		CRDDirectoryPaths:     []string{"../../../config/crd", filepath.Join(strings.TrimSpace(string(module)), "config", "crd", "standard")},
		ErrorIfCRDPathMissing: true,
	}
	apiserver.UseLoopback(environment)
	config, err := environment.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := environment.Stop(); err != nil {
			t.Error(err)
		}
	})
	c, err := client.New(config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return client.WithFieldValidation(c, metav1.FieldValidationStrict)
}

// checkReferences checks that routes refer to a matching Gateway listener, and that routes and Ingresses refer to the client
// Service that the operator creates.
func checkReferences(t *testing.T, objects []*unstructured.Unstructured) {
	t.Helper()
	cluster := &v1alpha1.WampCluster{Name: "demo"}
	listeners := map[string]gatewayv1.Listener{}
	for _, object := range objects {
		switch object.GetKind() {
		case v1alpha1.KindWampCluster:
			cluster = as[v1alpha1.WampCluster](t, object)
		case "Gateway":
			gateway := as[gatewayv1.Gateway](t, object)
			for _, l := range gateway.Spec.Listeners {
				listeners[gateway.Name+"/"+string(l.Name)] = l
			}
		}
	}
	if cluster.Spec.DrainDelay == nil {
		t.Error("there is no WampCluster with a drainDelay, so a rolling restart fails requests")
	}
	service := resource.ClientService(cluster)
	backend := func(name string, matches func(port int32, portName string) bool) {
		port := service.Spec.Ports[0]
		if name != *service.Name || !matches(*port.Port, *port.Name) {
			t.Errorf("a backend is %s, and not port %d, %s, of the Service %s", name, *port.Port, *port.Name, *service.Name)
		}
	}
	route := func(parents []gatewayv1.ParentReference, protocol gatewayv1.ProtocolType, hostnames []gatewayv1.Hostname, backends []gatewayv1.BackendRef) {
		for _, parent := range parents {
			listener, ok := listeners[string(parent.Name)+"/"+string(ptr.Deref(parent.SectionName, ""))]
			if !ok || listener.Protocol != protocol || listener.Hostname != nil && !slices.Contains(hostnames, *listener.Hostname) {
				t.Errorf("a route for %s and %s refers to the listener %+v, want one with a matching protocol and hostname", protocol, hostnames, listener)
			}
		}
		for _, b := range backends {
			backend(string(b.Name), func(port int32, _ string) bool { return b.Port != nil && *b.Port == port })
		}
		if len(parents) == 0 || len(backends) == 0 {
			t.Error("a route has no parent or no backend")
		}
	}
	for _, object := range objects {
		switch object.GetKind() {
		case v1alpha1.KindWampCluster, "Gateway":
		case "HTTPRoute":
			r := as[gatewayv1.HTTPRoute](t, object)
			var backends []gatewayv1.BackendRef
			for _, b := range r.Spec.Rules[0].BackendRefs {
				backends = append(backends, b.BackendRef)
			}
			route(r.Spec.ParentRefs, gatewayv1.HTTPSProtocolType, r.Spec.Hostnames, backends)
		case "TLSRoute":
			r := as[gatewayv1.TLSRoute](t, object)
			route(r.Spec.ParentRefs, gatewayv1.TLSProtocolType, r.Spec.Hostnames, r.Spec.Rules[0].BackendRefs)
		case "TCPRoute":
			r := as[gatewayv1.TCPRoute](t, object)
			route(r.Spec.ParentRefs, gatewayv1.TCPProtocolType, nil, r.Spec.Rules[0].BackendRefs)
		case "BackendTLSPolicy":
			target := as[gatewayv1.BackendTLSPolicy](t, object).Spec.TargetRefs[0]
			if target.Kind != "Service" || string(target.Name) != *service.Name || cluster.Spec.Listener.TLS == nil {
				t.Errorf("a BackendTLSPolicy refers to %+v, and not to the Service of routers with TLS", target)
			}
		case "Ingress":
			ingress := as[networkingv1.Ingress](t, object)
			path := ingress.Spec.Rules[0].HTTP.Paths[0]
			backend(path.Backend.Service.Name, func(_ int32, name string) bool { return path.Backend.Service.Port.Name == name })
			checkAnnotations(t, ingress.Annotations, path)
		default:
			t.Errorf("the test does not know the kind %s", object.GetKind())
		}
	}
}

func as[T any](t *testing.T, object *unstructured.Unstructured) *T {
	t.Helper()
	out := new(T)
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, out); err != nil {
		t.Fatal(err)
	}
	return out
}

// checkAnnotations compares annotations with the documentation of their controllers, since an API server takes any.
//
// nginx.org: https://docs.nginx.com/nginx-ingress-controller/configuration/ingress-resources/advanced-configuration-with-annotations/
// projectcontour.io: https://projectcontour.io/docs/main/config/annotations/
func checkAnnotations(t *testing.T, annotations map[string]string, path networkingv1.HTTPIngressPath) {
	t.Helper()
	// This pattern matches a duration in nginx's syntax.
	duration := regexp.MustCompile(`^[0-9]+[smhd]$`)
	for name, value := range annotations {
		ok := false
		switch name {
		case "nginx.org/websocket-services":
			ok = value == path.Backend.Service.Name
		case "nginx.org/proxy-read-timeout", "nginx.org/proxy-send-timeout":
			ok = duration.MatchString(value)
		case "projectcontour.io/websocket-routes":
			ok = value == path.Path
		}
		if !ok {
			t.Errorf("%s: %q is not as documented", name, value)
		}
	}
}
