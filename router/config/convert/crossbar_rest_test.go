package convert

import (
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestCrossbarRESTComponents(t *testing.T) {
	result, docs := converted(t, `{"workers": [
		{"type": "router", "realms": [{"name": "shop"}], "components": [
			{"type": "class", "classname": "crossbar.adapter.rest.RESTCallee", "realm": "shop",
			 "extra": {"procedure": "com.shop.rest", "baseurl": "https://API.shop.test/v1/"}},
			{"type": "class", "classname": "crossbar.bridge.rest.RESTCallee", "realm": "shop"}]},
		{"type": "container", "components": [
			{"type": "class", "classname": "crossbar.bridge.rest.MessageForwarder", "realm": "shop",
			 "extra": {"method": "put", "expectedcode": 200, "subscriptions": [
				{"topic": "com.shop.paid", "url": "https://api.shop.test/paid?a=1,2"},
				{"topic": "com.shop.", "match": "prefix", "url": "http://localhost:9000"},
				{"topic": "wamp.session.on_join", "url": "https://joins.test"},
				{"topic": "com.shop.sent", "url": "https://me:hunter2@other.test"}]}}]}]}`)
	text, hooks := string(result.Documents), docs.Realms[0].Spec.Webhooks
	if len(hooks) != 2 || len(docs.Procedures) != 1 || len(docs.Egress().Allow) != 2 {
		t.Fatalf("want two webhooks, one procedure and two hosts:\n%s", text)
	}
	service := docs.Procedures[0].Spec.HTTP
	if hooks[0].URL != "https://api.shop.test/paid?a=1,2" || hooks[0].Method != http.MethodPut || hooks[1].Match != v1alpha1.PatternPrefix || service.Format != v1alpha1.FormatRequest {
		t.Errorf("the URL, method, match policy or format differs from the source:\n%s", text)
	}
	for _, url := range []string{hooks[0].URL, hooks[1].URL, service.URL} {
		if err := docs.Egress().CheckURL(url); err != nil {
			t.Error(err)
		}
	}
	for part, want := range map[string]bool{
		"meta events": true, `"com.shop.sent" is left out`: true, `RESTCallee of "" is left out`: true, "own pod": true, "expectedcode": true,
		"only URLs below": true, "hunter2": false, "Deployment": false, "status:": false,
	} {
		if strings.Contains(text, part) != want {
			t.Errorf("the result should contain %q: %v, got\n%s", part, want, text)
		}
	}
}

// The converter notes that HTTP requests without credentials get the realm's anonymous role, even if their path had another role in
// Crossbar.io.
func TestNoteOnPathWithAnotherRole(t *testing.T) {
	result, _ := converted(t, node(`{"name": "agent"}, {"name": "controller"}`,
		`{"type": "web", "endpoint": {"type": "tcp", "port": 8080}, "paths": {
			"ws": {"type": "websocket", "auth": {"anonymous": {"type": "static", "role": "agent"}}},
			"call": {"type": "caller", "realm": "shop", "role": "controller"}}}`, ""))
	text := strings.Join(strings.Fields(strings.ReplaceAll(string(result.Documents), "#", "")), " ")
	if !strings.Contains(text, "they get the role agent of spec.anonymous") || strings.Contains(text, "need a ticket") {
		t.Errorf("the note does not say which role requests get:\n%s", result.Documents)
	}
}
