package http_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
)

func TestOpenAPISuitsGeneratorsOfClients(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, suite.Documents(t, suite.RealmYAML("realm1", suite.Everything)+suite.Declaration("invoke: single")))
	var document struct {
		Components struct {
			Parameters map[string]struct{ Name, In string }
			Responses  map[string]struct{ Content map[string]any }
		}
	}
	reply := suite.NewWeb(t, dev.Routers[0], "realm1").Send(http.MethodGet, "openapi.json", "")
	must.Succeed(t, json.Unmarshal([]byte(reply.Text), &document))
	// Generators type a result as the union of all its media types, which would hide its fields.
	if got := slices.Sorted(maps.Keys(document.Components.Responses["Result"].Content)); !slices.Equal(got, []string{"application/json"}) {
		t.Errorf("a result has the media types %q, want only application/json", got)
	}
	if got := document.Components.Parameters["Stream"]; got.Name != "stream" || got.In != "query" {
		t.Errorf("the parameter that asks for a stream is %+v, want stream in the query", got)
	}
}
