package operations_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestPermissionsHoldFromTheNextRequest(t *testing.T) {
	t.Parallel()
	s := suite.Serve(t, suite.RealmYAML("realm1", suite.Everything))
	c, err := s.Join("realm1")
	if err != nil {
		t.Fatal(err)
	}
	revoked := suite.NewInbox()
	c.On(wamp.Unregistered, revoked.Put)
	add := func() {
		if _, err := c.Register(suite.URI, nil, func(m *wamptest.Message) { c.Yield(m) }); err != nil {
			t.Fatal(err)
		}
	}
	add()
	if _, err := c.Call(suite.URI); err != nil {
		t.Fatal(err)
	}
	s.Rewrite(suite.RealmYAML("realm1", "subscribe"))
	revoked.Next(t)
	refused := map[string]error{}
	_, refused["call"] = c.Call(suite.URI)
	_, refused["register"] = c.Register("com.example.b", nil, nil)
	_, refused["publish"] = c.Publish(suite.Topic, nil)
	for action, err := range refused {
		if wamptest.URI(err) != wamp.ErrNotAuthorized || !strings.Contains(err.Error(), `the role "guest" may not `+action) {
			t.Errorf("%s without the permission: got error %v, want not_authorized that names the role and action", action, err)
		}
	}
	if _, err := c.Subscribe(suite.Topic, func(*wamptest.Message) {}); err != nil {
		t.Errorf("subscribe: unexpected error: %v", err)
	}
	s.Rewrite(suite.RealmYAML("realm1", suite.Everything))
	add()
	if _, err := c.Call(suite.URI); err != nil {
		t.Errorf("call after the permission came back: unexpected error: %v", err)
	}
}

func TestRealmsComeAndGo(t *testing.T) {
	t.Parallel()
	s := suite.Serve(t, suite.RealmYAML("realm1", suite.Everything))
	if _, err := s.Join("realm2"); wamptest.URI(err) != wamp.ErrNoSuchRealm {
		t.Errorf("joining before the realm is declared: got error %v, want %v", err, wamp.ErrNoSuchRealm)
	}
	s.Rewrite(suite.RealmYAML("realm1", suite.Everything) + suite.RealmYAML("realm2", suite.Everything))
	stays, err := s.Join("realm1")
	if err != nil {
		t.Fatal(err)
	}
	c, err := s.Join("realm2")
	if err != nil {
		t.Fatal(err)
	}
	s.Rewrite(suite.RealmYAML("realm1", suite.Everything))
	if end := c.End(); end == nil || end.URI != wamp.CloseRealm {
		t.Errorf("the session of the deleted realm ended with %+v, want close_realm", end)
	}
	if _, err := s.Join("realm2"); wamptest.URI(err) != wamp.ErrNoSuchRealm {
		t.Errorf("joining after the realm is deleted: got error %v, want %v", err, wamp.ErrNoSuchRealm)
	}
	if _, err := stays.Publish(suite.Topic, nil); err != nil {
		t.Errorf("publishing in the remaining realm: %v", err)
	}
}

// With a broken file, the router keeps serving the last valid documents, and its state names the faulty line.
func TestBrokenDocumentsKeepTheLastGoodOnes(t *testing.T) {
	t.Parallel()
	good := suite.RealmYAML("realm1", suite.Everything)
	s := suite.Serve(t, good)
	hash := s.Router.State().Documents.Hash
	misspelled := []v1alpha1.RouterRefusedField{{Path: "spec.anonymus", Unknown: true}}
	for _, broken := range []struct {
		content, says string
		fields        []v1alpha1.RouterRefusedField
	}{
		{strings.Replace(good, "anonymous:", "anonymus:", 1), "docs.yaml:7: spec.anonymus: unknown field; did you mean anonymous?", misspelled},
		{good + "]\n", "docs.yaml:14: this is not YAML", nil},
		{good + good, "docs.yaml:14: realm realm1 is already declared", nil},
	} {
		s.Rewrite(broken.content)
		state := s.Router.State()
		if state.Documents.Hash != hash || !strings.Contains(state.Documents.Error, broken.says) || !state.Ready {
			t.Errorf("broken documents: %+v, ready %v, want %q", state.Documents, state.Ready, broken.says)
		}
		if !slices.Equal(state.Documents.RefusedFields, broken.fields) {
			t.Errorf("RefusedFields = %v, want %v", state.Documents.RefusedFields, broken.fields)
		}
		if _, err := s.Join("realm1"); err != nil {
			t.Errorf("the last good documents are not served: %v", err)
		}
	}
	s.Rewrite(good)
	if state := s.Router.State(); state.Documents.Error != "" || state.Documents.Hash != hash {
		t.Errorf("state of the corrected documents = %+v, want no error and the hash %s", state.Documents, hash)
	}
}

func TestDeclaredProcedure(t *testing.T) {
	t.Parallel()
	s := suite.Serve(t, suite.RealmYAML("realm1", suite.Everything)+suite.ProcedureYAML("roundrobin", "Require"))
	c, err := s.Join("realm1")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Register(suite.URI, map[string]any{"invoke": "first"}, nil); wamptest.URI(err) != wamp.ErrInvocationPolicyMismatch {
		t.Errorf("REGISTER against the declaration: got error %v, want %v", err, wamp.ErrInvocationPolicyMismatch)
	}
	s.Rewrite(suite.RealmYAML("realm1", suite.Everything) + suite.ProcedureYAML("last", "Override"))
	if _, err := c.Register(suite.URI, map[string]any{"invoke": "first"}, func(m *wamptest.Message) { c.Yield(m) }); err != nil {
		t.Errorf("REGISTER under Override: unexpected error: %v", err)
	}
	if invoke := s.Router.Procedure(view.ProcedureKey{Realm: "realm1", URI: suite.URI}).Invoke; invoke != "last" {
		t.Errorf("invoke %s, want the declared last", invoke)
	}
}

func TestNobodyGetsInWithoutAnonymous(t *testing.T) {
	t.Parallel()
	s := suite.Serve(t, strings.Replace(suite.RealmYAML("realm1", suite.Everything), "  anonymous: {role: guest}\n", "", 1))
	if _, err := s.Join("realm1"); wamptest.URI(err) != wamp.ErrAuthenticationRequired {
		t.Errorf("joining anonymously: got error %v, want %v", err, wamp.ErrAuthenticationRequired)
	}
}
