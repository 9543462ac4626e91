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
	fx := newFixture(t)
	certificate := fx.tlsSecret("example-tls", "example")
	certificate.Type = corev1.SecretTypeTLS
	tickets := map[string]string{"greeter": "ticket of the service", "web": "ticket of the caller", "admin": "ticket of the administrator"}
	fx.create(certificate, &corev1.Secret{ObjectMeta: fx.meta("example-tickets"), StringData: tickets})
	for _, object := range documents(t, filepath.Join("..", "..", "examples", "production.yaml")) {
		fx.Expect(apply(t, object, fx.namespace)).To(Succeed())
	}
	cluster := &v1alpha1.WampCluster{ObjectMeta: fx.meta("example")}
	realm := &v1alpha1.WampRealm{ObjectMeta: fx.meta("example")}
	service := &v1alpha1.WampService{ObjectMeta: fx.meta("greeter")}

	pods := fx.startRealRouters("example")
	fx.Expect(pods.routers).To(HaveLen(3))
	expect := func(o client.Object, kind string, status metav1.ConditionStatus, reason string) {
		t.Helper()
		fx.Eventually(func() (metav1.Condition, error) {
			err := pods.mount()
			return fx.condition(o, kind)(), err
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
		c, err := wamp.Dial(fx.ctx, wamp.Config{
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
		fx.Expect(err).NotTo(HaveOccurred())
		_, err = callee.Register(fx.ctx, "com.example.greet", func(context.Context, *wamp.Invocation) (any, error) {
			return instance, nil
		})
		fx.Expect(err).NotTo(HaveOccurred())
		callees[instance] = callee
	}
	expect(service, v1alpha1.ConditionReady, metav1.ConditionTrue, "Ready")
	expect(service, v1alpha1.ConditionRedundant, metav1.ConditionTrue, "StandbysThere")
	fx.Expect(service.Status.ActiveInstance).To(Equal("one"))

	last := pods.routers[2]
	caller, err := dial(last, wamp.Ticket("web", tickets["web"]), "")
	fx.Expect(err).NotTo(HaveOccurred())
	greet := func(name string) (instance string, err error) {
		result, err := caller.Call(fx.ctx, "com.example.greet", name)
		if err != nil {
			return "", err
		}
		err = result.Decode(&instance)
		return instance, err
	}
	fx.Expect(greet("world")).To(Equal("one"))

	administrator, err := dial(last, wamp.Ticket("admin", tickets["admin"]), "")
	fx.Expect(err).NotTo(HaveOccurred())
	_, err = administrator.Call(fx.ctx, "wamp.session.list")
	fx.Expect(err).NotTo(HaveOccurred(), "the administrator lists the sessions")

	_, err = dial(last, nil, "")
	fx.Expect(err).To(MatchError(ContainSubstring("wamp.error.")), "an anonymous client must be refused")
	_, err = dial(last, wamp.Ticket("web", tickets["greeter"]), "")
	fx.Expect(err).To(MatchError(ContainSubstring("wamp.error.authentication_denied")), "a wrong ticket must be refused")
	_, err = wamp.Dial(fx.ctx, wamp.Config{
		Addresses: []string{fmt.Sprintf("ws://%s/ws", last.Address())},
		Realm:     "realm1",
		Login:     wamp.Ticket("web", tickets["web"]),
	})
	fx.Expect(err).To(HaveOccurred(), "a client without TLS must be refused")

	// The active instance is lost with its router. The other two routers are still a majority.
	callees["one"].Close()
	pods.routers[0].Close()
	fx.Expect(greet("world")).To(Equal("two"))
	fx.Eventually(fx.serviceStatus(service)).Should(HaveField("ActiveInstance", "two"))
	expect(service, v1alpha1.ConditionRedundant, metav1.ConditionFalse, "StandbyMissing")

	_, err = greet(strings.Repeat("x", 1<<20))
	fx.Expect(err).To(HaveOccurred(), "a message above limits.messageSize must be refused")
}
