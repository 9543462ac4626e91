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
func (w *world) startError(pod corev1.PodSpec) error {
	files := &realRouters{w: w, pod: pod, root: w.t.TempDir()}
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
	prepare func(*world, *v1alpha1.WampCluster)
}

// check provokes the held update, and expects that a router can start in each existing pod and in a new one.
func (h heldUpdate) check(w *world) {
	k := w.startKubernetes()
	cluster := w.cluster("demo", 2)
	w.create(w.tlsSecret("web"), cluster)
	w.ready(cluster)
	k.stop() // the fake Kubernetes would overwrite the router state that the test sets
	if h.prepare != nil {
		h.prepare(w, cluster)
	}
	w.patch(cluster, `{"spec":{`+h.spec+`}}`)
	w.Eventually(func() (metav1.Condition, error) {
		_, err := k.roll(w.ctx, w.set("demo")())
		return w.condition(cluster, v1alpha1.ConditionProgressing)(), err
	}).Should(And(HaveField("Reason", h.reason), HaveField("ObservedGeneration", cluster.Generation)))

	var pods corev1.PodList
	w.Expect(admin.List(w.ctx, &pods, client.InNamespace(w.namespace))).To(Succeed())
	w.Expect(pods.Items).NotTo(BeEmpty())
	for _, pod := range pods.Items {
		w.Expect(w.startError(pod.Spec)).To(Succeed(), "a restarted container of %s must be able to start", pod.Name)
	}
	w.Expect(w.startError(w.template("demo").Spec)).To(Succeed(), "a replacement pod must be able to start")
}

const (
	ownCertificate    = `"listener":{"tls":{"secretName":"web"}}`
	issuedCertificate = `"listener":{"tls":{"certificate":{"issuerRef":{"name":"ours"}}}}`
)

func TestRoutersCanStartWhileTheCertificateIsNotIssued(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	w := newQuietWorld(t)
	install(w, resource.CertificateKind)
	w.Eventually(func() error {
		return client.IgnoreNotFound(w.foreign(resource.CertificateKind, "demo-tls", &unstructured.Unstructured{})())
	}).Should(Succeed())
	w.startOperator()
	heldUpdate{reason: "CertificateNotIssued", spec: issuedCertificate}.check(w)
}

func TestRoutersCanStartWhileAnUpdateIsHeld(t *testing.T) {
	t.Parallel()
	secondBudget := func(w *world, _ *v1alpha1.WampCluster) { w.platformBudget() }
	for name, held := range map[string]heldUpdate{
		"no cert-manager":     {testrun.Short, "CertManagerMissing", issuedCertificate, nil},
		"no Secret":           {testrun.Gate, "CertificateMissing", `"listener":{"tls":{"secretName":"later"}}`, nil},
		"no client CA":        {testrun.Long, "CertificateMissing", `"listener":{"tls":{"secretName":"web","clientCA":{"configMapName":"later"}}}`, nil},
		"refused StatefulSet": {testrun.Gate, "Refused", ownCertificate + `,"imagePullSecrets":[{"name":"a"},{"name":"a"}]`, nil},
		"pause":               {testrun.Long, "Paused", ownCertificate + `,"paused":true`, nil},
		"broken successor":    {testrun.Gate, "RouterBroken", ownCertificate + `,"image":"` + brokenImage + `"`, nil},
		"budget":              {testrun.Long, "DisruptionBudget", ownCertificate, secondBudget},
		"budget and new port": {testrun.Long, "DisruptionBudget", `"listener":{"port":8443}`, secondBudget},
		"invalid certificate": {testrun.Long, "CertificateInvalid", ownCertificate, func(w *world, _ *v1alpha1.WampCluster) {
			w.patch(&corev1.Secret{ObjectMeta: w.meta("web")}, `{"stringData":{"tls.crt":"junk"}}`)
		}},
		"no room": {testrun.Long, "NoRoom", ownCertificate + `,"pod":{"resources":{"requests":{"memory":"1Gi"}}}`, func(w *world, _ *v1alpha1.WampCluster) {
			w.quotaWith("memory", "{hard: {requests.memory: 128Mi}}", "{requests.memory: 128Mi}")
			w.Eventually(func() error { return admitted(w.t, w.namespace, w.template("demo")) }).Should(MatchError(ContainSubstring("exceeded quota")))
		}},
		"silent router": {testrun.Long, "RouterNotHeard", ownCertificate, func(w *world, cluster *v1alpha1.WampCluster) {
			w.routers.of("demo-0").setSilent(true)
			w.Eventually(w.condition(cluster, v1alpha1.ConditionProgrammed)).Should(HaveField("Reason", "RouterUnreachable"))
		}},
		"refused snapshot": {testrun.Long, "SnapshotRefused", ownCertificate, func(w *world, _ *v1alpha1.WampCluster) {
			w.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) { s.Documents.Error = "unreadable" })
		}},
		"different lists": {testrun.Long, "ListsDiffer", ownCertificate, func(w *world, cluster *v1alpha1.WampCluster) {
			w.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) { s.ListHash = "other" })
			w.Eventually(w.condition(cluster, v1alpha1.ConditionConsistent)).Should(HaveField("Reason", "Disagreement"))
		}},
		"new gossip key": {testrun.Long, "ReplacingGossipKey", ownCertificate, func(w *world, cluster *v1alpha1.WampCluster) {
			w.patch(cluster, `{"metadata":{"annotations":{"`+v1alpha1.AnnotationRotateGossipKey+`":"now"}}}`)
			w.Eventually(w.condition(cluster, v1alpha1.ConditionProgressing)).Should(HaveField("Reason", "ReplacingGossipKey"))
		}},
		"failed trial": {testrun.Long, "ImageTrialFailed", ownCertificate + `,"image":null`, func(w *world, cluster *v1alpha1.WampCluster) {
			k := w.startKubernetes()
			defer k.stop()
			w.patch(cluster, `{"spec":{"image":"`+routerImage+`"}}`)
			first := w.cluster("first", 2)
			w.startClusters(first)
			w.upgradeTo(brokenImage)
			w.Eventually(w.condition(first, v1alpha1.ConditionProgressing)).Should(HaveField("Reason", "RouterBroken"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			testrun.Need(t, held.level)
			t.Parallel()
			held.check(newWorld(t))
		})
	}
}
