package calls_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const narrow = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: narrow}
spec:
  clusterRef: {name: demo}
  realm: realm1
  anonymous: {role: guest}
  roles:
  - name: guest
    permissions:
    - {uri: com.example., match: prefix, allow: [register]}
    - {uri: com.example.secret., match: prefix, allow: [call]}
    - {uri: org.example, allow: [register]}
`

// A pattern registration is refused if the pattern matches any URI that the role may not register.
func TestPatternIsRefusedWhereOneOfItsURIsIs(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "realm.yaml")
	if err := os.WriteFile(file, []byte(narrow), 0o600); err != nil {
		t.Fatal(err)
	}
	dev := suite.Start(t, 1, func(c *router.DevConfig) { c.Documents = []string{file} })
	c := suite.Join(t, dev, 0)
	for _, test := range []struct{ uri, match, want string }{
		{"com.example.open.", "prefix", ""},
		{"com.example.open..x", "wildcard", ""},
		{"com.example.", "prefix", wamp.ErrNotAuthorized},
		{"com.example.s", "prefix", wamp.ErrNotAuthorized},
		{"com.example..x", "wildcard", wamp.ErrNotAuthorized},
		{"com.example..", "wildcard", wamp.ErrNotAuthorized},
		{"org.example", "exact", ""},
		{"org.example", "prefix", wamp.ErrNotAuthorized},
		{"org.", "prefix", wamp.ErrNotAuthorized},
	} {
		if _, err := c.Register(test.uri, map[string]any{"match": test.match}, nil); wamptest.URI(err) != test.want {
			t.Errorf("registering the %s pattern %s: got error %v, want %q", test.match, test.uri, err, test.want)
		}
	}
}

const privatePart = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: demo}
  realm: realm1
  anonymous: {role: web}
  roles:
  - name: web
    permissions:
    - {uri: com.shop., match: prefix, allow: [call, register, publish, subscribe]}
    - {uri: com.shop..private, match: wildcard, allow: []}
`

// A wildcard permission can deny URIs that a prefix permission allows, for every action and at every replica.
func TestWildcardPermissionTakesAway(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "realm.yaml")
	if err := os.WriteFile(file, []byte(privatePart), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, replicas := range []int{1, 3} {
		dev := suite.Start(t, replicas, func(c *router.DevConfig) { c.Documents = []string{file} })
		for i := range replicas {
			c := suite.Join(t, dev, i)
			for uri, want := range map[string]string{"com.shop.hr.public": "", "com.shop.hr.private": wamp.ErrNotAuthorized} {
				_, registering := c.Register(uri, map[string]any{"invoke": "roundrobin"}, nil)
				_, subscribing := c.Subscribe(uri, nil)
				if got := wamptest.URI(registering); got != want {
					t.Errorf("replica %d of %d: registering %s: got error %v, want %v", i, replicas, uri, registering, want)
				}
				if got := wamptest.URI(subscribing); got != want {
					t.Errorf("replica %d of %d: subscribing to %s: got error %v, want %v", i, replicas, uri, subscribing, want)
				}
			}
			if _, err := c.Call("com.shop.hr.private", nil); wamptest.URI(err) != wamp.ErrNotAuthorized {
				t.Errorf("replica %d of %d: calling a denied URI: got error %v, want %v", i, replicas, err, wamp.ErrNotAuthorized)
			}
		}
	}
}
