package envtest

import (
	"bytes"
	"encoding/base64"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// credentials polls the keys and values of a Secret as they are published to the routers.
func (fx *fixture) credentials(cluster, secret string) func() map[string]string {
	return func() map[string]string {
		published := &corev1.Secret{}
		if admin.Get(fx.ctx, fx.key(resource.CredentialsName(cluster)), published) != nil {
			return nil
		}
		for part := range bytes.SplitSeq(published.Data[resource.CredentialsFile], []byte("---\n")) {
			document := &corev1.Secret{}
			if yaml.Unmarshal(part, document) != nil || document.Name != secret || document.Namespace != fx.namespace {
				continue
			}
			values := map[string]string{}
			for key, value := range document.Data {
				values[key] = string(value)
			}
			return values
		}
		return nil
	}
}

func (fx *fixture) principals(name, uri, cluster string, tickets map[string]v1alpha1.SecretKeyReference) *v1alpha1.WampRealm {
	r := fx.realm(name, uri, cluster)
	r.Spec.Roles = []v1alpha1.Role{{Name: "user"}}
	for authid, ref := range tickets {
		r.Spec.Principals = append(r.Spec.Principals, v1alpha1.Principal{
			AuthID: authid, Role: "user", Ticket: &v1alpha1.TicketCredential{SecretRef: ref}})
	}
	return r
}

// Only the Secret keys that a realm refers to are published to the routers. A change to the Secret is published at once, and
// the pods are annotated so that their kubelets refresh it. No router restarts.
func TestSecretsReachRouters(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	const hush, changed = "open-sesame", "open-barley"
	secret := &corev1.Secret{ObjectMeta: fx.meta("people"), StringData: map[string]string{"alice": hush, "other": "unasked"}}
	realm := fx.principals("realm1", "realm1", "demo", map[string]v1alpha1.SecretKeyReference{"alice": {Name: "people", Key: "alice"}})
	fx.create(fx.cluster("demo", 2), secret, realm)
	fx.startPods("demo", 2)
	fx.Eventually(fx.credentials("demo", "people")).Should(Equal(map[string]string{"alice": hush}))
	fx.Eventually(fx.served("demo", 2, realm, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.Expect(fx.condition(realm, v1alpha1.ConditionResolvedRefs)()).To(be(metav1.ConditionTrue, "Resolved"))
	template, salt := fx.template("demo"), fx.salt("demo")

	fx.patch(secret, `{"stringData":{"alice":"`+changed+`"}}`)
	fx.Eventually(fx.credentials("demo", "people")).WithTimeout(eventuallyTimeout).Should(Equal(map[string]string{"alice": changed}))
	fx.Eventually(fx.condition(realm, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionFalse, "Pending"))
	pod := &corev1.Pod{}
	fx.Eventually(func() string {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo-1"), pod)).To(Succeed())
		return pod.Annotations[resource.AnnotationSnapshot]
	}).Should(HavePrefix(fx.snapshot("demo")), "the pod must be annotated with the new snapshot")
	fx.Eventually(fx.served("demo", 2, realm, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.Expect(fx.template("demo")).To(Equal(template), "a changed Secret restarts no router")

	// A restarted operator publishes the same credentials with the same salt.
	before := fx.snapshot("demo")
	fx.stop()
	fx.startOperator()
	fx.patch(secret, `{"data":{"other":null}}`)
	more := fx.realm("realm2", "realm2", "demo")
	fx.create(more)
	fx.Eventually(fx.condition(more, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
	fx.Eventually(func() string { return fx.snapshot("demo") }).ShouldNot(Equal(before))
	fx.Expect(fx.salt("demo")).To(Equal(salt))
	fx.Expect(fx.credentials("demo", "people")()).To(Equal(map[string]string{"alice": changed}))
	fx.expectNowhere(hush, changed, "unasked")
}

// salt returns the salt line of the published credentials. The salt keeps their hash from revealing them.
func (fx *fixture) salt(cluster string) string {
	published := &corev1.Secret{}
	fx.Expect(admin.Get(fx.ctx, fx.key(resource.CredentialsName(cluster)), published)).To(Succeed())
	for line := range strings.Lines(string(published.Data[resource.CredentialsFile])) {
		if strings.HasPrefix(line, "# salt ") {
			return line
		}
	}
	return ""
}

// expectNowhere fails the test if one of the secret values appears in an object other than a Secret.
func (fx *fixture) expectNowhere(secrets ...string) {
	fx.t.Helper()
	for _, list := range append(ownedLists(), &v1alpha1.WampClusterList{}, &v1alpha1.WampRealmList{}, &corev1.PodList{}, &corev1.EventList{}) {
		if _, keeps := list.(*corev1.SecretList); keeps {
			continue
		}
		fx.Expect(admin.List(fx.ctx, list, client.InNamespace(fx.namespace))).To(Succeed())
		data, err := yaml.Marshal(list)
		fx.Expect(err).NotTo(HaveOccurred())
		for _, s := range secrets {
			for _, form := range []string{s, base64.StdEncoding.EncodeToString([]byte(s))} {
				if strings.Contains(string(data), form) {
					fx.t.Errorf("%T contains the secret %q", list, s)
				}
			}
		}
	}
}

// A realm's status names a missing Secret or key until it exists. Other realms and the rest of this realm are served meanwhile.
func TestMissingSecret(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	realm := fx.principals("realm1", "realm1", "demo", map[string]v1alpha1.SecretKeyReference{
		"alice": {Name: "people", Key: "alice"}, "bob": {Name: "Not A Name/..", Key: "bob"}})
	other := fx.realm("realm2", "realm2", "demo")
	fx.create(fx.cluster("demo", 1), realm, other)
	fx.startPods("demo", 1)
	fx.Eventually(fx.condition(realm, v1alpha1.ConditionResolvedRefs)).Should(And(be(metav1.ConditionFalse, "SecretNotFound"),
		HaveField("Message", And(ContainSubstring("alice cannot authenticate with ticket: Secret "+fx.namespace+"/people not found: create it with the key alice."),
			ContainSubstring("is not a valid name of a Secret")))))
	fx.Eventually(fx.served("demo", 1, realm, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionTrue, "Programmed"))
	fx.Eventually(fx.condition(realm, v1alpha1.ConditionReady)).Should(be(metav1.ConditionFalse, "SecretNotFound"))
	fx.Eventually(fx.served("demo", 1, other, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))

	secret := &corev1.Secret{ObjectMeta: fx.meta("people"), StringData: map[string]string{"bob": "x"}}
	fx.create(secret)
	fx.Eventually(fx.condition(realm, v1alpha1.ConditionResolvedRefs)).Should(HaveField("Message",
		ContainSubstring("Secret "+fx.namespace+"/people has no key alice: add it.")))
	fx.patch(secret, `{"stringData":{"alice":"open-sesame"}}`)
	fx.Eventually(fx.credentials("demo", "people")).Should(Equal(map[string]string{"alice": "open-sesame"}))
	fx.Eventually(fx.condition(realm, v1alpha1.ConditionResolvedRefs)).Should(HaveField("Message",
		Not(ContainSubstring("alice"))))

	fx.Expect(admin.Get(fx.ctx, fx.key("realm1"), realm)).To(Succeed())
	for i, p := range realm.Spec.Principals {
		if p.AuthID == "bob" {
			realm.Spec.Principals[i].Ticket.SecretRef = v1alpha1.SecretKeyReference{Name: "people", Key: "bob"}
		}
	}
	fx.Expect(admin.Update(fx.ctx, realm)).To(Succeed())
	fx.Eventually(fx.credentials("demo", "people")).Should(Equal(map[string]string{"alice": "open-sesame", "bob": "x"}))
	fx.Eventually(fx.served("demo", 1, realm, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))

	fx.Expect(admin.Delete(fx.ctx, secret)).To(Succeed())
	fx.Eventually(fx.condition(realm, v1alpha1.ConditionResolvedRefs)).Should(be(metav1.ConditionFalse, "SecretNotFound"))
	fx.Eventually(fx.credentials("demo", "people")).Should(BeNil())
}

// A realm in another namespace uses the Secrets of its own namespace, not a Secret of the same name beside the WampCluster.
func TestSecretsOfTheRealmsNamespace(t *testing.T) {
	t.Parallel()
	other := newNamespace(t, nil)
	fx := newFixture(t, other)
	cluster := fx.cluster("demo", 0)
	cluster.Spec.AllowedNamespaces.From = v1alpha1.NamespacesFromAll
	realm := fx.principals("realm1", "realm1", "demo", map[string]v1alpha1.SecretKeyReference{"alice": {Name: "people", Key: "alice"}})
	realm.Namespace, realm.Spec.ClusterRef.Namespace = other, fx.namespace
	foreign := &corev1.Secret{ObjectMeta: fx.meta("people"), StringData: map[string]string{"alice": "not-this"}}
	theirs := &corev1.Secret{Name: "people", Namespace: other, StringData: map[string]string{"alice": "but-this"}}
	fx.create(cluster, foreign, theirs, realm)
	published := &corev1.Secret{}
	fx.Eventually(func() string {
		_ = admin.Get(fx.ctx, fx.key(resource.CredentialsName("demo")), published)
		return string(published.Data[resource.CredentialsFile])
	}).Should(And(ContainSubstring(`"namespace":"`+other+`"`), ContainSubstring(base64.StdEncoding.EncodeToString([]byte("but-this")))))
	fx.Expect(string(published.Data[resource.CredentialsFile])).NotTo(ContainSubstring(base64.StdEncoding.EncodeToString([]byte("not-this"))))
}

// The callees of a pattern registration count only for the WampProcedure with the same match policy.
func TestPatterns(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	exact := fx.procedure("exact", "com.example", "demo", v1alpha1.InvokeFirst)
	prefix := fx.procedure("prefix", "com.example", "demo", v1alpha1.InvokeFirst)
	prefix.Spec.Match = v1alpha1.MatchPrefix
	fx.create(fx.cluster("demo", 1), fx.realm("realm1", "realm1", "demo"), exact, prefix)
	fx.startPods("demo", 1)
	registered := callees("com.example", v1alpha1.InvokeFirst, "demo-0")
	registered.Match = v1alpha1.MatchPrefix
	fx.routers.of("demo-0").register(registered)
	fx.Eventually(fx.served("demo", 1, prefix, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.Expect(prefix.Status.ActiveCallee).To(Equal("demo-0/100"))
	fx.Eventually(fx.condition(exact, v1alpha1.ConditionReady)).Should(be(metav1.ConditionFalse, "NoCallee"))

	fx.routers.of("demo-0").register(callees("com.example", v1alpha1.InvokeFirst, "demo-0"))
	fx.Eventually(fx.condition(exact, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
}

// The operator retries reading a forbidden Secret. The Secret's watch stays open while the operator's role changes, so no event
// signals that access is back.
func TestUnreadableSecretIsReadAgain(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	fx.resync = 200 * time.Millisecond
	var forbidden atomic.Bool
	fx.refuse(apierrors.NewForbidden(corev1.Resource("secrets"), "people", nil), func(request *http.Request) bool {
		return forbidden.Load() && strings.HasSuffix(request.URL.Path, "/secrets/people")
	})
	secret := &corev1.Secret{ObjectMeta: fx.meta("people"), StringData: map[string]string{"alice": "first"}}
	realm := fx.principals("realm1", "realm1", "demo", map[string]v1alpha1.SecretKeyReference{"alice": {Name: "people", Key: "alice"}})
	fx.create(fx.cluster("demo", 0), secret, realm)
	fx.startOperator()
	fx.Eventually(fx.credentials("demo", "people")).Should(HaveKeyWithValue("alice", "first"))

	forbidden.Store(true)
	fx.patch(secret, `{"stringData":{"alice":"second"}}`)
	fx.Eventually(fx.condition(realm, v1alpha1.ConditionResolvedRefs)).Should(be(metav1.ConditionFalse, "SecretUnreadable"))
	forbidden.Store(false)
	fx.Eventually(fx.credentials("demo", "people")).Should(HaveKeyWithValue("alice", "second"))
}
