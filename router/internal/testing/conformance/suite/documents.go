package suite

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Declaration returns a WampProcedure for URI. Each element of spec is one line of YAML, such as "invoke: first".
func Declaration(spec ...string) string {
	return strings.Replace(ProcedureYAML("single", "Override"), "  invoke: single\n", "  "+strings.Join(spec, "\n  ")+"\n", 1)
}

// Declared runs a test on one replica and on three, which serve realm1 and the documents in content. The test can call rewrite to
// replace content and wait until all replicas have loaded the change.
func Declared(t *testing.T, content string, test func(t *testing.T, dev *router.Dev, rewrite func(string))) {
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d replicas", replicas), func(t *testing.T) {
			docs := filepath.Join(t.TempDir(), "docs.yaml")
			write := func(content string) {
				if err := os.WriteFile(docs+".next", []byte(RealmYAML("realm1", Everything)+content), 0o600); err != nil {
					t.Fatal(err)
				}
				if err := os.Rename(docs+".next", docs); err != nil {
					t.Fatal(err)
				}
			}
			write(content)
			dev := Start(t, replicas, func(c *router.DevConfig) { c.Documents = []string{docs} })
			test(t, dev, func(content string) {
				before := dev.Routers[0].State().Documents.Hash
				write(content)
				for _, r := range dev.Routers {
					Eventually(t, "the documents served", func() bool { return r.State().Documents.Hash != before })
				}
			})
		})
	}
}

const OpenButForKill = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: dev}
  realm: realm1
  anonymous: {role: guest}
  roles:
  - name: guest
    permissions:
    - {uri: "", match: prefix, allow: [call, register, publish, subscribe]}
    - {uri: wamp.session.kill, match: prefix, allow: []}
`

// Documents returns an option for Start that makes the replicas serve the YAML documents in content.
func Documents(t *testing.T, content string) func(*router.DevConfig) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "docs.yaml")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return func(c *router.DevConfig) { c.Documents = []string{path} }
}

// RecheckYAML returns a realm whose first permission allows a guest everything. The given permissions follow, and can deny some
// URIs.
func RecheckYAML(permissions ...string) string {
	content := RealmYAML("realm1", Everything)
	for _, p := range permissions {
		content = strings.Replace(content, "---\n", "        - "+p+"\n---\n", 1)
	}
	return content
}

const realmDocument = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: REALM}
spec:
  clusterRef: {name: dev}
  realm: REALM
  anonymous: {role: guest}
  http: {}
  roles:
    - name: guest
      permissions:
        - {uri: "", match: prefix, allow: [ALLOW]}
---
`

const procedureDocument = `apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: whoami}
spec:
  clusterRef: {name: dev}
  realm: realm1
  uri: com.example.whoami
  invoke: INVOKE
  enforcement: ENFORCEMENT
---
`

func RealmYAML(name, allow string) string {
	return strings.NewReplacer("REALM", name, "ALLOW", allow).Replace(realmDocument)
}

func ProcedureYAML(invoke, enforcement string) string {
	return strings.NewReplacer("INVOKE", invoke, "ENFORCEMENT", enforcement).Replace(procedureDocument)
}

// Served is a single replica together with the file of documents that it watches.
type Served struct {
	T      *testing.T
	Path   string
	Router *router.Router
}

func Serve(t *testing.T, content string) *Served {
	t.Helper()
	s := &Served{T: t, Path: filepath.Join(t.TempDir(), "docs.yaml")}
	s.Write(content)
	dev := Start(t, 1, func(c *router.DevConfig) { c.Documents = []string{filepath.Dir(s.Path)} })
	s.Router = dev.Routers[0]
	return s
}

func (s *Served) Write(content string) {
	s.T.Helper()
	next := s.Path + ".next"
	if err := os.WriteFile(next, []byte(content), 0o600); err != nil {
		s.T.Fatal(err)
	}
	if err := os.Rename(next, s.Path); err != nil {
		s.T.Fatal(err)
	}
}

// Rewrite replaces the documents and waits until the replica's state reflects the change.
func (s *Served) Rewrite(content string) {
	s.T.Helper()
	before := s.Router.State().Documents
	s.Write(content)
	Eventually(s.T, "the new documents seen", func() bool { return !reflect.DeepEqual(s.Router.State().Documents, before) })
}

func (s *Served) Join(realm string) (*wamptest.Client, error) {
	s.T.Helper()
	return wamptest.TryJoin(s.T, RawSocket(s.Router), realm, wamp.MessagePack)
}

const Everything = "call, register, publish, subscribe"

func WithDocument(t testing.TB, text string) func(*router.DevConfig) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "realm.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return func(c *router.DevConfig) { c.Documents = []string{path} }
}
