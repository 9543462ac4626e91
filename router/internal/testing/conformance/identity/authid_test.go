package identity_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestPrefixKeepsTheUsersOfTwoIssuersApart(t *testing.T) {
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		customer := must.Value(logIn(t, c, "", token(time.Hour, dict{"iss": customers, "role": "device"})))
		must.Value(customer.Publish("device.customer:42.inbox", nil))
		if err := errorOf(customer.Publish("device.42.inbox", nil)); wamptest.URI(err) != wamp.ErrNotAuthorized {
			t.Errorf("customer publishing to the staff member's URI: got error %v, want %v", err, wamp.ErrNotAuthorized)
		}
		if err := errorOf(logIn(t, c, "", token(time.Hour, dict{"iss": customers, "sub": ""}))); wamptest.URI(err) != wamp.ErrAuthenticationDenied {
			t.Errorf("login with an empty subject: got error %v, want %v", err, wamp.ErrAuthenticationDenied)
		}
	})
}

func deniedCalls(c *routertest.Cluster) []view.CallGroup {
	var ended view.EndedCalls
	if err := json.Unmarshal([]byte(c.Admin(0, "/v1/ended")), &ended); err != nil {
		panic(err)
	}
	return ended.Groups
}

func TestDenialNamesTheDot(t *testing.T) {
	exact := strings.Replace(documents, `"device.{authid}.", match: prefix`, `"device.{authid}.inbox"`, 1)
	run(t, routertest.Config{Documents: exact}, func(t *testing.T, c *routertest.Cluster) {
		for _, denied := range []struct {
			authID, uri string
			blames      bool
		}{
			{"john.doe", "device.john.doe.inbox", true},
			{"ann@example.com", "device.ann@example.com.inbox", true},
			{"john.doe", "device.jane.inbox", false},
			{"john.doe", "other.john.doe.inbox", false},
			{"john", "device.jane.john", false},
		} {
			client := must.Value(logIn(t, c, "", token(time.Hour, dict{"sub": denied.authID, "role": "device"})))
			for _, err := range []error{errorOf(client.Call(denied.uri)), errorOf(client.Publish(denied.uri, nil)), errorOf(client.Subscribe(denied.uri, nil))} {
				if wamptest.URI(err) != wamp.ErrNotAuthorized || strings.Contains(err.Error(), "has a dot") != denied.blames {
					t.Errorf("%+v: got error %v, want not_authorized; it should mention the dot: %v", denied, err, denied.blames)
				}
			}
			listed := slices.ContainsFunc(deniedCalls(c), func(g view.CallGroup) bool {
				return g.URI == denied.uri && strings.Contains(g.Detail, "has a dot") == denied.blames
			})
			if !listed {
				t.Errorf("%+v: the denied calls are %+v, want this call among them", denied, deniedCalls(c))
			}
		}
	})
}

func TestSuggestedPermissionHasExactlyTheDeniedURI(t *testing.T) {
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		client := must.Value(logIn(t, c, "", token(time.Hour, dict{"role": "device"})))
		uris := []string{"denied.x", `denied.x,"match":prefix`, "a}.b", "true", "1.5", "*a.b", `a\n.ü`}
		for _, uri := range uris {
			_, _ = client.Call(uri)
		}
		groups := deniedCalls(c)
		if len(groups) != len(uris) {
			t.Fatalf("the denied calls are %+v, want %d groups", groups, len(uris))
		}
		for _, group := range groups {
			var permission dict
			if err := yaml.Unmarshal([]byte(group.Permission), &permission); err != nil || len(permission) != 2 || permission["uri"] != group.URI {
				t.Errorf("the suggested permission %s parses as %v (error %v), want two fields with the uri %q", group.Permission, permission, err, group.URI)
			}
		}
	})
}
