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
	w := newWorld(t)
	login := newLoginServer(t)
	realm := w.realm("realm1", "realm1", "demo")
	realm.Spec.Roles = []v1alpha1.Role{{Name: "user"}}
	realm.Spec.Tokens = []v1alpha1.TokenIssuer{{
		Issuer: login.URL, Audience: "wamp", Role: "user",
		CertificateAuthority: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: login.Certificate().Raw})),
	}}
	w.create(w.cluster("demo", 1), realm)
	published := func() string {
		return w.credentials("demo", v1alpha1.IssuerKeysName)()[realm.Spec.Tokens[0].KeysPlace().Key]
	}
	w.Eventually(published).WithTimeout(patient).Should(ContainSubstring(`"kid":"first"`))
	w.Eventually(w.condition(realm, v1alpha1.ConditionResolvedRefs)).Should(be(metav1.ConditionTrue, "Resolved"))

	login.key.Store("second")
	w.Eventually(published).WithTimeout(patient).Should(And(ContainSubstring(`"kid":"second"`), Not(ContainSubstring("first"))))

	login.down.Store(true)
	w.stop()
	w.startOperator()
	other := w.realm("realm2", "realm2", "demo")
	other.Spec.Roles, other.Spec.Tokens = realm.Spec.Roles, []v1alpha1.TokenIssuer{{Issuer: login.URL + "/missing", Audience: "wamp", Role: "user"}}
	w.create(other)
	w.Eventually(w.condition(other, v1alpha1.ConditionResolvedRefs)).WithTimeout(patient).Should(be(metav1.ConditionFalse, "IssuerNotRead"))
	w.Expect(published()).To(ContainSubstring(`"kid":"second"`))
	w.Eventually(w.condition(realm, v1alpha1.ConditionResolvedRefs)).WithTimeout(patient).Should(be(metav1.ConditionTrue, "IssuerKeysStale"))
}

func TestUnknownKeyMakesTheOperatorReadAgain(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newQuietWorld(t)
	w.readIssuers = time.Hour
	w.startOperator()
	login := newLoginServer(t)
	realm := w.realm("realm1", "realm1", "demo")
	realm.Spec.Tokens = []v1alpha1.TokenIssuer{{
		Issuer: login.URL, Audience: "wamp", RoleClaim: "groups",
		CertificateAuthority: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: login.Certificate().Raw})),
	}}
	w.create(w.cluster("demo", 1), realm)
	w.startPods("demo", 1)
	published := w.credentials("demo", v1alpha1.IssuerKeysName)
	w.Eventually(published).Should(ContainElement(ContainSubstring(`"kid":"first"`)))

	login.key.Store("second")
	w.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.UnknownTokenKeys = map[string]int64{login.URL: 1} })
	w.Eventually(published).Should(ContainElement(ContainSubstring(`"kid":"second"`)))
}

// The keys that are published to the routers verify a ServiceAccount token that the API server has signed.
func TestServiceAccountKeysReachRouters(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	realm := w.realm("realm1", "realm1", "demo")
	realm.Spec.Roles = []v1alpha1.Role{{Name: "user"}}
	realm.Spec.Principals = []v1alpha1.Principal{{AuthID: "billing", Role: "user", ServiceAccount: &v1alpha1.ServiceAccountCredential{Name: "billing"}}}
	account := &corev1.ServiceAccount{ObjectMeta: w.meta("billing")}
	w.create(w.cluster("demo", 1), realm, account)
	var about v1alpha1.ServiceAccountIssuer
	w.Eventually(func() error {
		return json.Unmarshal([]byte(w.credentials("demo", v1alpha1.IssuerKeysName)()[v1alpha1.ServiceAccountKeys().Key]), &about)
	}).WithTimeout(patient).Should(Succeed())
	w.Expect(about.Audience).To(Equal("demo." + w.namespace + ".svc"))

	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{Audiences: []string{about.Audience}}}
	w.Expect(admin.SubResource("token").Create(w.ctx, account, request)).To(Succeed())
	keys := &oidc.StaticKeySet{}
	for _, raw := range about.Keys {
		var key jose.JSONWebKey
		w.Expect(json.Unmarshal(raw, &key)).To(Succeed())
		keys.PublicKeys = append(keys.PublicKeys, key.Key)
	}
	verified, err := oidc.NewVerifier(about.Issuer, keys, &oidc.Config{ClientID: about.Audience, SupportedSigningAlgs: []string{"RS256", "ES256"}}).Verify(w.ctx, request.Status.Token)
	w.Expect(err).NotTo(HaveOccurred())
	w.Expect(verified.Subject).To(Equal(strings.Join([]string{"system:serviceaccount", w.namespace, "billing"}, ":")))
}
