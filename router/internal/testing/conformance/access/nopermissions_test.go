package access_test

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"maps"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The tests in this file check that a role without permissions can neither learn nor change anything. They read the procedures,
// topics, arguments and routes to try from the router's source, so new ones are covered automatically.

const routerSource = "../../.."

// eachNode calls visit for each AST node of the non-test Go files in the given directories.
func eachNode(t *testing.T, visit func(ast.Node), folders ...string) {
	t.Helper()
	for _, folder := range folders {
		files, _ := filepath.Glob(filepath.Join(routerSource, folder, "*.go"))
		if len(files) == 0 {
			t.Fatalf("no source in %s", folder)
		}
		for _, name := range files {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for n := range ast.Preorder(file) {
				visit(n)
			}
		}
	}
}

func stringLiteral(n ast.Node) string {
	literal, ok := n.(*ast.BasicLit)
	if !ok || literal.Kind != token.STRING {
		return ""
	}
	text, _ := strconv.Unquote(literal.Value)
	return text
}

var metaURI = regexp.MustCompile(`^wamp\.[a-z_]+(\.[a-z_]+)+$`)

// metaURIs returns the router's own procedures and topics.
func metaURIs(t *testing.T) []string {
	found := map[string]bool{}
	eachNode(t, func(n ast.Node) {
		uri := stringLiteral(n)
		if metaURI.MatchString(uri) && !strings.HasPrefix(uri, "wamp.error.") && !strings.HasPrefix(uri, "wamp.close.") {
			found[uri] = true
		}
	}, "meta", "dealer", "broker", "../../internal/wampext")
	if !found["wamp.session.kill"] || !found["wamp.session.on_join"] || !found["wamp.service.lease"] {
		t.Fatalf("parsing the router's source found the meta URIs %v, but some known ones are missing", found)
	}
	return slices.Sorted(maps.Keys(found))
}

// metaKeywords returns the names that meta procedures read as strings or ids, from calls such as a.str(0, "authid").
func metaKeywords(t *testing.T) []string {
	found := map[string]bool{}
	eachNode(t, func(n ast.Node) {
		call, ok := n.(*ast.CallExpr)
		if !ok || len(call.Args) < 2 || stringLiteral(call.Args[1]) == "" {
			return
		}
		method, ok := call.Fun.(*ast.SelectorExpr)
		if ok && (method.Sel.Name == "str" || method.Sel.Name == "id") {
			found[stringLiteral(call.Args[1])] = true
		}
	}, "meta")
	if !found["service"] || !found["registration"] {
		t.Fatalf("parsing the router's source found the keywords %v, want service and registration among them", found)
	}
	return slices.Sorted(maps.Keys(found))
}

// httpOperations returns the names of the HTTP API's operations, which it reads from the source of package httpapi.
func httpOperations(t *testing.T) (operations []string) {
	eachNode(t, func(n ast.Node) {
		variable, ok := n.(*ast.ValueSpec)
		if ok && variable.Names[0].Name == "operations" {
			for _, element := range variable.Values[0].(*ast.CompositeLit).Elts {
				operations = append(operations, stringLiteral(element.(*ast.KeyValueExpr).Key))
			}
		}
	}, "httpapi")
	if !slices.Contains(operations, "call") {
		t.Fatalf("parsing the router's source found the operations %v, want call among them", operations)
	}
	return operations
}

var guardedDocuments = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1, namespace: payments}
spec:
  clusterRef: {name: test}
  realm: realm1
  procedureNamespaces: [elsewhere]
  http: {}
  anonymous: {role: guest}
  eventHistory: [{uri: com.billing.news}]
  principals: [{authid: backoffice, role: operators, ticket: {secretRef: {name: tickets, key: ticket}}}]
  roles:
  - {name: guest}
  - name: operators
    permissions:
    - {uri: "", match: prefix, allow: [call, register, publish, subscribe]}
    - {uri: wamp., match: prefix, allow: [call, subscribe]}
---
{apiVersion: v1, kind: Secret, metadata: {name: tickets, namespace: payments}, stringData: {ticket: ticket}}
` + guardedService("payments", "billing", "{uri: com.billing., match: prefix}, {uri: com.billing.refund, timeout: 5s}") +
	guardedService("payments", "stopped", "{uri: com.stopped.work}") +
	guardedService("payments", "twin", "{uri: com.twin.one}") +
	guardedService("elsewhere", "twin", "{uri: com.twin.other}")

func guardedService(namespace, name, procedures string) string {
	return fmt.Sprintf(`---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: %s, namespace: %s}
spec: {clusterRef: {name: test}, realm: realm1, procedures: [%s], failover: {leaseDuration: 1m}}
`, name, namespace, procedures)
}

// secret pairs a name or ID that exists in the realm with one of the same kind that does not.
type secret struct{ existing, absent any }

// guardedRealm is a realm with one object of each kind, and an owner session that records the messages it receives.
type guardedRealm struct {
	*routertest.Cluster
	t       *testing.T
	owner   *wamptest.Client
	secrets []secret

	mu      sync.Mutex
	noticed []string
}

func (g *guardedRealm) logIn(replica int) *wamptest.Client {
	client, err := wamptest.LogIn(g.t, g.Dial(replica, wamp.JSON), routertest.Realm, wamptest.WithTicket("backoffice", "ticket"))
	must.Succeed(g.t, err)
	return client
}

func (g *guardedRealm) notice(m *wamptest.Message) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.noticed = append(g.noticed, fmt.Sprint(m.Type, m.Args))
}

func (g *guardedRealm) takeNoticed() []string {
	time.Sleep(time.Second)
	g.mu.Lock()
	defer g.mu.Unlock()
	noticed := g.noticed
	g.noticed = nil
	return noticed
}

func newGuardedRealm(t *testing.T, c *routertest.Cluster) *guardedRealm {
	g := &guardedRealm{Cluster: c, t: t}
	g.owner = g.logIn(0)
	registration, err := g.owner.Register("com.billing.refund", nil, g.notice)
	must.Succeed(g.t, err)
	_, err = g.logIn(1).Register("com.billing.refund", nil, g.notice)
	must.Succeed(g.t, err)
	_, err = g.owner.Publish("com.billing.news", map[string]any{"retain": true}, "news")
	must.Succeed(g.t, err)
	subscription, err := g.owner.Subscribe("com.billing.news", g.notice)
	must.Succeed(g.t, err)
	time.Sleep(2 * time.Second)
	lease, err := g.owner.Call("wamp.service.lease", "com.billing.refund")
	must.Succeed(g.t, err)
	if lease.Args[0].(map[string]any)["held"] != true {
		t.Fatalf("the lease is %v, want it to be held", lease.Args)
	}
	const unusedID uint64 = 4_000_000_000_000_001
	g.secrets = []secret{
		{uint64(g.owner.ID), unusedID}, {uint64(registration), unusedID}, {uint64(subscription), unusedID},
		{"com.billing.refund", "com.nothing.here"}, {"com.billing.news", "com.nothing.here"}, {"com.stopped.work", "com.nothing.here"},
		{"billing", "nonesuch"}, {"stopped", "nonesuch"}, {"twin", "nonesuch"}, {"payments/billing", "payments/nonesuch"},
		{"wamp.service.payments/billing", "wamp.service.payments/nonesuch"},
		{"backoffice", "nonesuch"}, {"operators", "nonesuch"},
	}
	return g
}

// state returns a description of all the state that a guest must not change.
func (g *guardedRealm) state() string {
	var state []any
	for _, uri := range []string{"wamp.registration.list", "wamp.subscription.list"} {
		answer, err := g.owner.Call(uri)
		must.Succeed(g.t, err)
		ids := strings.FieldsFunc(fmt.Sprint(answer.Args), func(c rune) bool { return c < '0' || c > '9' })
		state = append(state, slices.Sorted(slices.Values(ids)))
	}
	sessions, err := g.owner.Call("wamp.session.count", []any{"operators"})
	must.Succeed(g.t, err)
	state = append(state, sessions.Args)
	active, err := g.owner.Call("wamp.registration.get_active", "com.billing.refund")
	must.Succeed(g.t, err)
	leases := strings.Count(g.Admin(0, "/v1/state"), `"lease":"Held"`)
	if leases == 0 {
		g.t.Error("the lease is not held")
	}
	return fmt.Sprint(state, active.Args, leases, g.Metrics().Sum("history_events"))
}

// compare checks that ask returns the same answer for each existing name or ID as for an absent one, apart from the name itself.
func (g *guardedRealm) compare(what string, ask func(value any) string) {
	g.t.Helper()
	for _, s := range g.secrets {
		existing := strings.ReplaceAll(ask(s.existing), fmt.Sprint(s.existing), "NAME")
		absent := strings.ReplaceAll(ask(s.absent), fmt.Sprint(s.absent), "NAME")
		if existing != absent {
			g.t.Errorf("%s: the answers differ\nfor %v: %s\nfor %v: %s", what, s.existing, existing, s.absent, absent)
		}
	}
}

func withGuardedRealm(t *testing.T, test func(g *guardedRealm)) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: guardedDocuments}, func(t *testing.T, c *routertest.Cluster) {
		g := newGuardedRealm(t, c)
		before := g.state()
		test(g)
		if noticed := g.takeNoticed(); len(noticed) > 0 {
			t.Errorf("the guest's requests caused the messages %v, want none", noticed)
		}
		if after := g.state(); after != before {
			t.Errorf("the realm has changed\nfrom %s\n  to %s", before, after)
		}
	})
}

func TestGuestLearnsNothingFromMetaProcedures(t *testing.T) {
	uris := metaURIs(t)
	keywords := metaKeywords(t)
	withGuardedRealm(t, func(g *guardedRealm) {
		guest := g.Join(0)
		call := func(uri string, args []any, kwargs map[string]any) string {
			answer, err := guest.CallWith(uri, args, kwargs)
			if err != nil {
				return err.Error()
			}
			return fmt.Sprint(answer.Args, answer.Kwargs)
		}
		for _, uri := range uris {
			g.compare(uri, func(value any) string { return call(uri, []any{value}, nil) })
			g.compare(uri+" with a session", func(value any) string { return call(uri, []any{value, uint64(g.owner.ID)}, nil) })
			for _, keyword := range keywords {
				g.compare(uri+" with "+keyword, func(value any) string { return call(uri, []any{}, map[string]any{keyword: value}) })
			}
		}
	})
}

func TestGuestLearnsNothingFromRequests(t *testing.T) {
	uris := metaURIs(t)
	withGuardedRealm(t, func(g *guardedRealm) {
		guest := g.Join(0)
		guest.On(wamp.Event, g.notice)
		requests := map[string]func(uri string, options map[string]any) error{
			"SUBSCRIBE": func(uri string, options map[string]any) error {
				_, err := guest.SubscribeWith(uri, options, g.notice)
				return err
			},
			"REGISTER": func(uri string, options map[string]any) error {
				_, err := guest.Register(uri, options, g.notice)
				return err
			},
			"PUBLISH": func(uri string, _ map[string]any) error {
				_, err := guest.Publish(uri, nil)
				return err
			},
		}
		for name, request := range requests {
			for _, match := range []string{"exact", "prefix", "wildcard"} {
				options := map[string]any{"match": match, "get_retained": true, "force_reregister": true}
				g.compare(name, func(value any) string { return fmt.Sprint(request(fmt.Sprint(value), options)) })
				for _, uri := range uris {
					if request(uri, options) == nil {
						g.t.Errorf("%s of %s with match %s is accepted", name, uri, match)
					}
				}
			}
		}
		g.compare("CALL", func(value any) string {
			_, err := guest.Call(fmt.Sprint(value))
			return fmt.Sprint(err)
		})
		g.compare("UNREGISTER and UNSUBSCRIBE", func(value any) string {
			id, isID := value.(uint64)
			if !isID {
				return ""
			}
			return fmt.Sprint(guest.Unregister(wamp.ID(id)), guest.Unsubscribe(wamp.ID(id)))
		})
		visitor := g.logIn(1) // This session causes meta events, which the guest must not receive.
		_, err := visitor.Register("com.twin.one", nil, g.notice)
		must.Succeed(g.t, err)
		visitor.Kill()
	})
}

func TestGuestLearnsNothingByHTTP(t *testing.T) {
	uris := metaURIs(t)
	operations := httpOperations(t)
	withGuardedRealm(t, func(g *guardedRealm) {
		client := g.HTTP()
		client.Timeout = 5 * time.Second // The timeout ends a stream that the router wrongly accepts.
		send := func(method, path string, body map[string]any) string {
			encoded, _ := json.Marshal(body)
			request, err := http.NewRequest(method, "http://"+g.Address(0)+"/realm1/"+path, strings.NewReader(string(encoded)))
			must.Succeed(g.t, err)
			request.Header.Set("Content-Type", "application/json")
			response, err := client.Do(request)
			must.Succeed(g.t, err)
			defer response.Body.Close()
			answer, err := io.ReadAll(response.Body)
			must.Succeed(g.t, err)
			response.Header.Del("Date")
			response.Header.Del("Content-Length")
			return fmt.Sprint(response.Status, response.Header, string(answer))
		}
		for _, operation := range operations {
			for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodOptions} {
				what := method + " " + operation
				g.compare(what, func(value any) string { return send(method, fmt.Sprint(operation, "/", value), map[string]any{}) })
				g.compare(what+" with the URI in the body", func(value any) string {
					return send(method, operation, map[string]any{"procedure": value}) + send(method, operation, map[string]any{"topic": value})
				})
				if answer := send(method, operation, nil); strings.Contains(answer, "billing") {
					g.t.Errorf("%s names a procedure: %s", what, answer)
				}
			}
		}
		for _, uri := range uris {
			g.compare("POST call/"+uri, func(value any) string {
				return send(http.MethodPost, "call/"+uri, map[string]any{"args": []any{value}}) +
					send(http.MethodPost, "call/"+uri, map[string]any{"kwargs": map[string]any{"service": value}})
			})
		}
	})
}
