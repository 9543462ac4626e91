//go:build unix

package envtest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/discovery"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// kubeletDelay is the time from the write of a snapshot until the fake routers serve it.
const kubeletDelay = 300 * time.Millisecond

// BenchmarkNewProcedures measures the CPU time of the operator and of the API server while kubectl creates WampProcedures, until
// all have their status. The operator's time is that of this process, so it includes the three fake routers. See make bench-operator.
func BenchmarkNewProcedures(b *testing.B) {
	for _, n := range []int{1000, 5000} {
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			var operator, apiServer time.Duration
			for b.Loop() {
				own, peer := measureNewProcedures(b, n)
				operator += own
				apiServer += peer
			}
			b.ReportMetric(operator.Seconds()/float64(b.N), "operator-s/op")
			b.ReportMetric(apiServer.Seconds()/float64(b.N), "apiserver-s/op")
			b.ReportMetric(operator.Seconds()/apiServer.Seconds(), "operator/apiserver")
		})
	}
}

func measureNewProcedures(b *testing.B, n int) (operator, apiServer time.Duration) {
	fx := newFixtureWithoutOperator(b)
	// These are the intervals of an installed operator.
	fx.resync = time.Minute
	fx.readIssuers = time.Minute
	counted := &writes{count: map[string]int{}}
	fx.transport = counted.wrap
	cluster := fx.cluster("demo", 3)
	fx.create(cluster, fx.realm("realm1", "realm1", "demo"))
	fx.startOperator()
	defer fx.stop()
	fx.startPods("demo", 3)
	defer fx.keepDeliveringSnapshots("demo", 3, counted)()
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionTrue, "Programmed"))
	fx.awaitNoWrites(counted)
	create := fx.kubectlCreate(n)

	apiServerBefore := fx.apiServerCPU()
	operatorBefore := fx.ownCPU()
	output, err := create.CombinedOutput()
	fx.Expect(err).NotTo(HaveOccurred(), "kubectl printed: %s", output)
	fx.Eventually(func() int { return counted.of("wampprocedures/status") }).Should(BeNumerically(">=", n))
	fx.Eventually(func() int {
		fx.awaitNoWrites(counted)
		// Read the times first, because the list of all procedures is expensive for both processes.
		operator = fx.ownCPU() - operatorBefore
		apiServer = fx.apiServerCPU() - apiServerBefore
		return fx.countWithoutCondition(v1alpha1.ConditionProgrammed)
	}).Should(BeZero())
	b.Logf("the operator's writes: %v", counted.since())
	return operator, apiServer
}

// keepDeliveringSnapshots makes n routers serve each snapshot that the operator writes, until the returned function is called.
func (fx *fixture) keepDeliveringSnapshots(cluster string, n int, counted *writes) (stop func()) {
	ctx, cancel := context.WithCancel(fx.ctx)
	var delivering sync.WaitGroup
	delivering.Go(func() {
		for delivered := 0; ctx.Err() == nil; time.Sleep(kubeletDelay) {
			if written := counted.of("configmaps"); written != delivered {
				delivered = written
				fx.deliverSnapshot(cluster, n)
			}
		}
	})
	return func() {
		cancel()
		delivering.Wait()
	}
}

// kubectlCreate returns a command that creates n WampProcedures, one after the other.
func (fx *fixture) kubectlCreate(n int) *exec.Cmd {
	var manifests bytes.Buffer
	for i := range n {
		p := fx.procedure(nameOf(i), fmt.Sprintf("com.shop.p%d", i), "demo", v1alpha1.InvokeFirst)
		p.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(v1alpha1.KindWampProcedure))
		fx.Expect(json.NewEncoder(&manifests).Encode(p)).To(Succeed())
	}
	dir := fx.t.TempDir()
	file := filepath.Join(dir, "kubeconfig")
	fx.Expect(os.WriteFile(file, kubeconfig, 0o600)).To(Succeed())
	kubectl := filepath.Join(os.Getenv("KUBEBUILDER_ASSETS"), "kubectl")
	cmd := exec.CommandContext(fx.ctx, kubectl, "--kubeconfig", file, "--cache-dir", dir, "create", "--validate=false", "--filename", "-")
	cmd.Stdin = &manifests
	return cmd
}

func (fx *fixture) ownCPU() time.Duration {
	var usage syscall.Rusage
	fx.Expect(syscall.Getrusage(syscall.RUSAGE_SELF, &usage)).To(Succeed())
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

var cpuMetric = regexp.MustCompile(`(?m)^process_cpu_seconds_total (\S+)$`)

// apiServerCPU returns the CPU time of kube-apiserver, without that of etcd.
func (fx *fixture) apiServerCPU() time.Duration {
	metrics, err := discovery.NewDiscoveryClientForConfigOrDie(config).RESTClient().Get().AbsPath("/metrics").DoRaw(fx.ctx)
	fx.Expect(err).NotTo(HaveOccurred())
	match := cpuMetric.FindSubmatch(metrics)
	fx.Expect(match).NotTo(BeNil(), "the API server does not report its CPU time")
	seconds, err := strconv.ParseFloat(string(match[1]), 64)
	fx.Expect(err).NotTo(HaveOccurred())
	return time.Duration(seconds * float64(time.Second))
}
