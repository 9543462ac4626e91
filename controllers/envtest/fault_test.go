package envtest

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// API faults during users' changes have no lasting effect. Once the faults end, the objects equal those that a fresh operator writes
// without faults. The subtest "walk" makes random changes for a while. The subtest "last" makes one change at a time, and injects faults
// into every step of the operator's reaction, including the last.
//
// OPERATOR_LOG=1 shows the operator's log.
func TestFaults(t *testing.T) {
	t.Parallel()
	// The subtests mostly wait, so more of them run at once than there are processors.
	const atOnce = 4
	room := make(chan struct{}, atOnce)
	var running sync.WaitGroup
	for _, seed := range testrun.Seeds(t, 0, 1, 2) {
		for _, kind := range []struct {
			name string
			run  func(*testing.T, uint64)
		}{{"last", testLastFaults}, {"walk", testFaults}} {
			room <- struct{}{}
			running.Go(func() {
				defer func() { <-room }()
				t.Run(fmt.Sprintf("%s/seed=%d", kind.name, seed), func(t *testing.T) {
					testrun.ReplayOnFailure(t, seed)
					kind.run(t, seed)
				})
			})
		}
	}
	running.Wait()
}

func testFaults(t *testing.T, seed uint64) {
	other := newNamespace(t, map[string]string{"team": "a"})
	fx, f := newFixtureWithoutOperator(t), newFaults(seed)
	fx.transport = f.wrap
	// No periodic resync occurs during the test, so the operator has to notice and retry each failure.
	fx.resync = 10 * time.Minute
	fx.startOperator(other)
	k := fx.startKubernetes(walkURIs...)
	users := &randomEditor{fixture: fx, Rand: rand.New(rand.NewPCG(seed, 1)), other: other}
	t.Cleanup(func() {
		t.Logf("seed %d: %s", seed, f)
		if t.Failed() {
			t.Logf("what users did:\n%s", strings.Join(users.did, "\n"))
		}
	})

	began := time.Now()
	f.on.Store(true)
	fx.create(fx.cluster("a", 2), fx.cluster("b", 1), fx.realm("realm0", "realm1", "a"), fx.realm("realm1", "realm1", "b"))
	for range 4 {
		users.walk(testrun.ByLevel(3, 3, 10))
		switch users.IntN(3) {
		case 0: // the API server is down for a while
			f.down.Store(true)
			users.walk(2)
			f.down.Store(false)
		case 1: // the operator restarts
			fx.stop()
			users.walk(2)
			f.on.Store(false) // the operator needs API discovery to succeed before it starts
			fx.startOperator(other)
			f.on.Store(true)
		}
	}
	// Make the final changes under more faults. If the operator loses one of them, no later change can hide the loss.
	f.hard.Store(true)
	users.touchAll()
	<-time.After(2 * time.Second)
	f.on.Store(false)
	walked := time.Since(began)
	got := fx.awaitStableOutput(other)
	calm := time.Since(began)

	fx.stop()
	k.stop()
	fx.removeOperatorOutput(other)
	fx.transport = nil
	fx.startOperator(other)
	fx.startKubernetes(walkURIs...)
	want := fx.awaitStableOutput(other)
	t.Logf("walked %s, calm after %s, compared after %s", walked, calm, time.Since(began))
	compareWithRebuilt(t, got, want)
}

// removeOperatorOutput removes all objects and statuses that the operator wrote. It keeps the Secrets, whose content is generated only once.
func (fx *fixture) removeOperatorOutput(other string) {
	fx.t.Helper()
	for _, list := range ownedLists() {
		if _, secrets := list.(*corev1.SecretList); secrets {
			continue
		}
		fx.Expect(admin.List(fx.ctx, list, client.InNamespace(fx.namespace))).To(Succeed())
		for _, o := range items(list) {
			if metav1.GetControllerOf(o) != nil {
				fx.Expect(client.IgnoreNotFound(admin.Delete(fx.ctx, o, client.GracePeriodSeconds(0)))).To(Succeed())
			}
		}
	}
	for _, namespace := range []string{fx.namespace, other} {
		for _, list := range userLists() {
			fx.Expect(admin.List(fx.ctx, list, client.InNamespace(namespace))).To(Succeed())
			for _, o := range items(list) {
				switch o := o.(type) {
				case *v1alpha1.WampCluster:
					o.Status = v1alpha1.WampClusterStatus{}
				case *v1alpha1.WampRealm:
					o.Status = v1alpha1.WampRealmStatus{}
				case *v1alpha1.WampProcedure:
					o.Status = v1alpha1.WampProcedureStatus{}
				}
				fx.Expect(admin.Status().Update(fx.ctx, o)).To(Succeed())
			}
		}
	}
}

func userLists() []client.ObjectList {
	return []client.ObjectList{&v1alpha1.WampClusterList{}, &v1alpha1.WampRealmList{}, &v1alpha1.WampProcedureList{}}
}

// awaitStableOutput waits until the operator's objects and statuses have stopped changing, and returns them.
func (fx *fixture) awaitStableOutput(other string) map[string]string {
	fx.t.Helper()
	// The quiet period must exceed the 5 s after which the operator retries a name that is taken.
	const calm, limit = 6 * time.Second, 3 * eventuallyTimeout
	last, since := fx.operatorOutput(other), time.Now()
	for begin := time.Now(); time.Since(since) < calm; {
		if time.Since(begin) > limit {
			fx.t.Fatalf("the operator's objects are still changing after %s", limit)
		}
		<-time.After(time.Second) // poll rarely, because each poll takes twenty list requests
		if now := fx.operatorOutput(other); !maps.Equal(now, last) {
			last, since = now, time.Now()
		}
	}
	return last
}

// operatorOutput returns all objects and statuses that the operator wrote, by kind and name. It omits the values that differ
// between runs: versions, times, addresses and random keys.
func (fx *fixture) operatorOutput(other string) map[string]string {
	fx.t.Helper()
	out := map[string]string{}
	for _, namespace := range []string{fx.namespace, other} {
		for _, list := range append(ownedLists(), userLists()...) {
			fx.Expect(admin.List(fx.ctx, list, client.InNamespace(namespace))).To(Succeed())
			for _, o := range items(list) {
				if user := isUserKind(o); user || metav1.GetControllerOf(o) != nil {
					out[fmt.Sprintf("%T %s", o, client.ObjectKeyFromObject(o))] = fx.comparableText(o, user)
				}
			}
		}
	}
	return out
}

func isUserKind(o client.Object) bool {
	switch o.(type) {
	case *v1alpha1.WampCluster, *v1alpha1.WampRealm, *v1alpha1.WampProcedure:
		return true
	}
	return false
}

func (fx *fixture) comparableText(o client.Object, user bool) string {
	fx.t.Helper()
	data, err := json.Marshal(o)
	fx.Expect(err).NotTo(HaveOccurred())
	var m map[string]any
	fx.Expect(json.Unmarshal(data, &m)).To(Succeed())
	meta := m["metadata"].(map[string]any)
	for _, name := range []string{"resourceVersion", "uid", "generation", "creationTimestamp", "managedFields"} {
		delete(meta, name)
	}
	if !user {
		delete(m, "status")
	}
	// Remove the values that Kubernetes allocates for a Service.
	if spec, ok := m["spec"].(map[string]any); ok {
		for _, name := range []string{"clusterIP", "clusterIPs"} {
			if spec[name] != "None" {
				delete(spec, name)
			}
		}
	}
	if files, ok := m["data"].(map[string]any); ok {
		// Mask the Service's address in the peers file, because it differs between runs.
		if peers, ok := files[v1alpha1.RouterPeersFile].(string); ok {
			files[v1alpha1.RouterPeersFile] = regexp.MustCompile(`[0-9.]+:7946`).ReplaceAllString(peers, "ADDRESS:7946")
		}
	}
	if status, ok := m["status"].(map[string]any); ok {
		conditions, _ := status["conditions"].([]any)
		for _, c := range conditions {
			dropTimes(c.(map[string]any))
		}
	}
	out, err := yaml.Marshal(m)
	fx.Expect(err).NotTo(HaveOccurred())
	return string(out)
}

var waitingForReference = regexp.MustCompile(`^Waiting up to \d+ minutes for another object\. `)

// dropTimes removes the parts of a condition that depend on its age. A missing reference becomes Stalled after a timeout that only slow
// runs reach. The message names the cause either way.
func dropTimes(condition map[string]any) {
	delete(condition, "lastTransitionTime")
	message, _ := condition["message"].(string)
	if condition["type"] == v1alpha1.ConditionStalled && (condition["status"] == "True" || waitingForReference.MatchString(message)) {
		condition["message"] = waitingForReference.ReplaceAllString(message, "")
		delete(condition, "status")
		delete(condition, "reason")
	}
}

func both[K comparable, V any](a, b map[K]V) func(yield func(K, V) bool) {
	return func(yield func(K, V) bool) {
		for _, m := range []map[K]V{a, b} {
			for key, value := range m {
				if !yield(key, value) {
					return
				}
			}
		}
	}
}

func indent(text string) string {
	return "  " + strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n  ")
}
