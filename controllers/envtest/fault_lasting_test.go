package envtest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// The operator never degrades a WampCluster while an API error persists. Any three consecutive seeds together cover all faults. Updates
// that the operator holds back are tested in package simulation.
func TestFaultsThatLast(t *testing.T) {
	t.Parallel()
	for _, seed := range testrun.Seeds(t, 0, seedsForAll, 4*seedsForAll) {
		t.Run(fmt.Sprint("errors/seed=", seed), func(t *testing.T) {
			t.Parallel()
			testrun.ReplayOnFailure(t, seed)
			newLastingFaultFixture(t, seed).editDuringFaults()
		})
	}
}

const seedsForAll = 3

// shareOf returns the elements of list that the current seed covers, in random order.
func shareOf[T any](m *lastingFaultFixture, list []T) (share []T) {
	for _, i := range m.Perm(len(list)) {
		if uint64(i)%seedsForAll == m.faults.seed%seedsForAll {
			share = append(share, list[i])
		}
	}
	return share
}

// lastingFaultFixture is a fixture that checks every request of the operator.
type lastingFaultFixture struct {
	*fixture
	*rand.Rand
	faults *faults
	demo   *v1alpha1.WampCluster
	// hasTicket is set once the routers have the ticket of Secret people.
	hasTicket atomic.Bool
	// mark is a text that is unique to each round. Edits contain it, so that a fault can distinguish edited objects from stored ones.
	mark string
}

const lastingURI = "com.example.add"

func newLastingFaultFixture(t *testing.T, seed uint64) *lastingFaultFixture {
	m := &lastingFaultFixture{fixture: newFixtureWithoutOperator(t), Rand: rand.New(rand.NewPCG(seed, 3)), faults: newFaults(seed)}
	m.faults.checkRequest = m.checkRequest
	m.transport = m.faults.wrap
	// With this long resync period, the operator treats no 403 in the test as permanent.
	m.resync = time.Hour
	m.startOperator()
	m.startKubernetes(lastingURI)
	return m
}

// checkRequest fails the test if a request removes the ticket from the routers' credentials.
func (m *lastingFaultFixture) checkRequest(request *http.Request) {
	if m.hasTicket.Load() && request.Method == http.MethodPatch && strings.HasSuffix(request.URL.Path, "/"+resource.CredentialsName("demo")) {
		var published corev1.Secret
		err := json.Unmarshal([]byte(bodyOf(request)), &published)
		if err != nil || !bytes.Contains(published.Data[resource.CredentialsFile], []byte(`"alice"`)) {
			m.t.Errorf("the operator withdraws a credential (decoding error: %v)", err)
		}
	}
}

func (m *lastingFaultFixture) maybeRestartOperator() {
	if m.IntN(2) == 0 {
		m.t.Log("the operator restarts")
		m.upgradeTo(m.image)
	}
}

// failWrites makes the writes to a path fail: all of them, or only those of this round's edit.
func (m *lastingFaultFixture) failWrites(path string) *lastingFault {
	content := pick(m.Rand, "", m.mark)
	if strings.HasPrefix(path, "/pods/") {
		content = ""
	}
	fault := &lastingFault{err: pick(m.Rand, writeErrors...), matches: func(request *http.Request) bool {
		return request.Method != http.MethodGet && strings.HasSuffix(request.URL.Path, path) && strings.Contains(bodyOf(request), content)
	}}
	m.t.Logf("writes to %s that contain %q get %d: %v", path, content, fault.err.ErrStatus.Code, fault.err)
	m.faults.lasting.Store(fault)
	return fault
}

// failReads makes the reads of a path fail.
func (m *lastingFaultFixture) failReads(path string, err *apierrors.StatusError) *lastingFault {
	fault := &lastingFault{err: err, matches: func(request *http.Request) bool {
		return request.Method == http.MethodGet && strings.HasSuffix(request.URL.Path, path)
	}}
	m.t.Logf("reads of %s get %d", path, err.ErrStatus.Code)
	m.faults.lasting.Store(fault)
	return fault
}

// faultTarget is an object for which requests fail.
type faultTarget struct {
	path string
	// readError is the error for reads. If it is nil, writes fail instead.
	readError *apierrors.StatusError
	// invalid is set instead of path. It is a spec fragment that the CRD admits, but that makes the API server reject an owned object.
	invalid string
	// updates is true if a rolling update must continue although the requests for this object fail.
	updates bool
}

var faultTargets = []faultTarget{
	{path: "/secrets/people", readError: errForbidden, updates: true},
	{path: "/secrets/people", readError: apierrors.NewServiceUnavailable("made up"), updates: true},
	{path: "/secrets/" + resource.GossipSecretName("demo"), readError: errForbidden},
	{path: "/secrets/" + resource.GossipSecretName("demo")},
	{path: "/secrets/" + resource.AdminSecretName("demo")},
	{path: "/secrets/" + resource.KeysCopyName("demo")},
	{path: "/secrets/" + resource.CredentialsName("demo")},
	{path: "/configmaps/" + resource.SnapshotName("demo", 0)},
	{path: "/configmaps/" + resource.ConfigName("demo")},
	{path: "/services/demo", updates: true},
	{path: "/services/" + resource.HeadlessServiceName("demo")},
	{path: "/services/" + resource.PeersServiceName("demo")},
	{path: "/serviceaccounts/" + resource.ServiceAccountName("demo")},
	{path: "/poddisruptionbudgets/" + resource.PodDisruptionBudgetName("demo")},
	{path: "/networkpolicies/" + resource.NetworkPolicyName("demo")},
	{path: "/statefulsets/demo"},
	{path: "/pods/demo-0/eviction"},
	{invalid: `"service":{"annotations":{"not/a/key":"x"}}`, updates: true},
	{invalid: `"commonMetadata":{"labels":{"owner":"shop@example.com"}}`},
}

// editDuringFaults edits all objects of a WampCluster while the requests for one of them fail.
func (m *lastingFaultFixture) editDuringFaults() {
	m.demo = m.cluster("demo", 1)
	people := &corev1.Secret{ObjectMeta: m.meta("people"), StringData: map[string]string{"alice": "ticket"}}
	realm := m.principals("realm1", "realm1", "demo", map[string]v1alpha1.SecretKeyReference{"alice": {Name: "people", Key: "alice"}})
	procedure := m.procedure("add", lastingURI, "demo", v1alpha1.InvokeFirst)
	m.create(people, realm, procedure)
	m.startClusters(m.demo)
	m.Eventually(m.credentials("demo", "people")).Should(HaveKey("alice"))
	m.hasTicket.Store(true)
	service := &corev1.Service{ObjectMeta: m.meta("demo")}
	m.patch(service, `{"metadata":{"annotations":{"theirs":"x"}},"spec":{"externalIPs":["192.0.2.8"]}}`)
	m.patch(m.set("demo")(), `{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Delete"}}}`)

	for round, target := range shareOf(m, faultTargets) {
		m.mark = fmt.Sprint("round-", round)
		before := m.routerUIDs(m.demo)["demo-0"]
		met := m.beginFault(target)
		m.patch(people, fmt.Sprintf(`{"metadata":{"labels":{"edit":%q}}}`, m.mark))
		m.patch(m.demo, fmt.Sprintf(`{"spec":{"commonMetadata":{"labels":{"edit":%q}}}}`, m.mark))
		m.Eventually(met).Should(BeTrue(), "the operator must send a request that hits the fault")
		m.maybeRestartOperator()
		m.expectStatusFollowsCallees(procedure)
		m.Expect(admin.Get(m.ctx, m.key("demo"), service)).To(Succeed())
		m.Expect(service).To(And(HaveField("Spec.ExternalIPs", HaveLen(1)), HaveField("Annotations", HaveKey("theirs"))), "the fields of other managers must be kept")
		m.Expect(m.set("demo")().Spec.PersistentVolumeClaimRetentionPolicy.WhenScaled).To(BeEquivalentTo("Delete"), "the fields of other managers must be kept")
		if target.updates {
			m.Eventually(m.routerUIDs).WithArguments(m.demo).ShouldNot(ContainElement(before), func() string {
				return "the update must continue: " + m.statusOf(m.demo)()
			})
		}

		m.faults.lasting.Store(nil)
		m.patch(m.demo, fmt.Sprintf(`{"spec":{"commonMetadata":{"labels":{"owner":null}},"service":{"annotations":{"not/a/key":null,"after":%q}}}}`, m.mark))
		m.ready(m.demo)
	}
}

// beginFault makes the requests for a target fail. The returned function reports whether one of them has failed yet.
func (m *lastingFaultFixture) beginFault(target faultTarget) func() bool {
	switch {
	case target.readError != nil:
		return m.failReads(target.path, target.readError).met.Load
	case target.invalid == "":
		return m.failWrites(target.path).met.Load
	}
	m.t.Log("the spec gets", target.invalid)
	m.patch(m.demo, `{"spec":{`+target.invalid+`}}`)
	return func() bool { return m.condition(m.demo, v1alpha1.ConditionReady)().Reason == "Refused" }
}

// expectStatusFollowsCallees removes and restores the callee of a procedure, and checks that the status shows both changes.
func (m *lastingFaultFixture) expectStatusFollowsCallees(procedure *v1alpha1.WampProcedure) {
	available := func() metav1.Condition {
		m.routers.of("demo-0").register(m.calleesOf("demo", lastingURI, []string{"demo-0"}))
		return m.condition(procedure, v1alpha1.ConditionAvailable)()
	}
	m.gone.Store("demo "+lastingURI, true)
	m.Eventually(available).Should(HaveField("Reason", "NoCallee"), "the status follows the callees")
	m.gone.Clear()
	m.Eventually(available).Should(HaveField("Reason", "CalleeRegistered"), "the status follows the callees")
}
