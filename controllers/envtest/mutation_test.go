package envtest

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admission/v1"
	registrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/ssa"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// mirror is the prefix that the mutating webhook adds to images.
const mirror = "mirror.example.com/"

func pointToMirror(template *corev1.PodTemplateSpec) {
	router := &template.Spec.Containers[0]
	router.Image = mirror + strings.TrimPrefix(router.Image, mirror)
}

// mutateTemplates installs a webhook that changes the template of each StatefulSet in the world's namespace, and adds a
// label to it. It returns when the webhook is in effect.
func (w *world) mutateTemplates(change func(*corev1.PodTemplateSpec)) {
	w.t.Helper()
	server := httptest.NewTLSServer(http.HandlerFunc(func(out http.ResponseWriter, request *http.Request) {
		var review admissionv1.AdmissionReview
		var set appsv1.StatefulSet
		if json.NewDecoder(request.Body).Decode(&review) != nil || json.Unmarshal(review.Request.Object.Raw, &set) != nil {
			out.WriteHeader(http.StatusBadRequest)
			return
		}
		set.Spec.Template.Labels["team"] = "platform"
		change(&set.Spec.Template)
		patch, _ := json.Marshal([]any{map[string]any{"op": "replace", "path": "/spec/template", "value": set.Spec.Template}})
		review.Response = &admissionv1.AdmissionResponse{UID: review.Request.UID, Allowed: true, PatchType: new(admissionv1.PatchTypeJSONPatch), Patch: patch}
		_ = json.NewEncoder(out).Encode(review)
	}))
	w.t.Cleanup(server.Close)
	webhook := parsed[registrationv1.MutatingWebhookConfiguration](w, fmt.Sprintf(`
metadata: {name: %[1]s}
webhooks:
- name: policy.example.com
  clientConfig: {url: %[2]q}
  sideEffects: None
  timeoutSeconds: 30
  admissionReviewVersions: [v1]
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}
  rules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [statefulsets]}]`, w.namespace, server.URL))
	webhook.Webhooks[0].ClientConfig.CABundle = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	w.create(&webhook)
	w.Eventually(func() (map[string]string, error) {
		set := ssa.Convert[appsv1.StatefulSet](resource.StatefulSet(w.cluster("probe", 0), routerImage, 1))
		set.OwnerReferences = nil
		err := admin.Create(w.ctx, set, client.DryRunAll)
		return set.Spec.Template.Labels, err
	}).Should(HaveKey("team"))
}

// asOfAnEarlierRelease removes from a StatefulSet the annotation that the operators before 0.10.0 do not write.
func (w *world) asOfAnEarlierRelease(cluster string) {
	w.patch(w.set(cluster)(), `{"metadata":{"annotations":{"wamp-operator.io/applied":null}}}`)
}

// awaitPass waits until the operator has applied the objects of a WampCluster once more.
func (w *world) awaitPass(cluster *v1alpha1.WampCluster) {
	w.t.Helper()
	w.patch(cluster, fmt.Sprintf(`{"spec":{"service":{"annotations":{"after":"%d"}}}}`, cluster.Generation))
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(HaveField("ObservedGeneration", cluster.Generation))
}

func TestTrialRunsWhereAdmissionRewritesImages(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.mutateTemplates(pointToMirror)
	w.startKubernetes()
	alone := w.cluster("alone", 1)
	tried := w.cluster("tried", 2)
	w.startClusters(alone, tried)
	before := map[*v1alpha1.WampCluster]map[string]types.UID{alone: w.routerUIDs(alone), tried: w.routerUIDs(tried)}
	upgradeFromEarlierRelease := func(image string) {
		w.stop()
		for cluster := range before {
			w.asOfAnEarlierRelease(cluster.Name)
			w.patch(w.set(cluster.Name)(), fmt.Sprintf(`{"metadata":{"annotations":{"wamp-operator.io/images":"{\"served\":[\"%s\"]}"}}}`, mirror+routerImage))
		}
		w.upgradeTo(image)
	}

	upgradeFromEarlierRelease(routerImage)
	for cluster, routers := range before {
		w.awaitPass(cluster)
		w.ready(cluster)
		w.Expect(w.routerUIDs(cluster)).To(Equal(routers))
	}

	upgradeFromEarlierRelease(brokenImage)
	held := be(metav1.ConditionTrue, "ImageTrialFailed")
	w.Eventually(w.condition(alone, v1alpha1.ConditionStalled)).Should(held)
	w.Expect(w.routerUIDs(alone)).To(Equal(before[alone]))

	// A router that became ready with a manually edited image is no proof that the default image works.
	w.stop()
	w.patch(w.set("tried")(), fmt.Sprintf(`{"spec":{"template":{"spec":{"containers":%s}}}}`, withImage(w, w.template("tried"), "by-hand")))
	w.Eventually(func() bool { set := w.set("tried")(); return set.Status.ObservedGeneration == set.Generation }).Should(BeTrue())
	w.deletePod("tried-1")
	w.Eventually(w.imagesOf("tried", 2)).Should(HaveKeyWithValue("tried-1", mirror+"by-hand"))
	w.Eventually(w.readyPods("tried", 2)).Should(HaveLen(2))
	w.startOperator()
	w.awaitPass(tried)
	w.Expect(w.set("tried")().Annotations["wamp-operator.io/images"]).NotTo(MatchRegexp(`"served":\[[^]]*` + brokenImage))

	w.upgradeTo(nextImage)
	w.awaitImage(mirror+nextImage, alone, tried)
}

// withImage returns the containers of a template as JSON, with another image.
func withImage(w *world, template corev1.PodTemplateSpec, image string) []byte {
	template.Spec.Containers[0].Image = image
	text, err := json.Marshal(template.Spec.Containers)
	w.Expect(err).NotTo(HaveOccurred())
	return text
}

// The operator keeps applying the same pod template, however an admission webhook has mutated the stored one.
func TestMutationIsNoReasonForAnotherTemplate(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, change := range map[string]func(*corev1.PodTemplateSpec){
		"image": pointToMirror,
		"annotation for sidecars": func(template *corev1.PodTemplateSpec) {
			delete(template.Annotations, "traffic.sidecar.istio.io/excludeOutboundPorts")
		},
		"source of a volume": func(template *corev1.PodTemplateSpec) {
			for _, volume := range template.Spec.Volumes {
				if volume.Name == resource.DocumentsVolume && volume.Projected.Sources[0].DownwardAPI == nil {
					added := corev1.VolumeProjection{DownwardAPI: &corev1.DownwardAPIProjection{}}
					volume.Projected.Sources = append([]corev1.VolumeProjection{added}, volume.Projected.Sources...)
				}
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.mutateTemplates(change)
			cluster := w.cluster("demo", 0)
			w.create(cluster)
			w.Eventually(w.set("demo")).ShouldNot(BeNil())
			w.upgradeTo(routerImage)
			w.awaitPass(cluster)
			w.Expect(w.set("demo")().Generation).To(BeEquivalentTo(1))
		})
	}
}
