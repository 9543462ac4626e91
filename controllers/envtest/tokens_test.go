package envtest

import (
	"crypto/ed25519"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	. "github.com/onsi/gomega"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// loginServer is an OpenID Connect issuer with one key, whose id can be changed.
type loginServer struct {
	*httptest.Server
	key  atomic.Value // holds the ID of the current key, a string
	down atomic.Bool
}

func newLoginServer(t *testing.T) *loginServer {
	t.Helper()
	l := &loginServer{}
	l.key.Store("first")
	l.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if l.down.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		var answer any = map[string]string{"issuer": l.URL, "jwks_uri": l.URL + "/keys"}
		if r.URL.Path == "/keys" {
			id := l.key.Load().(string)
			seed := make([]byte, ed25519.SeedSize)
			copy(seed, id)
			answer = jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: ed25519.NewKeyFromSeed(seed).Public(), KeyID: id}}}
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(answer)
	}))
	t.Cleanup(l.Close)
	return l
}

// The keys of token issuers are published to the routers, including rotated keys. They stay published while the issuer is down,
// even across an operator restart.
func TestIssuerKeysReachRouters(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	login := newLoginServer(t)
	realm := fx.realm("realm1", "realm1", "demo")
	realm.Spec.Roles = []v1alpha1.Role{{Name: "user"}}
	realm.Spec.Tokens = []v1alpha1.TokenIssuer{{
		Issuer: login.URL, Audience: "wamp", Role: "user",
		CertificateAuthority: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: login.Certificate().Raw})),
	}}
	fx.create(fx.cluster("demo", 1), realm)
	published := func() string {
		return fx.credentials("demo", v1alpha1.IssuerKeysName)()[realm.Spec.Tokens[0].KeysPlace().Key]
	}
	fx.Eventually(published).WithTimeout(eventuallyTimeout).Should(ContainSubstring(`"kid":"first"`))
	fx.Eventually(fx.condition(realm, v1alpha1.ConditionResolvedRefs)).Should(be(metav1.ConditionTrue, "Resolved"))

	login.key.Store("second")
	fx.Eventually(published).WithTimeout(eventuallyTimeout).Should(And(ContainSubstring(`"kid":"second"`), Not(ContainSubstring("first"))))

	login.down.Store(true)
	fx.stop()
	fx.startOperator()
	other := fx.realm("realm2", "realm2", "demo")
	other.Spec.Roles, other.Spec.Tokens = realm.Spec.Roles, []v1alpha1.TokenIssuer{{Issuer: login.URL + "/missing", Audience: "wamp", Role: "user"}}
	fx.create(other)
	fx.Eventually(fx.condition(other, v1alpha1.ConditionResolvedRefs)).WithTimeout(eventuallyTimeout).Should(be(metav1.ConditionFalse, "IssuerNotRead"))
	fx.Expect(published()).To(ContainSubstring(`"kid":"second"`))
	fx.Eventually(fx.condition(realm, v1alpha1.ConditionResolvedRefs)).WithTimeout(eventuallyTimeout).Should(be(metav1.ConditionTrue, "IssuerKeysStale"))
}

func TestUnknownKeyMakesTheOperatorReadAgain(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	fx.readIssuers = time.Hour
	fx.startOperator()
	login := newLoginServer(t)
	realm := fx.realm("realm1", "realm1", "demo")
	realm.Spec.Tokens = []v1alpha1.TokenIssuer{{
		Issuer: login.URL, Audience: "wamp", RoleClaim: "groups",
		CertificateAuthority: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: login.Certificate().Raw})),
	}}
	fx.create(fx.cluster("demo", 1), realm)
	fx.startPods("demo", 1)
	published := fx.credentials("demo", v1alpha1.IssuerKeysName)
	fx.Eventually(published).Should(ContainElement(ContainSubstring(`"kid":"first"`)))

	login.key.Store("second")
	fx.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.UnknownTokenKeys = map[string]int64{login.URL: 1} })
	fx.Eventually(published).Should(ContainElement(ContainSubstring(`"kid":"second"`)))
}

// The keys that are published to the routers verify a ServiceAccount token that the API server has signed.
func TestServiceAccountKeysReachRouters(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	realm := fx.realm("realm1", "realm1", "demo")
	realm.Spec.Roles = []v1alpha1.Role{{Name: "user"}}
	realm.Spec.Principals = []v1alpha1.Principal{{AuthID: "billing", Role: "user", ServiceAccount: &v1alpha1.ServiceAccountCredential{Name: "billing"}}}
	account := &corev1.ServiceAccount{ObjectMeta: fx.meta("billing")}
	fx.create(fx.cluster("demo", 1), realm, account)
	var about v1alpha1.ServiceAccountIssuer
	fx.Eventually(func() error {
		return json.Unmarshal([]byte(fx.credentials("demo", v1alpha1.IssuerKeysName)()[v1alpha1.ServiceAccountKeys().Key]), &about)
	}).WithTimeout(eventuallyTimeout).Should(Succeed())
	fx.Expect(about.Audience).To(Equal("demo." + fx.namespace + ".svc"))

	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{Audiences: []string{about.Audience}}}
	fx.Expect(admin.SubResource("token").Create(fx.ctx, account, request)).To(Succeed())
	keys := &oidc.StaticKeySet{}
	for _, raw := range about.Keys {
		var key jose.JSONWebKey
		fx.Expect(json.Unmarshal(raw, &key)).To(Succeed())
		keys.PublicKeys = append(keys.PublicKeys, key.Key)
	}
	verified, err := oidc.NewVerifier(about.Issuer, keys, &oidc.Config{ClientID: about.Audience, SupportedSigningAlgs: []string{"RS256", "ES256"}}).Verify(fx.ctx, request.Status.Token)
	fx.Expect(err).NotTo(HaveOccurred())
	fx.Expect(verified.Subject).To(Equal(strings.Join([]string{"system:serviceaccount", fx.namespace, "billing"}, ":")))
}
