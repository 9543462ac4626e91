package openapi_test

import (
	"context"
	"encoding/json"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/clienttest"
	"github.com/wamp-operator/wamp-operator/router/client/openapi"
)

type Audit struct{ By string }

type stamped struct{ At time.Time }

type order struct {
	stamped
	Audit    `json:"audit"`
	Item     string `json:"item"`
	Note     string `json:"note,omitempty"`
	Serial   int64  `json:"serial,string"`
	Secret   string `json:"-"`
	Photo    []byte
	From     netip.Addr
	Extra    *json.RawMessage
	Parts    []order
	Replaces *order
	ByShelf  map[int]*Audit
}

type description struct {
	Paths map[string]struct {
		Post struct {
			OperationID string
			RequestBody body
			Responses   map[string]body
		}
	}
	Components struct{ Schemas json.RawMessage }
}

type body struct {
	Content map[string]struct{ Schema json.RawMessage }
}

func newService() *client.Service {
	return client.NewService(func(cfg *client.Config) { cfg.Realm = "shop" })
}

func describe(t *testing.T, service *client.Service) (d description) {
	t.Helper()
	text, err := openapi.Describe(service, openapi.Info{})
	must.Succeed(t, err)
	must.Succeed(t, json.Unmarshal(text, &d))
	return d
}

// validate checks a JSON text against the schema of a body.
func (d description) validate(t *testing.T, b body, text string) error {
	t.Helper()
	root := `{"allOf": [` + string(b.Content["application/json"].Schema) + `], "$defs": ` + string(d.Components.Schemas) + `}`
	var schema jsonschema.Schema
	must.Succeed(t, json.Unmarshal([]byte(strings.ReplaceAll(root, "#/components/schemas/", "#/$defs/")), &schema))
	resolved, err := schema.Resolve(nil)
	must.Succeed(t, err)
	var value any
	must.Succeed(t, json.Unmarshal([]byte(text), &value))
	return resolved.Validate(value)
}

func echo[T any]() client.Handler {
	return client.Func(func(_ context.Context, _ *client.Invocation, value T) (T, error) { return value, nil })
}

// checkDescription checks that the OpenAPI description of an echo procedure accepts the values and their results, and rejects the
// wrong requests.
func checkDescription[T any](t *testing.T, values []T, wrong ...string) {
	t.Helper()
	service := newService()
	service.Procedure("com.example.echo", echo[T]())
	d := describe(t, service)
	operation := d.Paths["/shop/call/com.example.echo"].Post
	c := clienttest.New(t, service)
	for _, value := range values {
		request, err := json.Marshal([]any{value})
		must.Succeed(t, err)
		must.Succeed(t, d.validate(t, operation.RequestBody, string(request)))
		result, err := c.Call(operation.OperationID, value)
		must.Succeed(t, err)
		response, err := result.MarshalJSON()
		must.Succeed(t, err)
		must.Succeed(t, d.validate(t, operation.Responses["200"], string(response)))
	}
	for _, request := range append(wrong, `[]`) {
		if d.validate(t, operation.RequestBody, request) == nil {
			t.Errorf("the schema for %T accepts the invalid request %s", values, request)
		}
	}
}

func TestDescriptionIsTrue(t *testing.T) {
	checkDescription(t, []int{0, -1}, `["1"]`, `[1.5]`, `[null]`)
	checkDescription(t, []*string{nil, new("a")}, `[1]`)
	checkDescription(t, [][]byte{{1, 2}}, `[[1, 2]]`)
	checkDescription(t, []time.Time{time.Now()}, `[{}]`)
	checkDescription(t, []map[string][]int{nil, {"a": {1}, "b": nil}}, `[{"a": 1}]`)
	checkDescription(t, []any{nil, 1, "a"})
	checkDescription(t, []struct{ A *Audit }{{}, {&Audit{"ann"}}}, `[{"A": {"By": 1}}]`, `[{}]`)

	full := order{
		Note: "a", Serial: 7, Photo: []byte{1}, From: netip.MustParseAddr("10.0.0.1"), Extra: new(json.RawMessage(`[1]`)),
		Parts: []order{{}}, Replaces: &order{}, ByShelf: map[int]*Audit{1: nil, 2: {}},
	}
	text, err := json.Marshal([]order{full})
	must.Succeed(t, err)
	changed := func(old, replacement string) string { return strings.Replace(string(text), old, replacement, 1) }
	checkDescription(t, []order{{}, full},
		changed(`"item":"",`, ``), changed(`"At"`, `"at"`), changed(`"serial":"7"`, `"serial":7`), changed(`"Parts":[{`, `"Parts":[1,{`))
}

func TestOnlyExactTypedProceduresAreDescribed(t *testing.T) {
	service := newService()
	service.Procedure("com.example.typed", echo[int]())
	service.Procedure("com.example.a/b", echo[client.Args]())
	service.Procedure("com.example.", echo[int](), client.RegisterOptions{Match: client.MatchPrefix})
	service.Procedure("com.example.untyped", func(context.Context, *client.Invocation) (any, error) {
		t.Error("Describe called a handler")
		return nil, nil
	})
	paths := slices.Sorted(maps.Keys(describe(t, service).Paths))
	if !slices.Equal(paths, []string{"/shop/call/com.example.a%2Fb", "/shop/call/com.example.typed"}) {
		t.Errorf("paths = %q, want only those of com.example.a/b and com.example.typed", paths)
	}
}

func TestImpossibleTypeNamesItsProcedure(t *testing.T) {
	service := newService()
	service.Procedure("com.example.wrong", echo[struct{ C chan int }]())
	if _, err := openapi.Describe(service, openapi.Info{}); err == nil || !strings.Contains(err.Error(), "com.example.wrong") {
		t.Errorf("Describe returned %v, want an error that contains %q", err, "com.example.wrong")
	}
}
