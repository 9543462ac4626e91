package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/kube"
	"github.com/wamp-operator/wamp-operator/controllers/ownership"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
)

var now = time.Date(2026, 11, 23, 3, 14, 0, 0, time.UTC)

// serveAdminAPI serves the admin API of the only router, demo-0.
func serveAdminAPI(w http.ResponseWriter, r *http.Request) {
	procedure := v1alpha1.RouterProcedureState{
		Realm: "realm1", URI: "com.example.add", Match: "exact", Invoke: "roundrobin", Registration: 7,
		Callees: []v1alpha1.RouterCalleeState{{Stamp: uint64(now.Add(-time.Minute).UnixMicro()), Replica: "demo-0", Session: 42}},
	}
	var answer any
	switch {
	case r.Header.Get("Authorization") != "Bearer secret":
		w.WriteHeader(http.StatusUnauthorized)
		return
	case r.URL.Path == "/v1/state":
		answer = v1alpha1.RouterState{Complete: true, Procedures: []v1alpha1.RouterProcedureState{procedure}, Router: &v1alpha1.RouterReplicaState{
			Replica: "demo-0", Version: "v1.5.0", Ready: true, Members: []string{"demo-0"}, ListHash: "1", Sessions: 3,
		}}
	case r.URL.Path == "/v1/history":
		answer = incidents.History{Changes: []incidents.Change{{At: now.Add(-5 * time.Minute), Kind: incidents.RouterLost, Router: "demo-1"}}}
	case r.URL.Path == "/v1/links":
		answer = v1alpha1.RouterLinks{Replica: "demo-0"}
	case r.URL.Path == "/v1/callees" && r.URL.Query().Get("realm") == "realm1":
		answer = v1alpha1.RouterCallees{RouterProcedureState: procedure, Deals: true, Sessions: []v1alpha1.RouterSessionState{{AuthID: "adder"}}}
	}
	_ = json.NewEncoder(w).Encode(answer)
}

// newFakePlugin returns a plugin for a fake Kubernetes with the WampCluster shop/demo, one router, and a WampProcedure without a callee.
func newFakePlugin(t *testing.T, intercept interceptor.Funcs, more ...client.Object) *plugin {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(serveAdminAPI))
	t.Cleanup(server.Close)
	one := int32(1)
	demo := &v1alpha1.WampCluster{Namespace: "shop", Name: "demo", Spec: v1alpha1.WampClusterSpec{Replicas: &one}}
	demo.Status.Conditions = []metav1.Condition{{Type: "Ready", Status: "True", Message: "1 router acts as one dealer."}}
	operator := &appsv1.Deployment{Namespace: "wamp-system", Name: "wamp-operator", Labels: operatorLabels}
	operator.Spec.Template.Spec.Containers = []corev1.Container{{Image: "wamp-operator:1.5.0"}}
	objects := append(more, demo, operator,
		&corev1.Secret{Namespace: "shop", Name: "demo-admin", Data: map[string][]byte{"token": []byte("secret")}},
		&corev1.Pod{Namespace: "shop", Name: "demo-0", Labels: resource.Selector("demo"), Status: corev1.PodStatus{Phase: corev1.PodRunning}},
		&v1alpha1.WampRealm{Namespace: "shop", Name: "realm1",
			Spec: v1alpha1.WampRealmSpec{ClusterRef: v1alpha1.ClusterReference{Name: "demo"}, Realm: "realm1"}},
		&v1alpha1.WampProcedure{Namespace: "shop", Name: "subtract",
			Spec: v1alpha1.WampProcedureSpec{ClusterRef: v1alpha1.ClusterReference{Name: "demo"}, Realm: "realm1", URI: "com.example.subtract"}})
	source := &kube.Source{
		Clock: func() time.Time { return now },
		Client: fake.NewClientBuilder().WithScheme(newScheme()).WithObjects(objects...).
			WithStatusSubresource(&v1alpha1.WampCluster{}).WithInterceptorFuncs(intercept).Build(),
		Dial: func(ctx context.Context, _, _ string, _ int) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", server.Listener.Addr().String())
		},
	}
	return &plugin{clock: func() time.Time { return now }, connect: func(p *plugin) (*kubeSession, error) {
		namespace := p.overrides.Context.Namespace
		if namespace == "" {
			namespace = "shop"
		}
		return &kubeSession{Source: source, namespace: namespace}, nil
	}}
}

func run(p *plugin, args ...string) (string, error) {
	root := command(p)
	var out bytes.Buffer
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetArgs(args)
	err := root.ExecuteContext(context.Background())
	return out.String(), err
}

// Each command prints the information that its help text describes.
func TestCommands(t *testing.T) {
	for line, wanted := range map[string][]string{
		"status":                           {"WampCluster shop/demo is Ready: 1 router acts", "demo-0"},
		"status demo":                      {"the same on all ready routers", "Registered:    1 procedure with callees, 1 of them not declared."},
		"events demo":                      {"5m", "failure", "demo-1 lost"},
		"status -A":                        {"NAMESPACE", "shop        demo"},
		"procedures demo":                  {"com.example.add", "not declared", "com.example.subtract", "no callee"},
		"procedures demo --match subtract": {"shop/subtract"},
		"callees demo com.example.add":     {"demo-0 owns the rotation", "adder", "next", "60s"},
		"callees demo com.example.add --realm realm1": {"adder"},
		"explain subtract":                     {"is not Ready", "NO   it has a callee", "No callee has registered com.example.subtract"},
		"version":                              {"wamp-system/wamp-operator", "wamp-operator:1.5.0", "shop/demo", "v1.5.0"},
		"version --client":                     {"kubectl-wamp"},
		"__complete status d":                  {"demo"},
		"__complete callees demo ":             {"com.example.add", "com.example.subtract"},
		"__complete explain ":                  {"subtract"},
		"__complete procedures demo --realm ":  {"realm1"},
		"__complete callees demo x --pattern ": {"wildcard"},
		"completion bash":                      {"kubectl-wamp"},
		"rotate-gossip-key demo":               {"Requested a new gossip key", "2026-11-23T03:14:00.000Z"},
	} {
		out, err := run(newFakePlugin(t, interceptor.Funcs{}), strings.Split(line, " ")...)
		if err != nil {
			t.Errorf("%s failed: %v", line, err)
		}
		for _, want := range wanted {
			if !strings.Contains(out, want) {
				t.Errorf("%s: no %q in\n%s", line, want, out)
			}
		}
	}
}

// If no operator is active, the stale status is shown with its age, beside the routers' own reports.
func TestWithoutOperator(t *testing.T) {
	lease := &coordinationv1.Lease{Namespace: "shop", Name: ownership.LeaseName, Spec: coordinationv1.LeaseSpec{
		LeaseDurationSeconds: new(int32(60)), RenewTime: new(metav1.NewMicroTime(now.Add(-7 * time.Minute))),
	}}
	for line, want := range map[string]string{
		"status demo": "WampCluster shop/demo was Ready 7m ago",
		"status":      "report that they are ready: 1 of 1.",
		"status -A":   "No operator has been active in namespace shop for 7m",
	} {
		out, err := run(newFakePlugin(t, interceptor.Funcs{}, lease), strings.Split(line, " ")...)
		if err != nil || !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
			t.Errorf("%s: %v, no %q in\n%s", line, err, want, out)
		}
	}
	lease.Spec.RenewTime = new(metav1.NewMicroTime(now.Add(-time.Minute)))
	if out, err := run(newFakePlugin(t, interceptor.Funcs{}, lease), "status", "demo"); err != nil || strings.Contains(out, "No operator") {
		t.Errorf("with an active operator, status returned %v, want success and no warning about the operator:\n%s", err, out)
	}
}

// JSON and YAML output contain the same data.
func TestOutputForScripts(t *testing.T) {
	for _, line := range []string{"status demo", "status -A", "procedures demo", "callees demo com.example.add", "explain subtract", "version"} {
		var a, b any
		for format, into := range map[string]*any{"json": &a, "yaml": &b} {
			out, err := run(newFakePlugin(t, interceptor.Funcs{}), append(strings.Split(line, " "), "-o", format)...)
			if err == nil {
				err = yaml.Unmarshal([]byte(out), into)
			}
			if err != nil {
				t.Errorf("%s -o %s failed: %v", line, format, err)
			}
		}
		if fmt.Sprint(a) != fmt.Sprint(b) || a == nil {
			t.Errorf("%s: %v as JSON and %v as YAML, want the same data", line, a, b)
		}
	}
}

// Errors for wrong arguments and failed API requests say how to correct the problem.
func TestErrorsAreForPeople(t *testing.T) {
	for line, want := range map[string]string{
		"status dmo":                         "it has: demo",
		"status -n other":                    "choose another namespace with -n",
		"status demo -o wide":                "write table, json or yaml",
		"procedures":                         "accepts 1 arg(s), received 0: write kubectl wamp procedures CLUSTER",
		"callees demo com.example.ad":        "similar procedures: com.example.add (realm1, exact)",
		"callees demo x --pattern y":         "write exact, prefix or wildcard",
		"explain com.example.subtract":       "the name of the resource, not the URI",
		"rotate-gossip-key dmo":              "it has: demo",
		"rotate-gossip-key demo --timeout x": "must be a duration",
	} {
		if out, err := run(newFakePlugin(t, interceptor.Funcs{}), strings.Split(line, " ")...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error = %v, want %q\n%s", line, err, want, out)
		}
	}
	resource := schema.GroupResource{Group: "wamp-operator.io", Resource: "wampclusters"}
	for want, err := range map[string]error{
		"install wamp-operator":              fmt.Errorf("listing: %w", &meta.NoKindMatchError{GroupKind: schema.GroupKind{Kind: "WampCluster"}}),
		"create pods/portforward":            apierrors.NewForbidden(resource, "demo", errors.New("no")),
		"log in again":                       apierrors.NewUnauthorized("expired"),
		"cannot connect to the API server: ": &net.OpError{Op: "dial", Err: errors.New("refused")},
		"something else that is left alone.": errors.New("something else that is left alone."),
	} {
		if got := errorWithAdvice(err); !strings.Contains(got, want) {
			t.Errorf("%v: errorWithAdvice = %q, want %q", err, got, want)
		}
	}
}

func TestFileErrorDoesNotBlameTheAPIServer(t *testing.T) {
	_, err := run(newReportPlugin(t, false), "report", "demo", "-f", t.TempDir())
	if err == nil {
		t.Fatal("the report replaced a folder")
	}
	if got := errorWithAdvice(err); got != err.Error() {
		t.Errorf("errorWithAdvice = %q, want %q", got, err)
	}
}

// rotate-gossip-key --wait prints each step of the rotation once, and exits when the rotation is complete.
func TestRotationIsAwaited(t *testing.T) {
	steps, read := []string{"below", "below", "above", ""}, 0
	p := newFakePlugin(t, interceptor.Funcs{Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
		err := c.Get(ctx, key, o, opts...)
		cluster, ok := o.(*v1alpha1.WampCluster)
		if !ok || cluster.Annotations[v1alpha1.AnnotationRotateGossipKey] == "" {
			return err
		}
		step := steps[min(read, len(steps)-1)]
		read++
		cluster.Status.Conditions = []metav1.Condition{{Type: "Progressing", Status: "True", Message: "The new key stands " + step + "."}}
		if step == "" {
			cluster.Status.GossipKey = &v1alpha1.GossipKeyStatus{Rotated: cluster.Annotations[v1alpha1.AnnotationRotateGossipKey]}
		}
		return err
	}})
	out, err := run(p, "rotate-gossip-key", "demo", "--wait")
	if err != nil || strings.Count(out, "below") != 1 || strings.Count(out, "above") != 1 || !strings.Contains(out, "The gossip key was replaced after") {
		t.Errorf("rotate-gossip-key returned %v, want success, each step once, and the final message:\n%s", err, out)
	}
}

// rotate-gossip-key --wait times out if no operator acts, and does not repeat a pending request.
func TestRotationThatDoesNotBegin(t *testing.T) {
	p := newFakePlugin(t, interceptor.Funcs{})
	for _, said := range []string{"Requested a new", "is already being replaced"} {
		out, err := run(p, "rotate-gossip-key", "demo", "--wait", "--timeout", "50ms")
		if err == nil || !strings.Contains(err.Error(), "the operator has not started") || !strings.Contains(out, said) {
			t.Errorf("rotate-gossip-key returned %v, want an error that the operator has not started, and %q in:\n%s", err, said, out)
		}
	}
}
