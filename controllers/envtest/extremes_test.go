package envtest

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/schemas/schematest"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// someFields returns a sample of the fields that have extreme values, or all such fields at the long test level.
func someFields(fields []schematest.Field) (some []schematest.Field) {
	fields = slices.DeleteFunc(fields, func(f schematest.Field) bool { return len(schematest.Extremes(f)) == 0 })
	for group := range slices.Chunk(fields, testrun.ByLevel(12, 12, 1)) {
		some = append(some, group[0])
	}
	return some
}

// extremes stores objects that have an extreme value in one field.
type extremes struct {
	*fixture
	// count is used to give each object a unique name. stored describes each admitted object, by name.
	count  int
	stored map[string]string
}

// No extreme value that the API server admits keeps the operator from serving other objects, or from starting.
func TestExtremesAffectOneObject(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	e := &extremes{fixture: newFixtureWithoutOperator(t), stored: map[string]string{}}
	e.resync = eventuallyTimeout
	e.create(e.cluster("demo", 0), e.realm("realm1", "realm1", "demo"))
	e.startOperator()
	for _, kind := range schematest.Kinds {
		e.storeSpecs(kind)
	}
	e.expectServed("running")
	for _, kind := range schematest.Kinds {
		e.Eventually(e.unobserved(kind)).Should(BeEmpty())
	}

	e.stop()
	for _, kind := range schematest.Kinds {
		e.storeStatuses(kind)
	}
	e.startOperator()
	e.expectServed("restarted")
	t.Logf("the API server has admitted %d of %d values", len(e.stored), e.count)
}

// storeSpecs creates an object for each extreme value in a kind's spec that the API server admits.
func (e *extremes) storeSpecs(kind string) {
	examples := schematest.Examples(e.t, filepath.Join("..", ".."), kind)
	for _, field := range someFields(schematest.Fields(kind)) {
		values := schematest.Extremes(field)
		isText := field.Schema().Type == "string" && len(values) <= 2
		// Skip the strings in spec.pod, which the operator only copies. Each WampCluster is expensive, because it owns a dozen objects.
		if isText && strings.HasPrefix(field.String(), "spec.pod.") {
			continue
		}
		example := schematest.SortByPathDepth(examples, field)[0]
		if small := example.TrimmedTo(field); admin.Create(e.ctx, e.object(e.attached(small, field)), client.DryRunAll) == nil {
			example = small
		}
		for _, value := range values {
			object := e.object(e.attached(example, field).With(field, value))
			e.note(object, field, value, admin.Create(e.ctx, object))
		}
	}
}

// storeStatuses writes each extreme value, other than strings, that the API server admits in a kind's status.
func (e *extremes) storeStatuses(kind string) {
	example := schematest.Examples(e.t, filepath.Join("..", ".."), kind)[0]
	for _, field := range someFields(schematest.StatusFields(kind)) {
		values := schematest.Extremes(field)
		if len(values) <= 2 {
			continue
		}
		for _, value := range values {
			object := e.object(e.attached(example.TrimmedTo(field), field))
			e.create(object)
			status := schematest.Document{}.With(field, value).JSON()
			status = bytes.ReplaceAll(status, []byte(`ime":"a"`), []byte(`ime":"2030-01-01T00:00:00Z"`))
			e.note(object, field, value, admin.Status().Patch(e.ctx, object, client.RawPatch(types.MergePatchType, status)))
		}
	}
}

// attached returns a copy of example that refers to the WampCluster demo and conflicts with no other object.
func (e *extremes) attached(example schematest.Document, field schematest.Field) schematest.Document {
	document := schematest.Clone(example)
	spec := document["spec"].(map[string]any)
	if document["kind"] == v1alpha1.KindWampCluster {
		return document
	}
	unique := fmt.Sprint("extreme", e.count)
	spec["clusterRef"] = map[string]any{"name": "demo"}
	spec["realm"] = "realm1"
	switch document["kind"] {
	case v1alpha1.KindWampRealm:
		spec["realm"] = unique
	case v1alpha1.KindWampProcedure:
		spec["uri"] = fmt.Sprint(unique, ".", spec["uri"])
	case v1alpha1.KindWampService:
		for _, entry := range spec["procedures"].([]any) {
			procedure := entry.(map[string]any)
			procedure["uri"] = fmt.Sprint(unique, ".", procedure["uri"])
		}
	}
	if spec["tokens"] != nil || strings.HasPrefix(field.String(), "spec.tokens") {
		// Refer to a missing cluster, so that the operator sends no requests to the token issuers.
		spec["clusterRef"] = map[string]any{"name": "absent"}
	}
	return document
}

// object returns a document as an object with a new name.
func (e *extremes) object(document schematest.Document) *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	e.Expect(object.UnmarshalJSON(document.JSON())).To(Succeed())
	object.Object["metadata"] = map[string]any{"name": fmt.Sprint("extreme", e.count, "x"), "namespace": e.namespace}
	return object
}

// note records an object if the API server has admitted its value. Any error other than Invalid fails the test.
func (e *extremes) note(object client.Object, field schematest.Field, value any, err error) {
	e.count++
	if err == nil {
		e.stored[object.GetName()] = fmt.Sprintf("%v is %.40q", field, fmt.Sprint(value))
	} else if !apierrors.IsInvalid(err) {
		e.t.Fatalf("setting %v to %.40q returned %v, want success or an Invalid error", field, fmt.Sprint(value), err)
	}
}

// unobserved polls the stored objects of a kind that have no status from the operator.
func (e *extremes) unobserved(kind string) func() ([]string, error) {
	return func() (without []string, err error) {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(kind + "List"))
		err = admin.List(e.ctx, list, client.InNamespace(e.namespace))
		for _, object := range list.Items {
			observed, _, _ := unstructured.NestedInt64(object.Object, "status", "observedGeneration")
			if observed != object.GetGeneration() {
				without = append(without, e.stored[object.GetName()])
			}
		}
		return without, err
	}
}

// expectServed creates an ordinary object of each kind, and waits until the operator has reconciled all of them.
func (e *extremes) expectServed(name string) {
	cluster := e.cluster(name, 0)
	realm := e.realm(name, name, "demo")
	procedure := e.procedure(name, name+".add", "demo", v1alpha1.InvokeFirst)
	service := e.wampService(name, name+".service.")
	e.create(cluster, realm, procedure, service)
	e.Eventually(e.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	for _, object := range []client.Object{realm, procedure, service} {
		e.Eventually(e.condition(object, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
	}
	e.Eventually(func() string { return string(bytes.Join(e.parts("demo"), nil)) }).Should(ContainSubstring(name + ".service."))
}

func TestLargeNumberStallsItsClusterAndKeepsItsRouters(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes()
	cluster := fx.cluster("demo", 1)
	fx.startClusters(cluster)
	routers := fx.routerUIDs(cluster)
	template := fx.template("demo")

	const spread = `{"spec":{"pod":{"topologySpreadConstraints":[{"maxSkew":5000000000,"topologyKey":"zone","whenUnsatisfiable":"ScheduleAnyway"}]}}}`
	err := admin.Patch(fx.ctx, cluster, client.RawPatch(types.MergePatchType, []byte(spread)))
	says := "spec.pod.topologySpreadConstraints[0].maxSkew is 5000000000"
	if apierrors.IsInvalid(err) {
		// Newer API servers reject the large number, so use an invalid quantity, which stalls the WampCluster in the same way.
		const limit = `{"spec":{"pod":{"resources":{"limits":{"cpu":"1e1.5"}}}}}`
		says = `spec.pod.resources.limits.cpu is "1e1.5"`
		err = admin.Patch(fx.ctx, cluster, client.RawPatch(types.MergePatchType, []byte(limit)))
	}
	fx.Expect(err).NotTo(HaveOccurred())
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionStalled)).Should(And(be(metav1.ConditionTrue, "Refused"),
		HaveField("Message", HavePrefix(says))))
	fx.Expect(fx.template("demo")).To(Equal(template))

	fx.patch(cluster, `{"spec":{"pod":null}}`)
	fx.ready(cluster)
	fx.Expect(fx.routerUIDs(cluster)).To(Equal(routers))
}
