package calleepods

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/attachment"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/ownership"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// routerStream is an http.RoundTripper that fakes a router: it reports one state, and keeps the stream open.
type routerStream v1alpha1.RouterState

func (s *routerStream) RoundTrip(request *http.Request) (*http.Response, error) {
	reader, writer := io.Pipe()
	go func() {
		_ = json.NewEncoder(writer).Encode(s)
		<-request.Context().Done()
		_ = writer.Close()
	}()
	return &http.Response{StatusCode: http.StatusOK, Body: reader}, nil
}

// stalledRollout is a fixture with a new operator and two pods. The pod "old" is the active callee of the WampProcedure
// "charge". It shares the procedure "list" with the pod "next", whose release lacks "charge".
type stalledRollout struct {
	*WithT
	*Reconciler
	ctx    context.Context
	router *routerStream
}

// newStalledRollout returns a stalledRollout in which the given number of other sessions registered between the two pods.
func newStalledRollout(t *testing.T, others int) stalledRollout {
	g := NewWithT(t)
	scheme := runtime.NewScheme()
	kinds := runtime.NewSchemeBuilder(corev1.AddToScheme, appsv1.AddToScheme, coordinationv1.AddToScheme, v1alpha1.AddToScheme)
	g.Expect(kinds.AddToScheme(scheme)).To(Succeed())
	api := fake.NewClientBuilder().WithScheme(scheme).Build()
	named := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: "shop", Name: name, UID: types.UID(name), Generation: 1}
	}
	cluster := &v1alpha1.WampCluster{ObjectMeta: named("demo")}
	g.Expect(api.Create(t.Context(), cluster)).To(Succeed())
	for name, gate := range map[string]corev1.ConditionStatus{"old": corev1.ConditionTrue, "next": corev1.ConditionFalse} {
		set := &appsv1.ReplicaSet{ObjectMeta: named(name)}
		set.OwnerReferences = []metav1.OwnerReference{{Kind: "Deployment", UID: "billing", Controller: new(true)}}
		g.Expect(api.Create(t.Context(), set)).To(Succeed())
		object := &corev1.Pod{ObjectMeta: named(name)}
		object.OwnerReferences = []metav1.OwnerReference{{Kind: kindReplicaSet, Name: name, Controller: new(true)}}
		object.Spec.ReadinessGates = []corev1.PodReadinessGate{{ConditionType: ReadinessGate}}
		object.Status.Conditions = []corev1.PodCondition{{Type: ReadinessGate, Status: gate}}
		setActiveMetadata(&object.ObjectMeta, name == "old")
		g.Expect(api.Create(t.Context(), object)).To(Succeed())
	}

	sessions := make([]v1alpha1.RouterCalleeState, others+2)
	for i := range sessions {
		id := uint64(i + 1)
		sessions[i] = v1alpha1.RouterCalleeState{Replica: "demo-0", Session: id, Stamp: id, Instance: fmt.Sprint("other-", i), PodNamespace: "shop"}
	}
	sessions[0].Instance = "old"
	sessions[others+1].Instance = "next"
	router := &routerStream{Complete: true, Router: &v1alpha1.RouterReplicaState{Replica: "demo-0", Ready: true}}
	router.Procedures = []v1alpha1.RouterProcedureState{
		{URI: "charge", Match: v1alpha1.MatchExact, Invoke: v1alpha1.InvokeFirst, Callees: sessions[:1], Active: 1},
		{URI: "list", Match: v1alpha1.MatchExact, Invoke: v1alpha1.InvokeRoundRobin, Callees: sessions},
	}
	decided := &snapshot.Snapshot{Entries: map[snapshot.ObjectKey]snapshot.Entry{}}
	for _, live := range router.Procedures {
		procedure := &v1alpha1.WampProcedure{ObjectMeta: named(live.URI)}
		procedure.Spec = v1alpha1.WampProcedureSpec{ClusterRef: v1alpha1.ClusterReference{Name: "demo"}, URI: live.URI, Invoke: live.Invoke}
		g.Expect(api.Create(t.Context(), procedure)).To(Succeed())
		key := snapshot.ProcedureObjectKey(client.ObjectKeyFromObject(procedure))
		decided.Entries[key] = snapshot.Entry{UID: procedure.UID, Generation: 1, Accepted: conditions.True("Accepted", "")}
	}

	resolver := &attachment.Resolver{
		Client:     api,
		Snapshots:  snapshot.NewStore(),
		Watcher:    routerstate.New(routerstate.Options{Client: &http.Client{Transport: router}}),
		Watches:    func(string) bool { return true },
		Namespaces: &ownership.Namespaces{Client: api, Live: api, Name: "operator"},
	}
	resolver.Snapshots.Decide(client.ObjectKeyFromObject(cluster), decided)
	resolver.Watcher.Watch(client.ObjectKeyFromObject(cluster), []routerstate.Target{{Replica: "demo-0", IP: "127.0.0.1"}}, "token")
	t.Cleanup(func() { g.Expect(resolver.Watcher.Start(t.Context())).To(Succeed()) }) // with a canceled context, Start closes the router's stream
	synctest.Wait()
	return stalledRollout{g, &Reconciler{Client: api, Live: api, Resolver: resolver, Now: time.Now}, t.Context(), router}
}

// podAfterReconcile reconciles the namespace, and returns one of its pods.
func (s stalledRollout) podAfterReconcile(name string) *corev1.Pod {
	s.Expect(s.Reconcile(s.ctx, requestFor("shop"))).Error().NotTo(HaveOccurred())
	object := &corev1.Pod{}
	s.Expect(s.Live.Get(s.ctx, client.ObjectKey{Namespace: "shop", Name: name}, object)).To(Succeed())
	return object
}

func TestEditedDeclarationKeepsGateAndLabel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStalledRollout(t, 0)
		s.Expect(gateOf(s.podAfterReconcile("next")).Message).To(ContainSubstring("WampProcedure charge"))

		charge := &v1alpha1.WampProcedure{}
		s.Expect(s.Client.Get(s.ctx, client.ObjectKey{Namespace: "shop", Name: "charge"}, charge)).To(Succeed())
		charge.Generation++
		s.Expect(s.Client.Update(s.ctx, charge)).To(Succeed())
		s.Expect(gateOf(s.podAfterReconcile("next")).Status).To(Equal(corev1.ConditionFalse))
		s.Expect(s.podAfterReconcile("old").Labels).To(HaveKey(LabelActive))
	})
}

func TestDelayedLookupKeepsGateAndLabel(t *testing.T) {
	for _, others := range []int{0, namespaceRate * burstSeconds} {
		t.Run(fmt.Sprint(others, " other sessions"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newStalledRollout(t, others)
				if s.podAfterReconcile("old").Labels[LabelActive] == "" {
					t.Error("the active pod lost its label")
				}
				time.Sleep(3 * time.Second)
				s.Expect(gateOf(s.podAfterReconcile("next")).Message).To(ContainSubstring("WampProcedure charge"))
			})
		})
	}
}

// While the lookup of an active callee is delayed, a pod keeps its active label only if that callee may be in this pod. Here
// "next" took over "charge" while no operator ran, and the lookup for "list" is delayed.
func TestInheritedLabelWaitsOnlyForItsOwnCallee(t *testing.T) {
	for name, test := range map[string]struct {
		instance, podNamespace, address string
		hostNetwork, wantLabel          bool
	}{
		"the callee has another pod's token":       {instance: "other", podNamespace: "shop"},
		"the callee has another pod's address":     {instance: "old", address: "192.0.2.2"},
		"the callee has the node's address":        {address: "192.0.2.1", hostNetwork: true},
		"the callee has the labeled pod's token":   {instance: "old", podNamespace: "shop", wantLabel: true},
		"the callee has the labeled pod's address": {address: "192.0.2.1", wantLabel: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newStalledRollout(t, namespaceRate*burstSeconds)
				old := &corev1.Pod{}
				s.Expect(s.Client.Get(s.ctx, client.ObjectKey{Namespace: "shop", Name: "old"}, old)).To(Succeed())
				old.Spec.HostNetwork = test.hostNetwork
				s.Expect(s.Client.Update(s.ctx, old)).To(Succeed())
				old.Status.PodIPs = []corev1.PodIP{{IP: "192.0.2.1"}}
				s.Expect(s.Client.Status().Update(s.ctx, old)).To(Succeed())

				cluster := client.ObjectKey{Namespace: "shop", Name: "demo"}
				s.Resolver.Watcher.Watch(cluster, nil, "token")
				list := &s.router.Procedures[1]
				list.Invoke = v1alpha1.InvokeFirst
				list.Active = list.Callees[0].Stamp
				list.Callees[0].Instance = test.instance
				list.Callees[0].PodNamespace = test.podNamespace
				list.Callees[0].Address = test.address
				charge := &s.router.Procedures[0]
				charge.Callees = list.Callees[len(list.Callees)-1:]
				charge.Active = charge.Callees[0].Stamp
				s.Resolver.Watcher.Watch(cluster, []routerstate.Target{{Replica: "demo-0", IP: "127.0.0.1"}}, "token")
				synctest.Wait()

				s.Expect(s.podAfterReconcile("next").Labels).To(HaveKey(LabelActive))
				if _, labeled := s.podAfterReconcile("old").Labels[LabelActive]; labeled != test.wantLabel {
					t.Errorf("the old pod has the active label: %t, want %t", labeled, test.wantLabel)
				}
			})
		})
	}
}

// A readiness gate opens even while new sessions exhaust the rate limit for pod lookups. The newest sessions are looked up
// first, so the lookup for an old session could wait indefinitely.
func TestGateOpensWhileSessionsComeAndGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const others = namespaceRate * burstSeconds
		s := newStalledRollout(t, others)
		set := &appsv1.ReplicaSet{}
		s.Expect(s.Client.Get(s.ctx, client.ObjectKey{Namespace: "shop", Name: "old"}, set)).To(Succeed())
		set.OwnerReferences[0].UID = "another Deployment"
		s.Expect(s.Client.Update(s.ctx, set)).To(Succeed())

		cluster := client.ObjectKey{Namespace: "shop", Name: "demo"}
		for range 60 {
			if gateOf(s.podAfterReconcile("next")).Status == corev1.ConditionTrue {
				return
			}
			time.Sleep(time.Second)
			s.Resolver.Watcher.Watch(cluster, nil, "token")
			for i := range namespaceRate {
				reconnected := &s.router.Procedures[1].Callees[i+1]
				reconnected.Session += 2 * others
				reconnected.Stamp = reconnected.Session
			}
			s.Resolver.Watcher.Watch(cluster, []routerstate.Target{{Replica: "demo-0", IP: "127.0.0.1"}}, "token")
			synctest.Wait()
		}
		t.Errorf("the gate is closed after a minute: %s", gateOf(s.podAfterReconcile("next")).Message)
	})
}

// lostAnswer is a client whose patches are stored and then return err.
type lostAnswer struct {
	client.Client
	err error
}

func (c lostAnswer) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	return errors.Join(c.Client.Patch(ctx, object, patch, options...), c.err)
}

func TestLabelIsCorrectedAfterALostAnswer(t *testing.T) {
	for _, answer := range []error{nil, io.ErrUnexpectedEOF} {
		synctest.Test(t, func(t *testing.T) {
			s := newStalledRollout(t, 0)
			api := s.Client
			setActive := func(active bool) {
				var routers []routerstate.Target
				if active {
					routers = []routerstate.Target{{Replica: "demo-0", IP: "127.0.0.1"}}
				}
				s.Resolver.Watcher.Watch(client.ObjectKey{Namespace: "shop", Name: "demo"}, routers, "token")
				synctest.Wait()
			}
			for _, active := range []bool{true, false} {
				setActive(active)
				s.podAfterReconcile("old")

				setActive(!active)
				s.Client = lostAnswer{api, answer}
				_, err := s.Reconcile(s.ctx, requestFor("shop"))
				s.Expect(errors.Is(err, answer)).To(BeTrue())

				setActive(active)
				s.Client = api
				if _, labeled := s.podAfterReconcile("old").Labels[LabelActive]; labeled != active {
					t.Errorf("after a patch that returned %v, the pod has the active label: %t, want %t", answer, labeled, active)
				}
			}
		})
	}
}
