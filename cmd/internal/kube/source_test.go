package kube

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

var demo = types.NamespacedName{Namespace: "shop", Name: "demo"}

// router fakes the admin port of a router.
type router struct {
	state   *v1alpha1.RouterState
	refuses bool // refuses connections
	asked   atomic.Int32
	settles int32 // the number of the first request that is answered with the list hash "same"
}

func (r *router) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	if request.Header.Get("Authorization") != "Bearer secret" {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	var answer any
	switch request.URL.Path {
	case "/v1/state":
		if r.state.Router == nil {
			answer = r.state
			break
		}
		state := *r.state
		self := *state.Router
		if r.asked.Add(1) >= r.settles && r.settles > 0 {
			self.ListHash = "same"
		}
		state.Router = &self
		answer = state
	case "/v1/links":
		answer = v1alpha1.RouterLinks{Replica: r.state.Router.Replica}
	case "/v1/problems", "/v1/ended", "/v1/history", "/v1/figures":
		answer = struct{}{}
	case "/v1/callees":
		answer = v1alpha1.RouterCallees{URI: request.URL.Query().Get("uri"), Deals: true}
	}
	if answer == nil {
		w.WriteHeader(http.StatusNotFound)
		return
	}
	_ = json.NewEncoder(w).Encode(answer)
}

func state(replica, hash string) *v1alpha1.RouterState {
	return &v1alpha1.RouterState{Complete: true, Router: &v1alpha1.RouterReplicaState{Replica: replica, Ready: true, ListHash: hash}}
}

// source returns a Source whose fake API server has the given objects, a WampCluster, its admin Secret, and a pod for each router.
func source(t *testing.T, routers map[string]*router, intercept interceptor.Funcs, objects ...client.Object) *Source {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{corev1.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	objects = append(objects, &v1alpha1.WampCluster{Namespace: "shop", Name: "demo"},
		&corev1.Secret{Namespace: "shop", Name: "demo-admin", Data: map[string][]byte{"token": []byte("secret")}})
	addresses := map[string]string{}
	for name, r := range routers {
		objects = append(objects, &corev1.Pod{
			Namespace: "shop", Name: name, Labels: resource.Selector("demo"),
			Status: corev1.PodStatus{Phase: corev1.PodRunning},
		})
		server := httptest.NewServer(r)
		t.Cleanup(server.Close)
		addresses[name] = server.Listener.Addr().String()
	}
	return &Source{
		Client: fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).WithInterceptorFuncs(intercept).Build(),
		Dial: func(ctx context.Context, namespace, pod string, port int) (net.Conn, error) {
			if namespace != "shop" || port != 9090 || routers[pod].refuses {
				return nil, errors.New("connection refused")
			}
			return (&net.Dialer{}).DialContext(ctx, "tcp", addresses[pod])
		},
	}
}

// ReadCluster queries every router with the admin token. It records why a router did not answer.
func TestLook(t *testing.T) {
	s := source(t, map[string]*router{
		"demo-0": {state: state("demo-0", "a")}, "demo-1": {state: state("demo-1", "a")}, "demo-2": {refuses: true},
		"demo-10": {state: &v1alpha1.RouterState{}},
	}, interceptor.Funcs{},
		&corev1.Pod{Namespace: "shop", Name: "demo-3", Labels: resource.Selector("demo")},
		&corev1.Pod{Namespace: "shop", Name: "other-0", Labels: resource.Selector("other")},
		&v1alpha1.WampRealm{Namespace: "elsewhere", Name: "r",
			Spec: v1alpha1.WampRealmSpec{ClusterRef: v1alpha1.ClusterReference{Namespace: "shop", Name: "demo"}, Realm: "realm1"}},
		&v1alpha1.WampProcedure{Namespace: "elsewhere", Name: "p",
			Spec: v1alpha1.WampProcedureSpec{ClusterRef: v1alpha1.ClusterReference{Name: "demo"}}},
	)
	// A router whose response lacks its own state counts as not answering.
	c, err := s.ReadCluster(t.Context(), demo)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, p := range c.Pods {
		names = append(names, p.Name)
	}
	if got := strings.Join(names, " "); got != "demo-0 demo-1 demo-2 demo-3 demo-10" {
		t.Errorf("pods = %s, want demo-0 demo-1 demo-2 demo-3 demo-10", got)
	}
	if len(c.States) != 2 || c.States["demo-0"] == nil || c.States["demo-1"] == nil || len(c.Links) != 2 || c.Links["demo-0"] == nil {
		t.Errorf("States = %v, Links = %v; want those of demo-0 and demo-1", c.States, c.Links)
	}
	if len(c.Errors) != 2 || !strings.Contains(c.Errors["demo-2"], "connection refused") || c.Errors["demo-10"] == "" || c.QueryError != "" {
		t.Errorf("Errors = %v, QueryError = %q; want errors for demo-2 (connection refused) and demo-10, and no QueryError", c.Errors, c.QueryError)
	}
	if len(c.Realms) != 1 || len(c.Procedures) != 0 || c.IncompleteReason != "" {
		t.Errorf("Realms = %v, Procedures = %v, IncompleteReason = %q; want only one realm", c.Realms, c.Procedures, c.IncompleteReason)
	}
	readers, err := s.Readers(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	defer readers.Close()
	details := readers.Callees(t.Context(), c, view.ProcedureKey{Realm: "realm1", URI: "com.example.a"})
	if len(details) != 2 || details["demo-0"].URI != "com.example.a" {
		t.Errorf("Callees = %v, want com.example.a from demo-0 and demo-1", details)
	}
}

// If callee lists differ, ReadCluster reads them again. Only a lasting difference is reported.
func TestListsAreReadAgain(t *testing.T) {
	const looks = 3
	for settles, agree := range map[int32]bool{2: true, 3: true, 9: false} {
		routers := map[string]*router{"demo-0": {state: state("demo-0", "a"), settles: settles}, "demo-1": {state: state("demo-1", "b"), settles: settles}}
		c, err := source(t, routers, interceptor.Funcs{}).ReadCluster(t.Context(), demo)
		if err != nil || c.CalleeListsAgree() != agree {
			t.Errorf("lists agree from request %d: CalleeListsAgree = %v (error: %v), want %v", settles, c.CalleeListsAgree(), err, agree)
		}
		if n := routers["demo-0"].asked.Load(); n != min(settles, looks) {
			t.Errorf("lists agree from request %d: the router got %d requests, want %d", settles, n, min(settles, looks))
		}
	}
}

func forbid(resource, name string) error {
	return apierrors.NewForbidden(schema.GroupResource{Resource: resource}, name, errors.New("no"))
}

// A user with fewer permissions gets a partial result that names the missing parts.
func TestFewRights(t *testing.T) {
	all := &v1alpha1.WampProcedure{Namespace: "shop", Name: "p",
		Spec: v1alpha1.WampProcedureSpec{ClusterRef: v1alpha1.ClusterReference{Name: "demo"}}}
	intercept := interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			if _, secret := o.(*corev1.Secret); secret {
				return forbid("secrets", key.Name)
			}
			err := c.Get(ctx, key, o, opts...)
			if cluster, ok := o.(*v1alpha1.WampCluster); ok {
				cluster.Spec.AllowedNamespaces.From = v1alpha1.NamespacesFromAll
			}
			return err
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			if len(opts) == 0 {
				return forbid("wampprocedures", "")
			}
			return c.List(ctx, list, opts...)
		},
	}
	c, err := source(t, map[string]*router{"demo-0": {state: state("demo-0", "a")}}, intercept, all).ReadCluster(t.Context(), demo)
	if err != nil {
		t.Fatal(err)
	}
	if len(c.States) != 0 || !strings.Contains(c.QueryError, "reading the Secret shop/demo-admin") {
		t.Errorf("QueryError = %q, States = %v; want an error about the admin Secret, and no states", c.QueryError, c.States)
	}
	if len(c.Procedures) != 1 || !strings.Contains(c.IncompleteReason, "of other namespaces than shop") {
		t.Errorf("Procedures = %v, IncompleteReason = %q; want one procedure, and a reason about other namespaces", c.Procedures, c.IncompleteReason)
	}
}

// If a router rejects the admin token, its error says so.
func TestTokenThatIsRefused(t *testing.T) {
	s := source(t, map[string]*router{"demo-0": {state: state("demo-0", "a")}}, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			err := c.Get(ctx, key, o, opts...)
			if secret, ok := o.(*corev1.Secret); ok {
				secret.Data["token"] = []byte("another")
			}
			return err
		},
	})
	c, err := s.ReadCluster(t.Context(), demo)
	if err != nil || !strings.Contains(c.Errors["demo-0"], "rejected the token") {
		t.Errorf("Errors = %v (error: %v), want that demo-0 rejected the token", c.Errors, err)
	}
}

// The error for an unknown WampCluster lists the existing ones, or suggests another namespace.
func TestNoSuchCluster(t *testing.T) {
	s := source(t, nil, interceptor.Funcs{})
	for name, want := range map[types.NamespacedName]string{
		{Namespace: "shop", Name: "dmo"}:  "it has: demo",
		{Namespace: "other", Name: "dmo"}: "choose another namespace with -n",
	} {
		if _, err := s.ReadCluster(t.Context(), name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ReadCluster(%s) = %v, want an error with %q", name, err, want)
		}
	}
}

func TestCrashIsTheReasonForSilence(t *testing.T) {
	exited := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1, Reason: "Error"}}
	for want, state := range map[string]corev1.ContainerState{
		"keeps exiting, last with code 1 (Error)": {Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}},
		"has exited with code 1 (Error)":          exited,
		"connection refused":                      {Running: &corev1.ContainerStateRunning{}},
	} {
		s := source(t, map[string]*router{"demo-0": {refuses: true}}, interceptor.Funcs{})
		pods, err := s.Pods(t.Context(), demo)
		if err != nil {
			t.Fatal(err)
		}
		pods[0].Status.ContainerStatuses = []corev1.ContainerStatus{{Name: resource.ContainerName, State: state, LastTerminationState: exited}}
		if err := s.Client.Status().Update(t.Context(), &pods[0]); err != nil {
			t.Fatal(err)
		}
		c, err := s.ReadCluster(t.Context(), demo)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Errors["demo-0"]; !strings.Contains(got, want) {
			t.Errorf("the reason is %q, want %q", got, want)
		}
	}
}
