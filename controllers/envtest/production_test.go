package envtest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	wamp "github.com/wamp-operator/wamp-operator/router/client"
)

// The manifest of docs/production.md works as that page describes. The API server accepts it, real routers run with
// the files that the operator writes for it, and the operator reads their state.
func TestManifestForProduction(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	certificate := w.tlsSecret("example-tls", "example")
	certificate.Type = corev1.SecretTypeTLS
	tickets := map[string]string{"greeter": "ticket of the service", "web": "ticket of the caller", "admin": "ticket of the administrator"}
	w.create(certificate, &corev1.Secret{ObjectMeta: w.meta("example-tickets"), StringData: tickets})
	for _, object := range documents(t, filepath.Join("..", "..", "examples", "production.yaml")) {
		w.Expect(apply(t, object, w.namespace)).To(Succeed())
	}
	cluster := &v1alpha1.WampCluster{ObjectMeta: w.meta("example")}
	realm := &v1alpha1.WampRealm{ObjectMeta: w.meta("example")}
	service := &v1alpha1.WampService{ObjectMeta: w.meta("greeter")}

	pods := w.startRealRouters("example")
	w.Expect(pods.routers).To(HaveLen(3))
	expect := func(o client.Object, kind string, status metav1.ConditionStatus, reason string) {
		t.Helper()
		w.Eventually(func() (metav1.Condition, error) {
			err := pods.mount()
			return w.condition(o, kind)(), err
		}).Should(be(status, reason), "condition %s of %T", kind, o)
	}
	expect(realm, v1alpha1.ConditionReady, metav1.ConditionTrue, "Ready")
	expect(realm, v1alpha1.ConditionResolvedRefs, metav1.ConditionTrue, "Resolved")
	expect(service, v1alpha1.ConditionProgrammed, metav1.ConditionTrue, "Programmed")
	expect(service, v1alpha1.ConditionReady, metav1.ConditionFalse, "NoCallee")
	expect(cluster, v1alpha1.ConditionReady, metav1.ConditionTrue, "Ready")
	expect(cluster, v1alpha1.ConditionConsistent, metav1.ConditionTrue, "Agreed")

	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(certificate.Data[corev1.TLSCertKey])
	dial := func(at *router.Router, login *wamp.Login, instance string) (*wamp.Client, error) {
		c, err := wamp.Dial(w.ctx, wamp.Config{
			Addresses: []string{"wss://" + at.Address() + "/ws"},
			TLS:       &tls.Config{RootCAs: authorities, ServerName: "example"},
			Realm:     "realm1",
			Login:     login,
			Instance:  instance,
		})
		if err == nil {
			t.Cleanup(c.Close)
		}
		return c, err
	}
	callees := map[string]*wamp.Client{}
	for i, instance := range []string{"one", "two"} {
		callee, err := dial(pods.routers[i], wamp.Ticket("greeter", tickets["greeter"]), instance)
		w.Expect(err).NotTo(HaveOccurred())
		_, err = callee.Register(w.ctx, "com.example.greet", func(context.Context, *wamp.Invocation) (any, error) {
			return instance, nil
		})
		w.Expect(err).NotTo(HaveOccurred())
		callees[instance] = callee
	}
	expect(service, v1alpha1.ConditionReady, metav1.ConditionTrue, "Ready")
	expect(service, v1alpha1.ConditionRedundant, metav1.ConditionTrue, "StandbysThere")
	w.Expect(service.Status.ActiveInstance).To(Equal("one"))

	last := pods.routers[2]
	caller, err := dial(last, wamp.Ticket("web", tickets["web"]), "")
	w.Expect(err).NotTo(HaveOccurred())
	greet := func(name string) (instance string, err error) {
		result, err := caller.Call(w.ctx, "com.example.greet", name)
		if err != nil {
			return "", err
		}
		err = result.Decode(&instance)
		return instance, err
	}
	w.Expect(greet("world")).To(Equal("one"))

	administrator, err := dial(last, wamp.Ticket("admin", tickets["admin"]), "")
	w.Expect(err).NotTo(HaveOccurred())
	_, err = administrator.Call(w.ctx, "wamp.session.list")
	w.Expect(err).NotTo(HaveOccurred(), "the administrator lists the sessions")

	_, err = dial(last, nil, "")
	w.Expect(err).To(MatchError(ContainSubstring("wamp.error.")), "an anonymous client must be refused")
	_, err = dial(last, wamp.Ticket("web", tickets["greeter"]), "")
	w.Expect(err).To(MatchError(ContainSubstring("wamp.error.authentication_denied")), "a wrong ticket must be refused")
	_, err = wamp.Dial(w.ctx, wamp.Config{
		Addresses: []string{fmt.Sprintf("ws://%s/ws", last.Address())},
		Realm:     "realm1",
		Login:     wamp.Ticket("web", tickets["web"]),
	})
	w.Expect(err).To(HaveOccurred(), "a client without TLS must be refused")

	// The active instance is lost with its router. The other two routers are still a majority.
	callees["one"].Close()
	pods.routers[0].Close()
	w.Expect(greet("world")).To(Equal("two"))
	w.Eventually(w.serviceStatus(service)).Should(HaveField("ActiveInstance", "two"))
	expect(service, v1alpha1.ConditionRedundant, metav1.ConditionFalse, "StandbyMissing")

	_, err = greet(strings.Repeat("x", 1<<20))
	w.Expect(err).To(HaveOccurred(), "a message above limits.messageSize must be refused")
}
