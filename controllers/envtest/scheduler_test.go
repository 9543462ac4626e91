package envtest

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
)

// startScheduler runs the real kube-scheduler and kube-controller-manager until the test ends. They would disturb the tests
// that fake these components, so `make test-placement` runs such a test alone.
func startScheduler(t *testing.T) {
	t.Helper()
	if os.Getenv("WAMP_SCHEDULER") == "" {
		t.Skip("this test needs kube-scheduler and kube-controller-manager: run `make test-placement`")
	}
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	err := clientcmd.WriteToFile(clientcmdapi.Config{
		Clusters:       map[string]*clientcmdapi.Cluster{"test": {Server: config.Host, CertificateAuthorityData: config.CAData}},
		AuthInfos:      map[string]*clientcmdapi.AuthInfo{"test": {ClientCertificateData: config.CertData, ClientKeyData: config.KeyData}},
		Contexts:       map[string]*clientcmdapi.Context{"test": {Cluster: "test", AuthInfo: "test"}},
		CurrentContext: "test",
	}, kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	for program, flags := range map[string][]string{
		"kube-scheduler":          nil,
		"kube-controller-manager": {"--controllers=statefulset,disruption,resourcequota", "--kube-api-qps=200", "--kube-api-burst=200"},
	} {
		flags = append(flags, "--kubeconfig="+kubeconfig, "--leader-elect=false", "--secure-port=0")
		command := exec.CommandContext(t.Context(), filepath.Join(os.Getenv("KUBEBUILDER_ASSETS"), program), flags...)
		testproc.StartFor(t, command, testproc.Options{})
	}
}

// startKubelets fakes kubelets, which start scheduled pods and remove deleted pods. After each round it calls observe with the running
// routers of the WampCluster demo.
func (fx *fixture) startKubelets(observe func(routers []corev1.Pod)) {
	k := &fakeKubernetes{fixture: fx}
	ctx, cancel := context.WithCancel(fx.ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			var pods corev1.PodList
			err := admin.List(ctx, &pods, client.InNamespace(fx.namespace))
			if err == nil {
				routers := advancePods(ctx, pods.Items)
				k.run(ctx, "demo", routers)
				observe(routers)
			}
			select {
			case <-ctx.Done():
			case <-time.After(2 * stepInterval):
			}
		}
	})
	fx.t.Cleanup(func() {
		cancel()
		running.Wait()
	})
}

// advancePods starts scheduled pods, removes deleted ones, and returns the running routers. A failed request is repeated in the
// next round.
func advancePods(ctx context.Context, pods []corev1.Pod) (routers []corev1.Pod) {
	for i := range pods {
		switch pod := &pods[i]; {
		case pod.DeletionTimestamp != nil:
			_ = admin.Delete(ctx, pod, client.GracePeriodSeconds(0), client.Preconditions{UID: &pod.UID})
		case pod.Spec.NodeName == "":
		case pod.Status.Phase != corev1.PodRunning:
			pod.Status.Phase = corev1.PodRunning
			pod.Status.PodIP = "127.0.0.1"
			// Without ContainersReady, a router that has missed one probe on a busy machine would stay marked as lost.
			for _, kind := range []corev1.PodConditionType{corev1.PodReady, corev1.ContainersReady} {
				pod.Status.Conditions = append(pod.Status.Conditions, corev1.PodCondition{Type: kind, Status: corev1.ConditionTrue})
			}
			_ = admin.Status().Update(ctx, pod)
		case pod.Labels[resource.LabelCluster] == "demo":
			routers = append(routers, *pod)
		}
	}
	return routers
}

// nodesOf polls the nodes of the scheduled pods that have these labels.
func (fx *fixture) nodesOf(labels map[string]string) func() []string {
	return func() (nodes []string) {
		var pods corev1.PodList
		fx.Expect(admin.List(fx.ctx, &pods, client.InNamespace(fx.namespace), client.MatchingLabels(labels))).To(Succeed())
		for i := range pods.Items {
			if pods.Items[i].Spec.NodeName != "" {
				nodes = append(nodes, pods.Items[i].Spec.NodeName)
			}
		}
		return nodes
	}
}
