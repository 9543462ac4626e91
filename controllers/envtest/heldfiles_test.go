package envtest

import (
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	routerconfig "github.com/wamp-operator/wamp-operator/router/config"
)

// startError returns why a router could not start and serve in a pod, with the files that the pod would mount now.
func (fx *fixture) startError(pod corev1.PodSpec) error {
	files := &realRouters{fx: fx, pod: pod, root: fx.t.TempDir()}
	if err := files.mount(); err != nil {
		return err
	}
	inPod := func(path string) string { return filepath.Join(files.root, strings.TrimPrefix(path, files.root)) }
	container := pod.Containers[0]
	cfg, err := routerconfig.LoadRouter(inPod(container.Args[len(container.Args)-1]))
	if err != nil {
		return err
	}
	if want := fmt.Sprint(":", container.Ports[0].ContainerPort); cfg.Listen != want {
		return fmt.Errorf("the router listens at %s, and clients come to %s", cfg.Listen, want)
	}
	if cfg.TLS == nil {
		return nil
	}
	_, err = tls.LoadX509KeyPair(inPod(cfg.TLS.CertFile), inPod(cfg.TLS.KeyFile))
	if err == nil && cfg.TLS.ClientCAFile != "" {
		_, err = os.Stat(inPod(cfg.TLS.ClientCAFile))
	}
	return err
}

// heldUpdate is a change of the spec that the operator holds back.
type heldUpdate struct {
	level testrun.Level
	// reason is the expected reason of the Progressing condition.
	reason string
	// spec has the changed fields, as JSON without the braces.
	spec string
	// prepare, if set, creates the obstacle.
	prepare func(*fixture, *v1alpha1.WampCluster)
}

// check provokes the held update, and expects that a router can start in each existing pod and in a new one.
func (h heldUpdate) check(fx *fixture) {
	k := fx.startKubernetes()
	cluster := fx.cluster("demo", 2)
	fx.create(fx.tlsSecret("web"), cluster)
	fx.ready(cluster)
	k.stop() // the fake Kubernetes would overwrite the router state that the test sets
	if h.prepare != nil {
		h.prepare(fx, cluster)
	}
	fx.patch(cluster, `{"spec":{`+h.spec+`}}`)
	fx.Eventually(func() (metav1.Condition, error) {
		_, err := k.roll(fx.ctx, fx.set("demo")())
		return fx.condition(cluster, v1alpha1.ConditionProgressing)(), err
	}).Should(And(HaveField("Reason", h.reason), HaveField("ObservedGeneration", cluster.Generation)))

	var pods corev1.PodList
	fx.Expect(admin.List(fx.ctx, &pods, client.InNamespace(fx.namespace))).To(Succeed())
	fx.Expect(pods.Items).NotTo(BeEmpty())
	for _, pod := range pods.Items {
		fx.Expect(fx.startError(pod.Spec)).To(Succeed(), "a restarted container of %s must be able to start", pod.Name)
	}
	fx.Expect(fx.startError(fx.template("demo").Spec)).To(Succeed(), "a replacement pod must be able to start")
}

const (
	ownCertificate    = `"listener":{"tls":{"secretName":"web"}}`
	issuedCertificate = `"listener":{"tls":{"certificate":{"issuerRef":{"name":"ours"}}}}`
)

func TestRoutersCanStartWhileTheCertificateIsNotIssued(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	fx := newFixtureWithoutOperator(t)
	install(fx, resource.CertificateKind)
	fx.Eventually(func() error {
		return client.IgnoreNotFound(fx.foreign(resource.CertificateKind, "demo-tls", &unstructured.Unstructured{})())
	}).Should(Succeed())
	fx.startOperator()
	heldUpdate{reason: "CertificateNotIssued", spec: issuedCertificate}.check(fx)
}

func TestRoutersCanStartWhileAnUpdateIsHeld(t *testing.T) {
	t.Parallel()
	secondBudget := func(fx *fixture, _ *v1alpha1.WampCluster) { fx.platformBudget() }
	for name, held := range map[string]heldUpdate{
		"no cert-manager":     {testrun.Short, "CertManagerMissing", issuedCertificate, nil},
		"no Secret":           {testrun.Gate, "CertificateMissing", `"listener":{"tls":{"secretName":"later"}}`, nil},
		"no client CA":        {testrun.Long, "CertificateMissing", `"listener":{"tls":{"secretName":"web","clientCA":{"configMapName":"later"}}}`, nil},
		"refused StatefulSet": {testrun.Gate, "Refused", ownCertificate + `,"imagePullSecrets":[{"name":"a"},{"name":"a"}]`, nil},
		"pause":               {testrun.Long, "Paused", ownCertificate + `,"paused":true`, nil},
		"broken successor":    {testrun.Gate, "RouterBroken", ownCertificate + `,"image":"` + brokenImage + `"`, nil},
		"budget":              {testrun.Long, "DisruptionBudget", ownCertificate, secondBudget},
		"budget and new port": {testrun.Long, "DisruptionBudget", `"listener":{"port":8443}`, secondBudget},
		"invalid certificate": {testrun.Long, "CertificateInvalid", ownCertificate, func(fx *fixture, _ *v1alpha1.WampCluster) {
			fx.patch(&corev1.Secret{ObjectMeta: fx.meta("web")}, `{"stringData":{"tls.crt":"junk"}}`)
		}},
		"no room": {testrun.Long, "NoRoom", ownCertificate + `,"pod":{"resources":{"requests":{"memory":"1Gi"}}}`, func(fx *fixture, _ *v1alpha1.WampCluster) {
			fx.quotaWith("memory", "{hard: {requests.memory: 128Mi}}", "{requests.memory: 128Mi}")
			fx.Eventually(func() error { return admitted(fx.t, fx.namespace, fx.template("demo")) }).Should(MatchError(ContainSubstring("exceeded quota")))
		}},
		"silent router": {testrun.Long, "RouterNotHeard", ownCertificate, func(fx *fixture, cluster *v1alpha1.WampCluster) {
			fx.routers.of("demo-0").setSilent(true)
			fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgrammed)).Should(HaveField("Reason", "RouterUnreachable"))
		}},
		"refused snapshot": {testrun.Long, "SnapshotRefused", ownCertificate, func(fx *fixture, _ *v1alpha1.WampCluster) {
			fx.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) { s.Documents.Error = "unreadable" })
		}},
		"different lists": {testrun.Long, "ListsDiffer", ownCertificate, func(fx *fixture, cluster *v1alpha1.WampCluster) {
			fx.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) { s.ListHash = "other" })
			fx.Eventually(fx.condition(cluster, v1alpha1.ConditionConsistent)).Should(HaveField("Reason", "Disagreement"))
		}},
		"new gossip key": {testrun.Long, "ReplacingGossipKey", ownCertificate, func(fx *fixture, cluster *v1alpha1.WampCluster) {
			fx.patch(cluster, `{"metadata":{"annotations":{"`+v1alpha1.AnnotationRotateGossipKey+`":"now"}}}`)
			fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgressing)).Should(HaveField("Reason", "ReplacingGossipKey"))
		}},
		"failed trial": {testrun.Long, "ImageTrialFailed", ownCertificate + `,"image":null`, func(fx *fixture, cluster *v1alpha1.WampCluster) {
			k := fx.startKubernetes()
			defer k.stop()
			fx.patch(cluster, `{"spec":{"image":"`+routerImage+`"}}`)
			first := fx.cluster("first", 2)
			fx.startClusters(first)
			fx.upgradeTo(brokenImage)
			fx.Eventually(fx.condition(first, v1alpha1.ConditionProgressing)).Should(HaveField("Reason", "RouterBroken"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			testrun.Need(t, held.level)
			t.Parallel()
			held.check(newFixture(t))
		})
	}
}
