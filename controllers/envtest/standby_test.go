package envtest

import (
	"context"
	"net/http"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"github.com/prometheus/client_golang/prometheus"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers"
)

// A standby operator syncs its caches and is ready. It takes over within seconds after the leader stops.
func TestStandbyTakesOver(t *testing.T) {
	t.Parallel()
	w := newQuietWorld(t)
	operator := func() (mgr ctrl.Manager, ready func() error, stop func()) {
		options := ctrl.Options{
			Scheme: controllers.NewScheme(), Cache: controllers.CacheOptions([]string{w.namespace}), Client: controllers.ClientOptions(),
			Metrics: metricsserver.Options{BindAddress: "0"}, Logger: testLogger(t),
		}
		controllers.ElectLeader(&options, w.namespace)
		mgr, err := ctrl.NewManager(config, options)
		w.Expect(err).NotTo(HaveOccurred())
		ctx, cancel := context.WithCancel(context.Background())
		w.Expect(controllers.SetupWithManager(ctx, mgr, controllers.Options{
			RouterImage: routerImage, Namespaces: []string{w.namespace}, SkipNameValidation: true,
			Metrics: prometheus.NewRegistry(),
		})).To(Succeed())
		check := controllers.Ready(mgr.GetCache())
		ready = func() error { return check((&http.Request{}).WithContext(w.ctx)) }
		w.Expect(ready()).NotTo(Succeed(), "an operator must not be ready before its caches have synced")
		done := make(chan error, 1)
		go func() { done <- mgr.Start(ctx) }()
		stopped := false
		stop = func() {
			if !stopped {
				stopped = true
				cancel()
				w.Expect(<-done).To(Succeed())
			}
		}
		t.Cleanup(stop)
		return mgr, ready, stop
	}
	first, ready, stop := operator()
	w.Eventually(first.Elected()).Should(BeClosed())
	w.Eventually(ready).Should(Succeed())
	second, ready, _ := operator()
	w.Eventually(ready).Should(Succeed())
	w.Expect(second.Elected()).NotTo(BeClosed())

	cluster := w.cluster("demo", 0)
	w.create(cluster)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	holder := func() string {
		lease := &coordinationv1.Lease{}
		w.Expect(admin.Get(w.ctx, w.key(controllers.LeaseName), lease)).To(Succeed())
		return ptr.Deref(lease.Spec.HolderIdentity, "")
	}
	leader, begin := holder(), time.Now()
	stop()
	w.Expect(holder()).NotTo(Equal(leader), "the lease was not released, so the standby has to wait until it expires")
	w.patch(cluster, `{"spec":{"replicas":1}}`)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionFalse, "NoRouterReady"))
	took := time.Since(begin)
	t.Logf("the second operator acted %.1f s after the first one was told to stop", took.Seconds())
}
