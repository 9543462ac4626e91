package envtest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// specChoices has, for each part of a spec, the values that it may have besides its default.
var specChoices = [][]string{
	{`pod: {securityContext: {runAsUser: 1000680001}}`, `pod: {securityContext: {fsGroup: 7}}`},
	{
		`pod: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway}]}`,
		`pod: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}]}`,
		`pod: {affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: rack}]}}}`,
	},
	{`pod: {annotations: {traffic.sidecar.istio.io/excludeInboundPorts: "1"}}`, `pod: {annotations: {config.linkerd.io/skip-inbound-ports: ""}}`},
	{`pod: {labels: {istio.io/dataplane-mode: ambient}}`, `pod: {nodeSelector: {disk: ssd}, tolerations: [{key: a}]}`},
	{`pod: {resources: {limits: {memory: 1Gi}}}`, `pod: {env: [{name: GOGC, value: "200"}], priorityClassName: high}`},
	{`image: "example.com/wamp-router:2"`, `imagePullPolicy: Always`, `imagePullSecrets: [{name: registry}]`},
	{`commonMetadata: {labels: {team: shop}}`, `commonMetadata: {annotations: {team: shop}}`},
	{`service: {type: LoadBalancer, externalTrafficPolicy: Local}`, `service: {type: NodePort}`, `service: {port: 80, annotations: {a: b}}`},
	{`listener: {port: 8443}`, `listener: {tls: {secretName: web}}`, `listener: {longPoll: {}}`},
	{`networkPolicy: {mode: None}`, `networkPolicy: {clients: [{podSelector: {}}]}`},
	{`podDisruptionBudget: {mode: None}`},
	{`drainDelay: 5s`, `limits: {connections: 10}`, `egress: {allow: [{host: example.com}]}`},
}

// Editing a WampCluster to a new spec yields the same objects as creating it with that spec. The test installs OpenShift's API
// group, because the pods' user depends on the stored template only there.
func TestEditsLeaveNoTrace(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	install(newFixtureWithoutOperator(t), schema.GroupVersionKind{Group: "security.openshift.io", Version: "v1", Kind: "SecurityContextConstraint"})
	for _, seed := range testrun.Seeds(t, 0, 2, 6) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			testrun.ReplayOnFailure(t, seed)
			testEdits(newFixture(t), rand.New(rand.NewPCG(seed, 4)))
		})
	}
}

func testEdits(fx *fixture, rng *rand.Rand) {
	var clusters []*v1alpha1.WampCluster
	for i := range 4 {
		cluster := fx.cluster(fmt.Sprint("c", i), 0)
		fx.drawSpec(cluster, rng, 0.8)
		fx.create(cluster)
		clusters = append(clusters, cluster)
	}
	fx.awaitObjects(clusters)
	for _, cluster := range clusters {
		before := cluster.DeepCopy()
		fx.drawSpec(cluster, rng, 0.3)
		fx.Expect(admin.Patch(fx.ctx, cluster, client.MergeFrom(before))).To(Succeed())
	}
	fx.awaitObjects(clusters)
	for _, cluster := range clusters {
		fx.awaitReconcile(cluster) // the next reconciliation removes the router configuration of the earlier template
	}
	fx.stop()
	edited := fx.takeOwnedObjects()

	fx.removeOperatorOutput(fx.namespace)
	fx.startOperator()
	fx.awaitObjects(clusters)
	fx.stop()
	compare(fx.t, "after the edit", edited, "without the earlier spec", fx.takeOwnedObjects())
}

// drawSpec gives a WampCluster a random spec with zero replicas. Each part in specChoices is set with the probability share.
func (fx *fixture) drawSpec(cluster *v1alpha1.WampCluster, rng *rand.Rand, share float64) {
	cluster.Spec = v1alpha1.WampClusterSpec{Replicas: new(int32(0))}
	var parts []string
	for _, choices := range specChoices {
		if rng.Float64() < share {
			part := pick(rng, choices...)
			fx.Expect(yaml.UnmarshalStrict([]byte(part), &cluster.Spec)).To(Succeed())
			parts = append(parts, part)
		}
	}
	fx.t.Log(cluster.Name, "gets", strings.Join(parts, "; "))
}

// awaitObjects waits until the operator has applied the specs of WampClusters without routers.
func (fx *fixture) awaitObjects(clusters []*v1alpha1.WampCluster) {
	fx.t.Helper()
	for _, cluster := range clusters {
		cluster.Status = v1alpha1.WampClusterStatus{}
		fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).
			Should(And(be(metav1.ConditionTrue, "ScaledToZero"), HaveField("ObservedGeneration", cluster.Generation)))
	}
}

var (
	// hashedConfig matches the file name that a new router configuration gets while older pods still need router.yaml.
	hashedConfig = regexp.MustCompile(`router-[0-9a-f]+\.yaml`)
	nodePort     = regexp.MustCompile(`(?i)nodePort: \d+`)
)

// takeOwnedObjects deletes the objects of all WampClusters, and returns them without keys and allocated ports.
func (fx *fixture) takeOwnedObjects() map[string]string {
	objects := map[string]string{}
	for _, list := range ownedLists() {
		fx.Expect(admin.List(fx.ctx, list, client.InNamespace(fx.namespace))).To(Succeed())
		for _, object := range items(list) {
			switch object := object.(type) {
			case *corev1.Secret:
				object.Data = nil
			case *corev1.ConfigMap:
				maps.DeleteFunc(object.Data, func(name, content string) bool {
					return hashedConfig.MatchString(name) && content == object.Data[resource.ConfigFile]
				})
			}
			text := hashedConfig.ReplaceAllString(fx.comparableText(object, false), resource.ConfigFile)
			objects[fmt.Sprintf("%T %s", object, object.GetName())] = nodePort.ReplaceAllString(text, "nodePort: allocated")
			fx.Expect(admin.Delete(fx.ctx, object)).To(Succeed())
		}
	}
	return objects
}
