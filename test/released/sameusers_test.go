package released

import (
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

const (
	sameUsers = "  annotations: {wamp-operator.io/same-users: https://a.example https://b.example}\n"
	// issuersRealm has three issuers: the second has the users of the first, and the third has a prefix.
	issuersRealm = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  name: shop
  namespace: shop
` + sameUsers + `spec:
  clusterRef: {name: demo}
  realm: shop
  http: {}
  roles: [{name: user, permissions: [{uri: news, allow: [publish]}]}]
  tokens:
  - {issuer: "https://a.example", audience: wamp, role: user, keysRef: {name: issuer, key: keys}}
  - {issuer: "https://b.example", audience: wamp, role: user, keysRef: {name: issuer, key: keys}}
  - {issuer: "https://c.example", audience: wamp, role: user, keysRef: {name: issuer, key: keys}, authidPrefix: "c:"}
`
)

var issuerKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// A realm admits the same issuers with every combination of releases that an upgrade or a rollback passes through.
// TestSameUsersSurviveThePreviousRelease in controllers/snapshot covers the CRD.
func TestIssuersWithTheSameUsersLogInAcrossReleases(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	unstated := strings.Replace(issuersRealm, sameUsers, "", 1)
	for name, c := range map[string]struct {
		documents string
		serve     func(t *testing.T, folder string) string
		want      string
	}{
		"file, previous router":       {issuersRealm, servePrevious, "a b c"},
		"file, current router":        {issuersRealm, serveCurrent, "a b c"},
		"snapshot, previous router":   {snapshotOf(t, issuersRealm), servePrevious, "a b c"},
		"snapshot, current router":    {snapshotOf(t, issuersRealm), serveCurrent, "a b c"},
		"stored snapshot":             {v1alpha1.SnapshotHeader + "\n---\n" + unstated, serveCurrent, "a b c"}, // 0.15.0 copied no such annotation
		"unstated file":               {unstated, serveCurrent, "a c"},
		"unstated snapshot":           {snapshotOf(t, unstated), serveCurrent, "a c"},
		"unstated snapshot, previous": {snapshotOf(t, unstated), servePrevious, "a c"},
	} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			keys := must.Value(json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: issuerKey.Public()}}}))
			secret := fmt.Sprintf("apiVersion: v1\nkind: Secret\nmetadata: {name: issuer, namespace: shop}\nstringData: {keys: '%s'}\n", keys)
			must.Succeed(t, os.WriteFile(filepath.Join(folder, "secret.yaml"), []byte(secret), 0o600))
			must.Succeed(t, os.WriteFile(filepath.Join(folder, v1alpha1.SnapshotFileName(0)), []byte(c.documents), 0o600))
			address := c.serve(t, folder)
			var admitted []string
			for _, issuer := range []string{"a", "b", "c"} {
				if publishAs(t, address, "https://"+issuer+".example") == http.StatusOK {
					admitted = append(admitted, issuer)
				}
			}
			if got := strings.Join(admitted, " "); got != c.want {
				t.Errorf("the router admits the issuers %q, want %q", got, c.want)
			}
		})
	}
}

// snapshotOf returns the snapshot that the current operator writes for a WampRealm.
func snapshotOf(t *testing.T, manifest string) string {
	var declared v1alpha1.WampRealm
	must.Succeed(t, yaml.UnmarshalStrict([]byte(manifest), &declared))
	cluster := &v1alpha1.WampCluster{Namespace: "shop", Name: "demo"}
	return string(new(snapshot.Compiler).Compile(snapshot.ClusterInfo{Cluster: cluster}, []v1alpha1.WampRealm{declared}, nil, nil).Parts[0])
}

// serveCurrent starts a router for the documents in a folder, and returns its address.
func serveCurrent(t *testing.T, folder string) string {
	dev, err := router.StartDev(router.DevConfig{Replicas: 1, Listen: "127.0.0.1:0", Documents: []string{folder}, Logger: slog.New(slog.DiscardHandler)})
	must.Succeed(t, err)
	t.Cleanup(dev.Close)
	must.Succeed(t, dev.Ready(t.Context()))
	return dev.Routers[0].Address()
}

// servePrevious starts a router of the previous release for the documents in a folder, and returns its address.
func servePrevious(t *testing.T, folder string) string {
	binary, err := previous.Router(t.Context(), root)
	must.Succeed(t, err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must.Succeed(t, err)
	address := listener.Addr().String()
	must.Succeed(t, listener.Close())
	file := filepath.Join(t.TempDir(), "router.yaml")
	const configuration = "apiVersion: wamp-operator.io/v1alpha1\nkind: RouterConfiguration\nlisten: %q\nadmin: {listen: '127.0.0.1:0'}\ndocuments: [%q]\n"
	must.Succeed(t, os.WriteFile(file, fmt.Appendf(nil, configuration, address, folder), 0o600))
	process := exec.CommandContext(t.Context(), binary, "serve", "--config", file)
	process.Stderr = t.Output()
	testproc.StartFor(t, process, testproc.Options{})
	for range 300 {
		if publishAs(t, address, "https://a.example") == http.StatusOK {
			return address
		}
		<-time.After(100 * time.Millisecond)
	}
	t.Fatal("the router of the previous release does not serve the realm")
	return ""
}

// publishAs publishes with the token of an issuer's user 42. It returns the status, or 0 if the router does not answer.
func publishAs(t *testing.T, address, issuer string) int {
	signer := must.Value(jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: issuerKey}, nil))
	claims := jwt.Claims{Issuer: issuer, Subject: "42", Audience: jwt.Audience{"wamp"}, Expiry: jwt.NewNumericDate(time.Now().Add(time.Hour))}
	request := must.Value(http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+address+"/shop/publish/news", strings.NewReader("[]")))
	request.Header.Set("Authorization", "Bearer "+must.Value(jwt.Signed(signer).Claims(claims).Serialize()))
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}
