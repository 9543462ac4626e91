package simulation

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/wamp-operator/wamp-operator/controllers"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // the live heap is small, so collecting less often saves CPU time
	ctrl.SetLogger(logr.Discard())
	klog.SetLogger(logr.Discard())
	// A default error handler throttles by the time of the last error, which may come from another test's virtual clock.
	utilruntime.ErrorHandlers = nil
	os.Exit(m.Run())
}

var scheme = controllers.NewScheme()

// simulator is a simulated Kubernetes cluster with an operator. Its clock advances only in wait and await.
type simulator struct {
	t *testing.T
	// cacheReads is the work of the operator.
	cacheReads cacheReads
	// mu guards the fields below. The test's goroutine holds it except while it waits.
	mu sync.Mutex
	*rand.Rand
	store
	// applied maps a path and a field manager to the configuration that this manager applied last.
	applied map[string]object
	// lags maps a resource to the delay of its watches.
	lags     map[string]time.Duration
	clusters []*cluster
	// decodedVersion is the version of the store that the clusters' fields mirror.
	decodedVersion int
	// addresses counts the IP addresses assigned so far, so that each pod gets a new address.
	addresses int
	// flaws maps the number of an edit to the reason why its pods cannot start. edits counts the edits.
	flaws map[string]flaw
	edits int
	// defaultImage is the default router image of the next operator that starts.
	defaultImage string

	fault *fault
	// podQuota, if not 0, is the most pods that the StatefulSet controller can create for one WampCluster.
	podQuota int
	// controllerDown stops the StatefulSet controller.
	controllerDown bool
	// routersUnreachable cuts the operator off from all routers. routerDelay is the response time of a router.
	routersUnreachable bool
	routerDelay        time.Duration
	// dryRunFailedAt is when an injected fault last kept the operator from checking a pod with a dry run.
	dryRunFailedAt time.Time
	// requestFailedAt is when an injected fault last met any request.
	requestFailedAt time.Time
	// webhookIdleAt is when the webhook of a serial flaw will have answered all dry runs that it has received.
	webhookIdleAt time.Time
	// disturbedAt is when the test last changed something. operatorSince is when the operator was last started.
	disturbedAt, operatorSince time.Time
	stopOperator               func()

	began   time.Time
	history []string
}

// simulate runs a test in a new simulated Kubernetes cluster, and prints the history of events if the test fails.
func simulate(t *testing.T, seed uint64, test func(*simulator)) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		sim := &simulator{
			t:            t,
			Rand:         rand.New(rand.NewPCG(seed, 0)),
			objects:      map[key][]byte{},
			applied:      map[string]object{},
			lags:         map[string]time.Duration{},
			flaws:        map[string]flaw{},
			defaultImage: "example.com/wamp-router:1",
			began:        time.Now(),
		}
		for _, resource := range slices.Sorted(maps.Keys(kinds)) {
			sim.lags[resource] = pick(sim, 0, 0, 20*time.Millisecond, 300*time.Millisecond)
		}
		sim.mu.Lock()
		sim.patch(key{"namespaces", namespace}, object{})
		sim.startOperator()
		defer func() {
			sim.stopOperator()
			if t.Failed() {
				t.Log("history:\n" + strings.Join(sim.history, "\n"))
			}
			sim.mu.Unlock()
			time.Sleep(time.Minute) // synctest requires the operator's sleeping goroutines to exit
		}()
		test(sim)
	})
}

func (sim *simulator) startOperator() {
	sim.operatorSince = time.Now()
	sim.mu.Unlock()
	defer sim.mu.Lock()
	config := &rest.Config{Host: "http://apiserver.invalid", Transport: roundTrip(sim.serveAPI), QPS: -1}
	config.ContentType = "application/json"
	mgr, err := ctrl.NewManager(config, ctrl.Options{
		Scheme:         scheme,
		Cache:          controllers.CacheOptions(nil),
		Client:         controllers.ClientOptions(),
		Metrics:        metricsserver.Options{BindAddress: "0"},
		MapperProvider: restMapper,
		NewClient: func(config *rest.Config, options client.Options) (client.Client, error) {
			options.Cache.Reader = countingReader{options.Cache.Reader, &sim.cacheReads}
			return client.New(config, options)
		},
	})
	if err != nil {
		panic(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	err = controllers.SetupWithManager(ctx, withoutWarmup{mgr}, controllers.Options{
		RouterImage:        sim.defaultImage,
		Metrics:            prometheus.NewRegistry(),
		SkipNameValidation: true,
		Routers:            routerstate.Options{Client: &http.Client{Transport: roundTrip(sim.serveRouter)}},
	})
	if err != nil {
		panic(err)
	}
	done := make(chan error, 1)
	go func() { done <- mgr.Start(ctx) }()
	sim.stopOperator = sync.OnceFunc(func() {
		sim.mu.Unlock()
		defer sim.mu.Lock()
		<-mgr.Elected() // a manager that is canceled during its start spins, which stops the virtual clock
		cancel()
		err := <-done
		if err != nil {
			sim.t.Errorf("the operator ended with: %v", err)
		}
	})
}

// withoutWarmup starts controllers without their warm-up. The warm-up holds a mutex while the caches fill, and the virtual
// clock stands still while a goroutine waits for a mutex.
type withoutWarmup struct{ ctrl.Manager }

func (m withoutWarmup) Add(runnable manager.Runnable) error {
	if _, isController := runnable.(controller.Controller); isController {
		runnable = manager.RunnableFunc(runnable.Start)
	}
	return m.Manager.Add(runnable)
}

func restMapper(*rest.Config, *http.Client) (meta.RESTMapper, error) {
	mapper := meta.NewDefaultRESTMapper(nil)
	for resource, kind := range kinds {
		scope := meta.RESTScopeNamespace
		if slices.Contains([]string{"namespaces", "nodes", "selfsubjectaccessreviews"}, resource) {
			scope = meta.RESTScopeRoot
		}
		mapper.Add(kind, scope)
	}
	return mapper, nil
}

func (sim *simulator) restartOperator() {
	sim.disturb("the operator restarts")
	sim.stopOperator()
	sim.startOperator()
}

// tick advances the simulation by one second, and fails the test if an invariant is violated.
func (sim *simulator) tick() {
	sim.mu.Unlock()
	time.Sleep(time.Second)
	sim.mu.Lock()
	if sim.decodedVersion != sim.version {
		sim.decodedVersion = sim.version
		for _, c := range sim.clusters {
			sim.readObjects(c)
		}
	}
	for _, c := range sim.clusters {
		sim.runStatefulSet(c)
		sim.runKubelets(c)
		sim.checkStatus(c)
	}
	if sim.t.Failed() {
		sim.t.FailNow()
	}
}

func (sim *simulator) wait(d time.Duration) {
	for range d / time.Second {
		sim.tick()
	}
}

// await waits until a condition holds, and ends the test if that takes longer than limit.
func (sim *simulator) await(what string, limit time.Duration, holds func() bool) {
	sim.t.Helper()
	for deadline := time.Now().Add(limit); !holds(); sim.tick() {
		if time.Now().After(deadline) {
			sim.t.Fatalf("expected within %s: %s", limit, what)
		}
	}
}

func (sim *simulator) note(format string, args ...any) {
	sim.history = append(sim.history, fmt.Sprintf("%8s ", time.Since(sim.began).Truncate(time.Second))+fmt.Sprintf(format, args...))
}

// disturb records the time of a change that the test makes, and adds the change to the history.
func (sim *simulator) disturb(format string, args ...any) {
	sim.disturbedAt = time.Now()
	sim.note("* "+format, args...)
}

func (sim *simulator) beginFault(f fault) {
	if f.err == nil {
		sim.disturb("%s take %s", f.name, f.delay)
	} else {
		sim.disturb("%s get %d after %s: %v", f.name, f.err.ErrStatus.Code, f.delay, f.err)
	}
	sim.fault = &f
}

func (sim *simulator) endFaults() {
	sim.disturb("all faults end")
	sim.fault = nil
	sim.routersUnreachable = false
}

func (sim *simulator) cutOffRouters() {
	sim.disturb("the operator cannot reach the routers")
	sim.routersUnreachable = true
	for _, c := range sim.clusters {
		for _, p := range c.pods {
			p.closeStreams()
		}
	}
}

// crash makes a router exit once. The kubelet restarts the router after a random delay.
func (sim *simulator) crash(p *pod) {
	if p.runs() {
		sim.disturb("the router of %s crashes", p.name)
		p.exit(sim.seconds(2, 40))
	}
}

func (sim *simulator) findPod(matches func(*pod) bool) (*cluster, *pod) {
	for _, c := range sim.clusters {
		if at := slices.IndexFunc(c.pods, matches); at >= 0 {
			return c, c.pods[at]
		}
	}
	return nil, nil
}

// seconds returns a random duration from least to most seconds.
func (sim *simulator) seconds(least, most int) time.Duration {
	return time.Duration(least+sim.IntN(most-least+1)) * time.Second
}

func pick[T any](sim *simulator, choices ...T) T { return choices[sim.IntN(len(choices))] }
