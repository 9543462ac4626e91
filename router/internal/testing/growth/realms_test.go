package growth

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// realmLoad is a test case that measures one event on a single router, whose WampRealms grow with the size of the run.
type realmLoad struct {
	name string
	// n is the size of the smaller of the two runs.
	n     int
	limit bound
	// documents returns the WampRealms for a size.
	documents func(size int) string
	// prepare does the unmeasured setup, and returns the function to measure.
	prepare func(t *testing.T, c *routertest.Cluster, size int) (event func())
}

var realmLoads = []realmLoad{
	{"reload of realms with sessions", 20, linear, manyRealms(""), prepareReload("")},
	{"reload of realms with authorizers", 20, linear, manyRealms(withAuthorizer), prepareReload(withAuthorizer)},
	{"wildcard permissions", mostPermissions / scale, constant, manyWildcards("app", ""), prepareMessages},
	{"wildcard permissions with a placeholder", mostPermissions / scale, constant, manyWildcards("{authid}", ""), prepareMessages},
	{"wildcard permissions beside an authorizer", mostPermissions / scale, constant, manyWildcards("app", withAuthorizer), prepareMessages},
}

const (
	withAuthorizer = "authorizer: {procedure: app.authorize}, "
	// mostPermissions is just below the maximum number of permissions of a role.
	mostPermissions = 120
)

func TestGrowthOfRealms(t *testing.T) {
	if testing.CoverMode() != "atomic" {
		t.Skip("needs the coverage counters: make test-growth")
	}
	for i, l := range realmLoads {
		if i%*parts != *part {
			continue
		}
		t.Run(l.name, func(t *testing.T) {
			r := result{size: scale * l.n}
			r.small = l.measure(t, l.n)
			r.large = l.measure(t, r.size)
			t.Logf("%d blocks at n = %d, %d at %d", r.small.total(), l.n, r.large.total(), r.size)
			for b := range r.large.blocks {
				if r.exceeds(b, l.limit) {
					t.Errorf("a block exceeds %s: %s", l.limit.name, r.describe(t, b))
				}
			}
		})
	}
}

func (l realmLoad) measure(t *testing.T, size int) (counted work) {
	routertest.Run(t, routertest.Config{Documents: l.documents(size)}, func(t *testing.T, c *routertest.Cluster) {
		event := l.prepare(t, c, size)
		synctest.Wait()
		counted = count(t, func() {
			event()
			synctest.Wait()
		})
	})
	return counted
}

// realmDocument returns a WampRealm whose clients all have the role with the given fields. A client is anonymous, or is
// ann with the ticket annsTicket.
func realmDocument(name, role string) string {
	return fmt.Sprintf(`
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: %[1]s}
spec:
  clusterRef: {name: test}
  realm: %[1]s
  anonymous: {role: all}
  principals: [{authid: ann, role: all, ticket: {secretRef: {name: tickets, key: ann}}}]
  roles: [{name: all, %[2]s}]
`, name, role)
}

const (
	annsTicket = "the ticket of ann"
	tickets    = `
apiVersion: v1
kind: Secret
metadata: {name: tickets}
stringData: {ann: ` + annsTicket + `}
`
)

func tenantRealm(i int) string { return fmt.Sprint("tenant", i) }

// manyRealms returns documents with size realms, whose role has the given fields.
func manyRealms(fields string) func(size int) string {
	return func(size int) string {
		var documents strings.Builder
		documents.WriteString(tickets)
		for i := range size {
			documents.WriteString(realmDocument(tenantRealm(i), fields+"permissions: [{uri: app., match: prefix, allow: [call]}]"))
		}
		return documents.String()
	}
}

// prepareReload opens two sessions in each realm of manyRealms. The event is a reload that adds a realm.
func prepareReload(fields string) func(*testing.T, *routertest.Cluster, int) func() {
	return func(t *testing.T, c *routertest.Cluster, size int) func() {
		for i := range 2 * size {
			hello := wamptest.Hello(tenantRealm(i/2), wamp.MessagePack)
			if _, err := wamptest.Enter(t, c.Dial(0, wamp.MessagePack), hello, nil); err != nil {
				t.Fatal(err)
			}
		}
		documents := manyRealms(fields)(size + 1)
		return func() {
			c.Declare(documents)
			time.Sleep(time.Second) // Include the background check of the authorizers' answers in the measurement.
		}
	}
}

// manyWildcards returns a generator of a realm whose role has the given fields and size wildcard permissions. Their
// first URI component is first. One more permission, the least specific, allows the URIs of prepareMessages.
func manyWildcards(first, fields string) func(size int) string {
	return func(size int) string {
		var permissions strings.Builder
		for i := range size {
			fmt.Fprintf(&permissions, "{uri: '%s.area%d..get', match: wildcard, allow: [call]}, ", first, i)
		}
		permissions.WriteString("{uri: app.orders.., match: wildcard, allow: [call, register, publish, subscribe]}")
		return tickets + realmDocument(routertest.Realm, fields+"permissions: ["+permissions.String()+"]")
	}
}

// prepareMessages returns an event in which the user ann calls and publishes. The URIs alternate, so that a cache of
// the last URI cannot hide the cost of matching.
func prepareMessages(t *testing.T, c *routertest.Cluster, _ int) func() {
	hello := wamptest.HelloWith(routertest.Realm, wamp.MessagePack, map[string]any{"authid": "ann", "authmethods": []any{"ticket"}})
	ann, err := wamptest.Enter(t, c.Dial(0, wamp.MessagePack), hello, func(*wamptest.Message) *wamp.Message {
		return &wamp.Message{Type: wamp.Authenticate, Text: annsTicket}
	})
	must.Succeed(t, err)
	_, err = ann.Register("app.orders.eu.place", nil, func(m *wamptest.Message) { ann.Yield(m) })
	must.Succeed(t, err)
	return func() {
		for i := range 10 {
			_, err = ann.Call("app.orders.eu.place")
			must.Succeed(t, err)
			_, err = ann.Publish(fmt.Sprintf("app.orders.shop%d.placed", i), nil)
			must.Succeed(t, err)
		}
	}
}
