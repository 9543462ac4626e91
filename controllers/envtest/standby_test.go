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
	fx := newFixtureWithoutOperator(t)
	operator := func() (mgr ctrl.Manager, ready func() error, stop func()) {
		options := ctrl.Options{
			Scheme: controllers.NewScheme(), Cache: controllers.CacheOptions([]string{fx.namespace}), Client: controllers.ClientOptions(),
			Metrics: metricsserver.Options{BindAddress: "0"}, Logger: testLogger(t),
		}
		controllers.ElectLeader(&options, fx.namespace)
		mgr, err := ctrl.NewManager(config, options)
		fx.Expect(err).NotTo(HaveOccurred())
		ctx, cancel := context.WithCancel(context.Background())
		fx.Expect(controllers.SetupWithManager(ctx, mgr, controllers.Options{
			RouterImage: routerImage, Namespaces: []string{fx.namespace}, SkipNameValidation: true,
			Metrics: prometheus.NewRegistry(),
		})).To(Succeed())
		check := controllers.Ready(mgr.GetCache())
		ready = func() error { return check((&http.Request{}).WithContext(fx.ctx)) }
		fx.Expect(ready()).NotTo(Succeed(), "an operator must not be ready before its caches have synced")
		done := make(chan error, 1)
		go func() { done <- mgr.Start(ctx) }()
		stopped := false
		stop = func() {
			if !stopped {
				stopped = true
				cancel()
				fx.Expect(<-done).To(Succeed())
			}
		}
		t.Cleanup(stop)
		return mgr, ready, stop
	}
	first, ready, stop := operator()
	fx.Eventually(first.Elected()).Should(BeClosed())
	fx.Eventually(ready).Should(Succeed())
	second, ready, _ := operator()
	fx.Eventually(ready).Should(Succeed())
	fx.Expect(second.Elected()).NotTo(BeClosed())

	cluster := fx.cluster("demo", 0)
	fx.create(cluster)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	holder := func() string {
		lease := &coordinationv1.Lease{}
		fx.Expect(admin.Get(fx.ctx, fx.key(controllers.LeaseName), lease)).To(Succeed())
		return ptr.Deref(lease.Spec.HolderIdentity, "")
	}
	leader, begin := holder(), time.Now()
	stop()
	fx.Expect(holder()).NotTo(Equal(leader), "the lease was not released, so the standby has to wait until it expires")
	fx.patch(cluster, `{"spec":{"replicas":1}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionFalse, "NoRouterReady"))
	took := time.Since(begin)
	t.Logf("the second operator acted %.1f s after the first one was told to stop", took.Seconds())
}
