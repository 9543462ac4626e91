package envtest

import (
	"fmt"

	. "github.com/onsi/gomega"
	gomegatypes "github.com/onsi/gomega/types"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

func (fx *fixture) meta(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Name: name, Namespace: fx.namespace}
}

func (fx *fixture) create(objects ...client.Object) {
	fx.t.Helper()
	for _, o := range objects {
		fx.Expect(admin.Create(fx.ctx, o)).To(Succeed())
	}
}

// cluster returns a WampCluster with the default partition policy. Two routers need a stated one, and get AllSides.
func (fx *fixture) cluster(name string, replicas int32) *v1alpha1.WampCluster {
	cluster := &v1alpha1.WampCluster{ObjectMeta: fx.meta(name), Spec: v1alpha1.WampClusterSpec{Replicas: new(replicas)}}
	if replicas == 2 {
		cluster.Spec.PartitionPolicy = v1alpha1.PartitionAllSides
	}
	return cluster
}

func (fx *fixture) realm(name, realm, cluster string) *v1alpha1.WampRealm {
	return &v1alpha1.WampRealm{ObjectMeta: fx.meta(name), Spec: v1alpha1.WampRealmSpec{
		ClusterRef: v1alpha1.ClusterReference{Name: cluster}, Realm: realm,
	}}
}

func (fx *fixture) procedure(name, uri, cluster string, invoke v1alpha1.InvocationPolicy) *v1alpha1.WampProcedure {
	return &v1alpha1.WampProcedure{ObjectMeta: fx.meta(name), Spec: v1alpha1.WampProcedureSpec{
		ClusterRef: v1alpha1.ClusterReference{Name: cluster}, Realm: "realm1", URI: uri, Invoke: invoke,
	}}
}

// startPods creates running and ready router pods, as the StatefulSet controller would. Their routers report each other as members.
func (fx *fixture) startPods(cluster string, n int) {
	fx.t.Helper()
	var members []string
	for i := range n {
		members = append(members, fmt.Sprintf("%s-%d", cluster, i))
	}
	token := &corev1.Secret{}
	fx.Eventually(func() error {
		return admin.Get(fx.ctx, fx.key(resource.AdminSecretName(cluster)), token)
	}).Should(Succeed())
	// There is no controller manager, so mark all present and future generations of the StatefulSet as observed.
	set := &appsv1.StatefulSet{}
	fx.Eventually(func() error { return admin.Get(fx.ctx, fx.key(cluster), set) }).Should(Succeed())
	set.Status.ObservedGeneration = 1_000_000
	fx.Expect(admin.Status().Update(fx.ctx, set)).To(Succeed())
	for _, name := range members {
		f := fx.routers.of(name)
		f.mu.Lock()
		f.token = string(token.Data[resource.AdminToken])
		f.state.Members = members
		f.state.ListHash = "same"
		f.mu.Unlock()
		fx.startPod(cluster, name)
	}
}

func (fx *fixture) startPod(cluster, name string) {
	fx.t.Helper()
	pod := &corev1.Pod{
		Name: name, Namespace: fx.namespace, Labels: resource.Labels(cluster),
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: resource.ContainerName, Image: routerImage}}},
	}
	if fx.nodeOf != nil {
		pod.Spec.NodeName = fx.nodeOf(name)
	}
	fx.create(pod)
	pod.Status = corev1.PodStatus{
		Phase:      corev1.PodRunning,
		PodIP:      "127.0.0.1",
		PodIPs:     []corev1.PodIP{{IP: "127.0.0.1"}},
		Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}, {Type: corev1.ContainersReady, Status: corev1.ConditionTrue}},
	}
	fx.Expect(admin.Status().Update(fx.ctx, pod)).To(Succeed())
}

func (fx *fixture) deletePod(name string) {
	fx.t.Helper()
	pod := &corev1.Pod{ObjectMeta: fx.meta(name)}
	fx.Expect(admin.Delete(fx.ctx, pod, client.GracePeriodSeconds(0))).To(Succeed())
}

func (fx *fixture) key(name string) types.NamespacedName {
	return types.NamespacedName{Namespace: fx.namespace, Name: name}
}

// snapshot returns the hash of the snapshot that is published.
func (fx *fixture) snapshot(cluster string) string {
	secret := &corev1.Secret{}
	parts := fx.parts(cluster)
	if len(parts) == 0 || admin.Get(fx.ctx, fx.key(resource.CredentialsName(cluster)), secret) != nil {
		return ""
	}
	files := map[string][]byte{resource.CredentialsFile: secret.Data[resource.CredentialsFile]}
	for i, part := range parts {
		files[v1alpha1.SnapshotFileName(i)] = part
	}
	return v1alpha1.HashDocuments(files)
}

// parts returns the parts of the published snapshot, or nil if they do not all belong to the same snapshot.
func (fx *fixture) parts(cluster string) (parts [][]byte) {
	n := 1
	for i := 0; i < n; i++ {
		cm := &corev1.ConfigMap{}
		if admin.Get(fx.ctx, fx.key(resource.SnapshotName(cluster, i)), cm) != nil {
			return nil
		}
		parts = append(parts, []byte(cm.Data[v1alpha1.SnapshotFileName(i)]))
		if i == 0 {
			n, _ = v1alpha1.SnapshotParts(parts[0])
		}
	}
	if _, err := v1alpha1.JoinSnapshot(parts); err != nil {
		return nil
	}
	return parts
}

// deliverSnapshot makes the first n routers of a cluster report that they serve the currently published snapshot.
func (fx *fixture) deliverSnapshot(cluster string, n int) {
	fx.t.Helper()
	hash := fx.snapshot(cluster)
	if hash == "" {
		return // the snapshot is being written, so the routers keep their current one
	}
	for i := range n {
		fx.routers.of(fmt.Sprintf("%s-%d", cluster, i)).report(func(s *v1alpha1.RouterReplicaState) { s.Documents.Hash = hash })
	}
}

// served polls a condition, and makes the routers serve the latest snapshot before each poll. Use it if the test does not
// depend on when the last snapshot is written.
func (fx *fixture) served(cluster string, n int, o client.Object, kind string) func() metav1.Condition {
	condition := fx.condition(o, kind)
	return func() metav1.Condition {
		fx.deliverSnapshot(cluster, n)
		return condition()
	}
}

// condition polls a condition of an object. The result is the zero value if the object lacks that condition.
func (fx *fixture) condition(o client.Object, kind string) func() metav1.Condition {
	return func() metav1.Condition {
		if err := admin.Get(fx.ctx, client.ObjectKeyFromObject(o), o); err != nil {
			return metav1.Condition{Message: err.Error()}
		}
		var conditions []metav1.Condition
		switch o := o.(type) {
		case *v1alpha1.WampCluster:
			conditions = o.Status.Conditions
		case *v1alpha1.WampRealm:
			conditions = o.Status.Conditions
		case *v1alpha1.WampService:
			conditions = o.Status.Conditions
		case *v1alpha1.WampProcedure:
			conditions = o.Status.Conditions
		}
		if c := meta.FindStatusCondition(conditions, kind); c != nil {
			return *c
		}
		return metav1.Condition{}
	}
}

// active polls the active callee of a procedure.
func (fx *fixture) active(p *v1alpha1.WampProcedure) func() string {
	return func() string {
		if err := admin.Get(fx.ctx, client.ObjectKeyFromObject(p), p); err != nil {
			return err.Error()
		}
		return p.Status.ActiveCallee
	}
}

func be(status metav1.ConditionStatus, reason string) gomegatypes.GomegaMatcher {
	return And(HaveField("Status", status), HaveField("Reason", reason))
}

// callees returns the state of a procedure with one callee on each of the given replicas. Session IDs and stamps are consecutive.
func callees(uri string, invoke v1alpha1.InvocationPolicy, replicas ...string) v1alpha1.RouterProcedureState {
	p := v1alpha1.RouterProcedureState{Realm: "realm1", URI: uri, Match: v1alpha1.MatchExact, Invoke: invoke, Registration: 4711}
	for i, replica := range replicas {
		p.Callees = append(p.Callees, v1alpha1.RouterCalleeState{Replica: replica, Session: uint64(100 + i), Stamp: uint64(1000 + i)})
	}
	return p
}
