package e2e

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

// mirror is the prefix that the admission webhook adds to router images. No registry serves it, so images must be loaded
// into the nodes.
const mirror = "localhost/mirror/"

// platformPolicies rewrite the routers' images and add a label to their pods, and require the label team on the pods of
// routers and operator. The format arguments are the webhook's URL, its CA bundle, and the two namespaces.
const platformPolicies = `
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: platform, labels: {e2e: platform}}
webhooks:
- name: mirror.example.com
  clientConfig: {url: %[1]q, caBundle: %[2]s}
  sideEffects: None
  admissionReviewVersions: [v1]
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[3]s}}
  rules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [statefulsets]}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: platform, labels: {e2e: platform}}
spec:
  matchConstraints:
    namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: [%[3]s, %[4]s]}]}
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  validations: [{expression: "has(object.metadata.labels) && 'team' in object.metadata.labels", message: a pod needs the label team}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: platform, labels: {e2e: platform}}
spec: {policyName: platform, validationActions: [Deny]}
`

// mutateStatefulSet is the webhook of platformPolicies.
func mutateStatefulSet(w http.ResponseWriter, r *http.Request) {
	var review admissionv1.AdmissionReview
	var set appsv1.StatefulSet
	if json.NewDecoder(r.Body).Decode(&review) != nil || json.Unmarshal(review.Request.Object.Raw, &set) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	image := mirror + strings.TrimPrefix(set.Spec.Template.Spec.Containers[0].Image, mirror)
	patch := fmt.Appendf(nil, `[{"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": %q},
		{"op": "add", "path": "/spec/template/metadata/labels/team", "value": "routers"}]`, image)
	review.Response = &admissionv1.AdmissionResponse{UID: review.Request.UID, Allowed: true, PatchType: new(admissionv1.PatchTypeJSONPatch), Patch: patch}
	_ = json.NewEncoder(w).Encode(review)
}

// enforcePolicies puts platformPolicies into effect until the test ends.
func (s *testCluster) enforcePolicies(t *testing.T, ctx context.Context) {
	t.Helper()
	webhook, authority := tlsServerForPods(t, ctx, http.HandlerFunc(mutateStatefulSet))
	t.Cleanup(webhook.Close)
	t.Cleanup(func() {
		s.kubectl(t, context.WithoutCancel(ctx), "delete", "-l", "e2e=platform",
			"mutatingwebhookconfigurations,validatingadmissionpolicybindings,validatingadmissionpolicies")
	})
	bundle := base64.StdEncoding.EncodeToString([]byte(authority))
	must.Succeed(t, s.Cluster.Apply(ctx, s.namespace, fmt.Sprintf(platformPolicies, webhook.URL, bundle, s.namespace, demo.OperatorNamespace)))
	s.eventually(t, ctx, time.Minute, "a refusal of a pod without the label", func() (bool, string) {
		_, err := s.Cluster.Kubectl(ctx, "run", "unlabeled", "-n", s.namespace, "--image=none", "--dry-run=server")
		return strings.Contains(fmt.Sprint(err), "needs the label team"), fmt.Sprint(err)
	})
}

// copyToMirror builds a router image from program, names it mirror+image, and loads it onto the nodes.
func (s *testCluster) copyToMirror(t *testing.T, ctx context.Context, image, program string) {
	t.Helper()
	repository, tag, _ := strings.Cut(mirror+image, "/wamp-router:")
	dir := t.TempDir()
	out, err := s.Cluster.Command(ctx, "go", "run", "./hack/images", "-out", dir, "-repo", repository, "-tag", tag, "wamp-router="+program).CombinedOutput()
	if err != nil {
		t.Fatalf("building the mirror's copy of %s: %v\n%s", image, err, out)
	}
	_, err = s.Cluster.Kube(ctx, "load", filepath.Join(dir, "wamp-router.tar"))
	must.Succeed(t, err)
}

// underAdmission upgrades from the previous version under a platform team's policies. The new router image reaches the
// mirror only after the upgrade.
func underAdmission(t *testing.T, ctx context.Context, h *harness) {
	h.Step("The previous version, under admission that rewrites images, adds a label and requires it")
	operator, router, err := previous.Images(ctx, h.Cluster.Repo)
	must.Succeed(t, err)
	previousChart, err := previous.Chart(ctx, h.Cluster.Repo)
	must.Succeed(t, err)
	_, err = h.Cluster.Kube(ctx, "load", operator.Archive)
	must.Succeed(t, err)
	uninstall := func() {
		_, err := h.Cluster.Helm(ctx, "uninstall", "-n", demo.OperatorNamespace, demo.Release, "--ignore-not-found", "--wait", "--timeout=60s")
		must.Succeed(t, err)
	}
	uninstall()
	// Delete the WampClusters of earlier steps, which would take part in the operator's trial of the new router image.
	_, err = h.Cluster.Kubectl(ctx, "delete", "wampclusters", "--all", "--all-namespaces", "--cascade=foreground", "--timeout=90s")
	must.Succeed(t, err)
	replicas := map[string]int{"single": 1, "left": 2, "right": 2}
	named := func(cluster string) *testCluster {
		return &testCluster{harness: h, namespace: "wamp-platform", cluster: cluster}
	}
	s := named("single")
	s.resetNamespace(t, ctx)
	s.enforcePolicies(t, ctx)
	s.copyToMirror(t, ctx, router.Ref, filepath.Join(filepath.Dir(router.Archive), "bin", "wamp-router"))
	const team = "commonLabels.team=platform"
	s.helm(t, ctx, previousChart, team)
	for cluster, n := range replicas {
		const manifest = "{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: %s}, spec: {replicas: %d}}"
		must.Succeed(t, s.Cluster.Apply(ctx, s.namespace, "---\n"+fmt.Sprintf(manifest, cluster, n)))
	}
	before := map[string]map[string]string{}
	for cluster, n := range replicas {
		named(cluster).awaitHealthy(t, ctx, n, 90*time.Second)
		before[cluster] = named(cluster).incarnations(t, ctx)
	}
	stopped := func() (n float64) {
		for cluster := range replicas {
			n += countRestarts(before[cluster], named(cluster).incarnations(t, ctx))
		}
		return n
	}
	awaitOperator := func(image string) {
		t.Helper()
		s.awaitOperatorImage(t, ctx, image)
		s.operatorsReady(t, ctx)
		// Wait long enough for an unwanted restart of a router to begin.
		sleep(ctx, 3*time.Second)
	}

	h.Step("helm upgrade with the router image pinned, and back")
	s.helm(t, ctx, "charts/wamp-operator", team, "router.image.tag="+previous.Tag)
	awaitOperator(chartImage(t, h, "wamp-operator"))
	s.helm(t, ctx, previousChart, team)
	awaitOperator(operator.Ref)
	s.record(t, upgradeRestarts, stopped())

	h.Step("helm upgrade with hooks, while the mirror lacks the new router image")
	s.helm(t, ctx, "charts/wamp-operator", team, "cluster.enabled=true", "cluster.spec.replicas=0")
	s.Command("helm test " + demo.Release)
	_, err = h.Cluster.Helm(ctx, "test", demo.Release, "-n", demo.OperatorNamespace, "--timeout=90s")
	must.Succeed(t, err)
	s.eventually(t, ctx, 2*time.Minute, "two WampClusters that wait after a failed trial", func() (bool, string) {
		seen := s.kubectl(t, ctx, "get", "wampclusters", "-o", `jsonpath={.items[*].status.conditions[?(@.type=="Stalled")].reason}`)
		return strings.Count(seen, "ImageTrialFailed") == 2, seen
	})
	if n := stopped(); n != 1 || countRestarts(before[s.cluster], s.incarnations(t, ctx)) != 0 {
		t.Errorf("the missing image stopped %v routers, want exactly one, in a WampCluster with two replicas", n)
	}

	h.Step("The image reaches the mirror")
	image := chartImage(t, h, "wamp-router")
	s.copyToMirror(t, ctx, image, filepath.Join(h.Images.Dir, "bin", "wamp-router"))
	s.eventually(t, ctx, 3*time.Minute, "five ready routers with the image "+mirror+image, func() (bool, string) {
		var pods corev1.PodList
		s.get(t, ctx, "pods", &pods)
		n := 0
		for i := range pods.Items {
			if ready(&pods.Items[i]) && pods.Items[i].Spec.Containers[0].Image == mirror+image {
				n++
			}
		}
		return n == 5, fmt.Sprint(n)
	})
	uninstall()
	_, err = h.Cluster.Kubectl(ctx, "delete", "namespace", s.namespace, "--timeout=90s")
	must.Succeed(t, err)
}
