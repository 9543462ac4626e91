package envtest

import (
	"context"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers"
	"github.com/wamp-operator/wamp-operator/controllers/installation"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// binding returns a RoleBinding that grants user the operator's rights in a namespace, as the chart's Role and RoleBinding do.
func binding(user, namespace string) *rbacv1.RoleBinding {
	return &rbacv1.RoleBinding{
		Name: user, Namespace: namespace,
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "wamp-operator"},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: user}},
	}
}

// readNamespaces grants user the ClusterRole of an operator with watchNamespaces.
func (fx *fixture) readNamespaces(user string) {
	fx.t.Helper()
	role := &rbacv1.ClusterRole{Name: user,
		Rules: []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"namespaces"}, Verbs: []string{"get", "list", "watch"}}}}
	bound := &rbacv1.ClusterRoleBinding{Name: user,
		RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: user}, Subjects: binding(user, "").Subjects}
	fx.create(role, bound)
	fx.t.Cleanup(func() {
		for _, o := range []client.Object{role, bound} {
			_ = admin.Delete(context.Background(), o)
		}
	})
}

func (fx *fixture) watchRights(user string, namespaces ...string) *installation.WatchRights {
	fx.t.Helper()
	as := rest.CopyConfig(config)
	as.Impersonate = rest.ImpersonationConfig{UserName: user}
	c, err := client.New(as, client.Options{Scheme: controllers.NewScheme()})
	fx.Expect(err).NotTo(HaveOccurred())
	return &installation.WatchRights{Client: c, Log: testLogger(fx.t), Namespaces: namespaces, Every: 50 * time.Millisecond}
}

// If one watched namespace was deleted along with the operator's role there, the operator works in the others. Once it has its
// rights in that namespace again, it exits in order to be restarted.
func TestOneWatchedNamespaceIsGone(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	fx.user = "operator-of-some"
	gone := fx.namespace + "-gone"
	fx.readNamespaces(fx.user)
	fx.create(binding(fx.user, fx.namespace))
	may := fx.watchRights(fx.user, fx.namespace, gone)
	there, err := may.Begin(fx.ctx)
	fx.Expect(err).NotTo(HaveOccurred())
	fx.Expect(there).To(Equal([]string{fx.namespace}))
	fx.Expect(may.Ready(nil)).To(Succeed())
	fx.Expect(may.Lacking()).To(Equal([]string{gone}))

	fx.startOperator()
	cluster := fx.cluster("demo", 0)
	fx.create(cluster)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))

	ended := make(chan error, 1)
	go func() { ended <- may.Start(fx.ctx) }()
	fx.Consistently(ended, 300*time.Millisecond).ShouldNot(Receive())
	fx.create(&corev1.Namespace{Name: gone})
	fx.Consistently(ended, 300*time.Millisecond).ShouldNot(Receive(), "there is no role in the namespace yet")
	fx.create(binding(fx.user, gone))
	fx.Eventually(ended).Should(Receive(MatchError(installation.ErrNamespaceBack)))
}

// An operator without its ClusterRole is not ready, and names the missing permissions. It becomes ready when the role is bound.
func TestWithoutRightsIsNotReady(t *testing.T) {
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	user := "operator-of-all"
	may := fx.watchRights(user)
	_, err := may.Begin(fx.ctx)
	fx.Expect(err).To(MatchError(ContainSubstring("missing permissions in all namespaces: list wampclusters.wamp-operator.io")))
	fx.Expect(may.Ready(nil)).To(MatchError(err.Error()))
	all := &rbacv1.ClusterRoleBinding{Name: user, RoleRef: binding(user, "").RoleRef, Subjects: binding(user, "").Subjects}
	fx.create(all)
	go func() { _ = may.Start(fx.ctx) }()
	fx.Eventually(func() error { return may.Ready(nil) }).Should(Succeed())
	fx.Expect(admin.Delete(fx.ctx, all)).To(Succeed())
	fx.Eventually(func() error { return may.Ready(nil) }).ShouldNot(Succeed())
}

func TestReferenceToAnUnwatchedNamespaceIsNoError(t *testing.T) {
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	fx.log = func(line string) {
		if strings.Contains(line, "Reconciler error") && strings.Contains(line, "absent") {
			t.Errorf("the operator logged an unexpected error: %s", line)
		}
	}
	fx.startOperator()
	for _, namespace := range []string{"unwatched", fx.namespace} {
		realm := fx.realm(namespace, "realm1", "absent")
		realm.Spec.ClusterRef.Namespace = namespace
		fx.create(realm)
		fx.Eventually(fx.condition(realm, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionFalse, "ClusterNotFound"))
	}
}
