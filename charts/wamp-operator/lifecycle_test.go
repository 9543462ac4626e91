package chart

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers"
	"github.com/wamp-operator/wamp-operator/controllers/installation"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

const (
	releaseNamespace = "lifecycle"
	lease            = controllers.LeaseName
)

// release runs helm against the test's API server, and imitates the node that runs the chart's hooks.
type release struct {
	*server
	t *testing.T
}

// runKubelet imitates a kubelet for the chart's Job and test pod. It runs their commands as their ServiceAccount, and writes the
// result to their status.
func (r *release) runKubelet(ctx context.Context) {
	done := map[types.UID]bool{}
	for ctx.Err() == nil {
		var jobs batchv1.JobList
		var pods corev1.PodList
		_ = r.admin.List(ctx, &jobs, client.InNamespace(releaseNamespace))
		_ = r.admin.List(ctx, &pods, client.InNamespace(releaseNamespace))
		for _, job := range jobs.Items {
			if !done[job.UID] {
				done[job.UID] = true
				r.finish(ctx, &job, r.run(ctx, job.Spec.Template.Spec))
			}
		}
		for _, pod := range pods.Items {
			if !done[pod.UID] {
				done[pod.UID] = true
				pod.Status.Phase = corev1.PodSucceeded
				if err := r.run(ctx, pod.Spec); err != nil {
					pod.Status.Phase = corev1.PodFailed
				}
				if err := r.admin.Status().Update(ctx, &pod); err != nil {
					r.t.Error(err)
				}
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(200 * time.Millisecond):
		}
	}
}

func (r *release) finish(ctx context.Context, job *batchv1.Job, failure error) {
	// Read the Job again, because its command has made the ConfigMap its owner.
	if err := r.admin.Get(ctx, client.ObjectKeyFromObject(job), job); err != nil {
		r.t.Error(err)
		return
	}
	now := metav1.Now()
	job.Status.StartTime = &now
	kinds := []batchv1.JobConditionType{batchv1.JobSuccessCriteriaMet, batchv1.JobComplete}
	if failure != nil {
		kinds = []batchv1.JobConditionType{batchv1.JobFailureTarget, batchv1.JobFailed}
	} else {
		job.Status.CompletionTime, job.Status.Succeeded = &now, 1
	}
	for _, kind := range kinds {
		job.Status.Conditions = append(job.Status.Conditions, batchv1.JobCondition{Type: kind, Status: corev1.ConditionTrue, LastTransitionTime: now, Reason: "Test"})
	}
	if err := r.admin.Status().Update(ctx, job); err != nil {
		r.t.Error(err)
	}
}

// run executes the command of the pod's only container.
func (r *release) run(ctx context.Context, pod corev1.PodSpec) error {
	config := rest.CopyConfig(r.config)
	config.Impersonate = rest.ImpersonationConfig{
		UserName: "system:serviceaccount:" + releaseNamespace + ":" + pod.ServiceAccountName,
		Groups:   []string{"system:serviceaccounts", "system:serviceaccounts:" + releaseNamespace, "system:authenticated"},
	}
	c, err := client.New(config, client.Options{Scheme: controllers.NewScheme()})
	if err != nil {
		return err
	}
	args := pod.Containers[0].Args
	_, object, _ := strings.Cut(args[1], "=")
	name, err := installation.Name(object)
	if err != nil {
		return err
	}
	// Without a running operator, the check of helm test waits until its timeout, so that case gets a short timeout.
	timeout := 50 * time.Second
	if args[0] != "apply" && r.admin.Get(ctx, types.NamespacedName{Namespace: releaseNamespace, Name: lease}, &coordinationv1.Lease{}) != nil {
		timeout = time.Second
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	say := func(line string) { r.t.Log(args[0], "says:", line) }
	if args[0] == "apply" {
		err = installation.Apply(ctx, c, name, say)
	} else {
		err = installation.Check(ctx, c, name, lease, say)
	}
	if err != nil {
		r.t.Logf("%s ends with: %v", args[0], err)
	}
	return err
}

func (r *release) helm(args ...string) error {
	r.t.Helper()
	_, err := r.output(args...)
	return err
}

// output runs helm and returns its output. It uses the release's namespace unless args name another one.
func (r *release) output(args ...string) (string, error) {
	r.t.Helper()
	if args[0] == "install" || args[0] == "upgrade" {
		// Skip the validation, which takes most of helm's time. TestServerTakesIt already validates the manifests.
		args = append(slices.Clone(args), "--disable-openapi-validation")
	}
	command := exec.CommandContext(r.t.Context(), os.Getenv("HELM"), append([]string{"--namespace", releaseNamespace}, args...)...)
	command.Env = append(os.Environ(), "KUBECONFIG="+r.kubeconfig)
	var out bytes.Buffer
	command.Stdout, command.Stderr = &out, &out
	if err := command.Run(); err != nil {
		return out.String(), fmt.Errorf("helm %s: %w\n%s", strings.Join(args, " "), err, out.String())
	}
	return out.String(), nil
}

func (r *release) mustHelm(args ...string) {
	r.t.Helper()
	if err := r.helm(args...); err != nil {
		r.t.Fatal(err)
	}
}

// owner returns the ConfigMap with the manifests from the chart's values, or nil if it does not exist.
func (r *release) owner() *corev1.ConfigMap {
	r.t.Helper()
	found := &corev1.ConfigMap{}
	err := r.admin.Get(r.t.Context(), types.NamespacedName{Namespace: releaseNamespace, Name: "wamp-operator-cluster"}, found)
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		r.t.Fatal(err)
	}
	return found
}

// expectObjects checks that exactly these procedures, with these policies, and these realms exist, and that the ConfigMap owns them.
func (r *release) expectObjects(procedures map[string]v1alpha1.InvocationPolicy, realms ...string) {
	r.t.Helper()
	var haveProcedures v1alpha1.WampProcedureList
	var haveRealms v1alpha1.WampRealmList
	for _, list := range []client.ObjectList{&haveProcedures, &haveRealms} {
		if err := r.admin.List(r.t.Context(), list, client.InNamespace(releaseNamespace)); err != nil {
			r.t.Fatal(err)
		}
	}
	have, haveNames, uid := map[string]v1alpha1.InvocationPolicy{}, []string{}, r.owner().UID
	for _, p := range haveProcedures.Items {
		have[p.Name] = p.Spec.Invoke
		if o := p.OwnerReferences; len(o) != 1 || o[0].UID != uid || p.Spec.ClusterRef.Name != "wamp" {
			r.t.Errorf("WampProcedure %s has owners %v, want only the ConfigMap, and a reference to the cluster wamp", p.Name, o)
		}
	}
	for _, p := range haveRealms.Items {
		haveNames = append(haveNames, p.Name)
	}
	if !maps.Equal(have, procedures) || !slices.Equal(haveNames, realms) {
		r.t.Errorf("procedures %v, realms %v, want %v and %v", have, haveNames, procedures, realms)
	}
}

// helm install creates the WampCluster from the values, helm upgrade and helm rollback change it, and helm uninstall leaves it
// to the garbage collector. The Job and the test pod have sufficient permissions.
func TestLifecycle(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	if _, err := helm(t, "version"); err != nil {
		t.Fatal(err)
	}
	r := &release{serve(t), t}
	r.namespace(t, releaseNamespace)
	chart := lightChart(t)
	defer r.removeCRDs()
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { r.runKubelet(ctx); close(ended) }()
	defer func() { stop(); <-ended }()

	values := func(procedures, more string) []string {
		return []string{"--set-json", `cluster={"enabled":true,"spec":{"replicas":2},"procedures":` + procedures + more + `}`, "--timeout", "180s"}
	}
	realm := `,"realms":{"realm1":{"anonymous":{"role":"guest"},"roles":[{"name":"guest"}]}}`
	first := `{"a":{"realm":"realm1","uri":"com.a"},"b":{"realm":"realm1","uri":"com.b","invoke":"last"}}`
	// Two routers need a policy only to be created, so the upgrades below leave it out.
	r.mustHelm(append([]string{"install", "wamp-operator", chart, "--set", "cluster.spec.partitionPolicy=Majority"}, values(first, realm)...)...)
	r.expectObjects(map[string]v1alpha1.InvocationPolicy{"a": "single", "b": "last"}, "realm1")
	var cluster v1alpha1.WampCluster
	if err := r.admin.Get(ctx, types.NamespacedName{Namespace: releaseNamespace, Name: "wamp"}, &cluster); err != nil || *cluster.Spec.Replicas != 2 {
		t.Fatalf("WampCluster spec = %+v (error: %v), want 2 replicas", cluster.Spec, err)
	}

	r.mustHelm(append([]string{"upgrade", "wamp-operator", chart}, values(`{"a":{"realm":"realm1","uri":"com.a","invoke":"first"},"c":{"realm":"realm1","uri":"com.c"}}`, `,"realms":{}`)...)...)
	r.expectObjects(map[string]v1alpha1.InvocationPolicy{"a": "first", "c": "single"})
	r.mustHelm("rollback", "wamp-operator", "1", "--timeout", "180s")
	r.expectObjects(map[string]v1alpha1.InvocationPolicy{"a": "single", "b": "last"}, "realm1")

	// An upgrade fails if the API server rejects one of its objects. Objects that the chart did not create are left alone.
	if err := r.helm(append([]string{"upgrade", "wamp-operator", chart}, values(`{"a":{"realm":"realm1","uri":"com..a"}}`, realm)...)...); err == nil {
		t.Error("helm upgrade succeeded with an invalid procedure, want an error")
	}
	other := &v1alpha1.WampProcedure{Name: "other", Namespace: releaseNamespace,
		Spec: v1alpha1.WampProcedureSpec{ClusterRef: v1alpha1.ClusterReference{Name: "wamp"}, Realm: "realm1", URI: "com.other"}}
	if err := r.admin.Create(ctx, other); err != nil {
		t.Fatal(err)
	}
	if err := r.helm(append([]string{"upgrade", "wamp-operator", chart}, values(`{"other":{"realm":"realm1","uri":"com.other"}}`, realm)...)...); err == nil {
		t.Error("helm upgrade adopted a procedure that the chart did not create, want an error")
	}
	if err := r.admin.Delete(ctx, other); err != nil {
		t.Fatal(err)
	}
	// A successful upgrade removes everything that the failed upgrades have left.
	r.mustHelm(append([]string{"upgrade", "wamp-operator", chart}, values(first, realm)...)...)
	r.expectObjects(map[string]v1alpha1.InvocationPolicy{"a": "single", "b": "last"}, "realm1")
	// The Job of a failed upgrade is deleted together with its pods. A Job that is deleted without its pods would remain here, because no
	// controller removes its finalizer.
	var jobs batchv1.JobList
	if err := r.admin.List(ctx, &jobs, client.InNamespace(releaseNamespace)); err != nil || len(jobs.Items) > 0 {
		t.Errorf("remaining Jobs = %v (error: %v), want none", jobs.Items, err)
	}

	// A failed Job is deleted with the ConfigMap, even by a rollback to a revision without the Job.
	if err := r.helm(append([]string{"upgrade", "wamp-operator", chart}, values(`{"a":{"realm":"realm1","uri":"com..a"}}`, realm)...)...); err == nil {
		t.Error("helm upgrade succeeded with an invalid procedure, want an error")
	}
	if err := r.admin.List(ctx, &jobs, client.InNamespace(releaseNamespace)); err != nil || len(jobs.Items) != 1 {
		t.Fatalf("found %d Jobs (error: %v), want 1", len(jobs.Items), err)
	}
	if o := jobs.Items[0].OwnerReferences; len(o) != 1 || o[0].UID != r.owner().UID {
		t.Errorf("the Job that failed has the owners %v, want only the ConfigMap", o)
	}

	r.checkHelmTest()

	r.mustHelm("upgrade", "wamp-operator", chart, "--set", "cluster.enabled=false", "--timeout", "180s")
	if r.owner() != nil {
		t.Error("with cluster.enabled=false the owner of the WampCluster is still there")
	}
	r.mustHelm("uninstall", "wamp-operator", "--wait", "--timeout", "30s")
	if err := r.admin.Get(ctx, types.NamespacedName{Namespace: releaseNamespace, Name: "wamp"}, &cluster); err != nil {
		t.Errorf("the WampCluster is unreadable after helm uninstall, which must keep the CRDs: %v", err)
	}
	var left corev1.ServiceAccountList
	if err := r.admin.List(ctx, &left, client.InNamespace(releaseNamespace)); err != nil || len(left.Items) > 0 {
		t.Errorf("ServiceAccounts after helm uninstall = %v (error: %v), want none", left.Items, err)
	}
}

// checkHelmTest checks that helm test fails without a running operator and passes with one.
func (r *release) checkHelmTest() {
	r.t.Helper()
	ctx := r.t.Context()
	name := types.NamespacedName{Namespace: releaseNamespace, Name: "wamp-operator"}
	if err := r.helm("test", "wamp-operator", "--timeout", "180s"); err == nil {
		r.t.Error("helm test passes without an operator")
	}
	var d appsv1.Deployment
	if err := r.admin.Get(ctx, name, &d); err != nil {
		r.t.Fatal(err)
	}
	d.Status = appsv1.DeploymentStatus{ObservedGeneration: d.Generation, Replicas: 2, UpdatedReplicas: 2, ReadyReplicas: 2, AvailableReplicas: 2}
	if err := r.admin.Status().Update(ctx, &d); err != nil {
		r.t.Fatal(err)
	}
	holder, seconds, hourAgo := "wamp-operator-0", int32(15), metav1.NewMicroTime(time.Now().Add(-time.Hour))
	l := &coordinationv1.Lease{Namespace: releaseNamespace, Name: lease,
		Spec: coordinationv1.LeaseSpec{HolderIdentity: &holder, LeaseDurationSeconds: &seconds, RenewTime: &hourAgo}}
	if err := r.admin.Create(ctx, l); err != nil {
		r.t.Fatal(err)
	}
	// With -count, the next run uses the same API server.
	defer func() {
		if err := r.admin.Delete(ctx, l); err != nil {
			r.t.Error(err)
		}
	}()
	short, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	err := installation.Check(short, r.admin, name, lease, func(string) {})
	if err == nil || !strings.Contains(err.Error(), "no operator is active") {
		r.t.Errorf("Check with an expired Lease = %v, want an error that says that no operator is active", err)
	}
	soon := metav1.NewMicroTime(time.Now().Add(time.Hour))
	l.Spec.RenewTime = &soon
	if err := r.admin.Update(ctx, l); err != nil {
		r.t.Fatal(err)
	}
	r.mustHelm("test", "wamp-operator", "--timeout", "180s")
}

// helm upgrade skips a deleted namespace in watchNamespaces, and creates the Role there once the namespace exists again.
func TestUpgradeWithoutNamespace(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	if _, err := helm(t, "version"); err != nil {
		t.Fatal(err)
	}
	r := &release{serve(t), t}
	// The API server outlives the test and never removes a namespace, so each run has its own.
	suffix := strings.ToLower(rand.Text())
	kept := "kept-" + suffix
	ending := "ending-" + suffix
	back := "back-" + suffix
	for _, name := range []string{releaseNamespace, kept, ending} {
		r.namespace(t, name)
	}
	roles := func(namespace string) int {
		t.Helper()
		var list rbacv1.RoleList
		if err := r.admin.List(t.Context(), &list, client.InNamespace(namespace)); err != nil {
			t.Fatal(err)
		}
		return len(list.Items)
	}
	watch := func(command, more string) error {
		return r.helm(command, "wamp-some", ".", "--set", "watchNamespaces={"+kept+","+ending+more+"}", "--set", "crds.install=false", "--timeout", "180s")
	}
	if err := watch("install", ","+back); err == nil {
		t.Error("the first install succeeds although a namespace does not exist")
	}
	_ = r.helm("uninstall", "wamp-some")
	if err := watch("install", ""); err != nil {
		t.Fatal(err)
	}
	defer func() { r.mustHelm("uninstall", "wamp-some") }()
	// Without a namespace controller, the namespace stays Terminating and accepts no new objects.
	if err := r.admin.Delete(t.Context(), &corev1.Namespace{Name: ending}); err != nil {
		t.Fatal(err)
	}
	if err := r.admin.DeleteAllOf(t.Context(), &rbacv1.Role{}, client.InNamespace(ending)); err != nil {
		t.Fatal(err)
	}
	if err := watch("upgrade", ","+back); err != nil {
		t.Fatal(err)
	}
	if roles(kept) != 1 {
		t.Error("the operator lost its Role in the namespace that still exists")
	}
	r.namespace(t, back)
	if err := watch("upgrade", ","+back); err != nil {
		t.Fatal(err)
	}
	if roles(back) != 1 {
		t.Error("the operator has no Role in the recreated namespace")
	}
}
