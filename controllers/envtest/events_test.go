package envtest

import (
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// events polls the events about an object. Each is formatted as its type, reason, action and related pod.
func (fx *fixture) events(o client.Object, kind string) func() []string {
	return func() (out []string) {
		var list eventsv1.EventList
		fx.Expect(admin.List(fx.ctx, &list, client.InNamespace(o.GetNamespace()))).To(Succeed())
		for _, e := range list.Items {
			if e.Regarding.Kind != kind || e.Regarding.UID != o.GetUID() {
				continue
			}
			fx.Expect(e.ReportingController).To(Equal("wamp-operator"))
			fx.Expect(e.Note).NotTo(BeEmpty())
			text := strings.Join([]string{e.Type, e.Reason, e.Action}, " ")
			if e.Related != nil {
				text += " " + e.Related.Kind + "/" + e.Related.Name
			}
			if e.Series != nil {
				text += " again"
			}
			out = append(out, text)
		}
		slices.Sort(out)
		return out
	}
}

// notes returns the notes of an object's events with the given reason.
func (fx *fixture) notes(o client.Object, reason string) (out []string) {
	var list eventsv1.EventList
	fx.Expect(admin.List(fx.ctx, &list, client.InNamespace(o.GetNamespace()))).To(Succeed())
	for _, e := range list.Items {
		if e.Regarding.UID == o.GetUID() && e.Reason == reason {
			out = append(out, e.Note)
		}
	}
	return out
}

// Each status transition of each kind causes one event, and a restarted operator repeats none. An event about an action on a
// pod names that pod.
func TestEventsTellOfTransitions(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes("com.example.add")
	cluster, realm := fx.cluster("demo", 2), fx.realm("realm1", "realm1", "demo")
	younger := fx.realm("younger", "realm1", "demo")
	p := fx.procedure("p", "com.example.add", "demo", v1alpha1.InvokeFirst)
	orphan := fx.procedure("orphan", "com.example.orphan", "nobody", v1alpha1.InvokeFirst)
	fx.create(cluster, realm, p, orphan)
	fx.ready(cluster)
	fx.Eventually(fx.condition(p, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.Eventually(fx.condition(realm, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.create(younger)

	fx.Eventually(fx.events(cluster, "WampCluster")).Should(ContainElement("Normal Ready Observe"))
	fx.Eventually(fx.events(realm, "WampRealm")).Should(ContainElement("Normal Ready Observe"))
	fx.Eventually(fx.events(p, "WampProcedure")).Should(ContainElement("Normal Ready Observe"))
	fx.Eventually(fx.events(orphan, "WampProcedure")).Should(Equal([]string{"Warning ClusterNotFound Accept"}))
	fx.Eventually(fx.events(younger, "WampRealm")).Should(Equal([]string{"Warning Conflict Stall"}))

	// Neither further reconciliations nor a restarted operator emit more events.
	reported := map[client.Object][]string{}
	kinds := map[client.Object]string{cluster: "WampCluster", realm: "WampRealm", younger: "WampRealm", p: "WampProcedure", orphan: "WampProcedure"}
	fx.Consistently(func() int { return len(fx.events(p, "WampProcedure")()) }).WithTimeout(time.Second).Should(Equal(len(fx.events(p, "WampProcedure")())))
	for o, kind := range kinds {
		reported[o] = fx.events(o, kind)()
	}
	connects := func() int { f := fx.routers.of("demo-0"); f.mu.Lock(); defer f.mu.Unlock(); return f.connects }
	n := connects()
	fx.stop()
	fx.startOperator()
	fx.Eventually(connects).Should(BeNumerically(">", n))
	fx.Consistently(func(g Gomega) {
		for o, kind := range kinds {
			g.Expect(fx.events(o, kind)()).To(Equal(reported[o]), "%s %s", kind, o.GetName())
		}
	}).WithTimeout(2 * time.Second).Should(Succeed())

	fx.patch(cluster, `{"spec":{"image":"example.com/wamp-router:2"}}`)
	fx.Eventually(fx.events(cluster, "WampCluster")).Should(And(
		ContainElement("Normal DrainingRouter Drain Pod/demo-1"), ContainElement("Normal DrainingRouter Drain Pod/demo-0")))
}
