package envtest

import (
	"fmt"
	"net/http"
	"strings"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/ssa"
)

// pullErrors are the reasons with which a kubelet reports an image that it cannot get (pkg/kubelet/images).
var pullErrors = []string{
	"ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull", "ImageInspectError", "RegistryUnavailable", "SignatureValidationFailed",
}

// updateHold is a cause for which the successor of a router would not start.
type updateHold struct {
	// reason is that of the condition Progressing.
	reason string
	// begin creates the cause, and returns the edit of the spec as JSON without the braces.
	begin func(*moments) string
	// end, if set, removes the cause after the edit has been reverted.
	end func(*moments)
}

var updateHolds = []updateHold{
	{reason: "NoRoom", begin: func(*moments) string { return `"pod":{"priorityClassName":"missing"}` }},
	{reason: "NoRoom", begin: func(m *moments) string { return m.refuseSuccessor(pick(m.Rand, writeErrors...)) }},
	{reason: "NoRoom", begin: func(m *moments) string {
		return m.refuseSuccessor(statusError(http.StatusInternalServerError, "", "insufficient quota to match these scopes: [made up]"))
	}},
	{reason: "RouterBroken", begin: func(m *moments) string { return fmt.Sprintf(`"image":%q`, unpulledImage+pick(m.Rand, pullErrors...)) }},
	{reason: "RouterBroken", begin: func(*moments) string { return fmt.Sprintf(`"image":%q`, rejectedImage) }},
	{reason: "Refused", begin: func(*moments) string { return `"tracing":{"endpoint":"https://${COLLECTOR}"}` }},
	{
		reason: "CertificateInvalid",
		begin: func(m *moments) string {
			m.patch(&corev1.Secret{ObjectMeta: m.meta("web")}, `{"stringData":{"tls.crt":"junk"}}`)
			return m.markedTemplate()
		},
		end: func(m *moments) { m.Expect(admin.Update(m.ctx, m.tlsSecret("web"))).To(Succeed()) },
	},
	{
		reason: "ImageTrialFailed",
		begin: func(m *moments) string {
			first := m.cluster("first", 1)
			m.startClusters(first)
			m.upgradeTo(unpulledImage + pick(m.Rand, pullErrors...))
			m.Eventually(m.imagesOf("first", 1)).Should(ContainElement(m.image))
			return `"image":null`
		},
	},
}

// markedTemplate returns an edit that puts m.mark into the pod template.
func (m *moments) markedTemplate() string {
	return fmt.Sprintf(`"pod":{"labels":{"edit":%q}}`, m.mark)
}

// refuseSuccessor returns an edit whose pods the API server answers with an error.
func (m *moments) refuseSuccessor(err *apierrors.StatusError) string {
	m.t.Logf("new pods get %d: %v", err.ErrStatus.Code, err)
	mark := m.mark
	m.faults.lasting.Store(&lastingFault{err: err, matches: func(request *http.Request) bool {
		return strings.HasSuffix(request.URL.Path, "/pods") && strings.Contains(bodyOf(request), mark)
	}})
	return m.markedTemplate()
}

// routerMishaps are the states of an unready router that its kubelet may bring back.
var routerMishaps = []string{
	`"state":{"running":{}}`,
	`"state":{"terminated":{"exitCode":137,"reason":"OOMKilled"}}`,
	`"state":{"waiting":{"reason":"CrashLoopBackOff"}},"restartCount":5,"lastState":{"terminated":{"exitCode":2}}`,
	`"state":{"waiting":{"reason":"ErrImagePull"}},"restartCount":1,"lastState":{"terminated":{"exitCode":2}}`,
}

// setRouter writes the readiness of a pod and the status of its router, as a kubelet does.
func (m *moments) setRouter(pod string, ready corev1.ConditionStatus, container string) {
	m.t.Helper()
	patch := fmt.Appendf(nil, `{"status":{"conditions":[{"type":"Ready","status":%q,"reason":"Probed"}],"containerStatuses":[{"name":%q,%s}]}}`,
		ready, resource.ContainerName, container)
	m.Expect(admin.Status().Patch(m.ctx, &corev1.Pod{ObjectMeta: m.meta(pod)}, client.RawPatch(types.MergePatchType, patch))).To(Succeed())
}

// awaitStatus waits until the operator has finished a pass for the current spec with a field of the status at a value.
func (m *moments) awaitStatus(name string, value int) {
	m.t.Helper()
	m.Eventually(func() (v1alpha1.WampClusterStatus, error) {
		var current v1alpha1.WampCluster
		err := admin.Get(m.ctx, m.key("demo"), &current)
		return current.Status, err
	}).Should(And(HaveField("ObservedGeneration", m.demo.Generation), HaveField(name, BeEquivalentTo(value))))
}

// playHolds makes routers unready while an update is held. At the end, an update without a hold replaces them.
func (m *moments) playHolds() {
	pods := []string{"demo-0", "demo-1", "demo-2"}[:2+m.IntN(2)]
	m.demo = m.cluster("demo", int32(len(pods)))
	m.demo.Spec.Image = routerImage
	m.demo.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: "web"}
	m.create(m.tlsSecret("web"))
	m.startClusters(m.demo)
	set := m.set("demo")()
	m.create(&appsv1.ControllerRevision{ObjectMeta: m.meta(set.Status.UpdateRevision), Data: *ssa.Convert[runtime.RawExtension](set)})

	for round, hold := range shareOf(m, updateHolds) {
		m.mark = fmt.Sprint("round-", round)
		kept := pods
		if hold.reason == "RouterBroken" { // only a new pod shows this cause
			kept = pods[:len(pods)-1]
		}
		m.playHold(hold, kept)
	}

	for _, pod := range pods {
		m.setRouter(pod, corev1.ConditionFalse, pick(m.Rand, routerMishaps...))
	}
	m.patch(m.demo, fmt.Sprintf(`{"spec":{"image":%q}}`, nextImage))
	m.awaitImage(nextImage, m.demo)
}

func (m *moments) playHold(hold updateHold, kept []string) {
	for _, pod := range kept {
		m.kept.Store(pod, true)
	}
	edit := hold.begin(m)
	m.t.Logf("%s holds the edit %s; the default image is %q", hold.reason, edit, m.image)
	m.patch(m.demo, `{"spec":{`+edit+`}}`)
	m.Eventually(m.condition(m.demo, v1alpha1.ConditionProgressing)).Should(HaveField("Reason", hold.reason))
	m.maybeRestartOperator()
	for earlier, i := range m.Perm(len(kept)) {
		mishap := pick(m.Rand, routerMishaps...)
		m.t.Logf("%s becomes unready with %s", kept[i], mishap)
		m.setRouter(kept[i], corev1.ConditionFalse, mishap)
		m.awaitStatus("ReadyReplicas", len(kept)-earlier-1)
	}
	for _, pod := range kept {
		m.setRouter(pod, corev1.ConditionTrue, `"state":{"running":{}}`)
	}

	m.patch(m.demo, fmt.Sprintf(`{"spec":{"image":%q,"pod":null,"tracing":null}}`, routerImage))
	m.awaitStatus("UpdatedReplicas", int(*m.demo.Spec.Replicas))
	m.faults.lasting.Store(nil)
	if hold.end != nil {
		hold.end(m)
	}
	m.ready(m.demo)
	m.kept.Clear()
}
