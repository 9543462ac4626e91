package openapi_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// grade is a byte type that marshals as a letter.
type grade uint8

func (g grade) MarshalText() ([]byte, error) { return []byte{'A' + byte(g)}, nil }

func (g *grade) UnmarshalText(text []byte) error {
	*g = grade(text[0] - 'A')
	return nil
}

func TestBytesWithTheirOwnEncodingAreAList(t *testing.T) {
	checkDescription(t, [][]grade{nil, {0, 1}}, `["AAE="]`, `[[0]]`)
}

func TestOptionStringAppliesOnlyToScalars(t *testing.T) {
	type quoted struct {
		Count *int  `json:",string"`
		List  []int `json:",string"` //nolint:staticcheck // encoding/json ignores the option
		Audit Audit `json:",string"` //nolint:staticcheck // encoding/json ignores the option
	}
	checkDescription(t, []quoted{{}, {Count: new(1), List: []int{2}}}, `[{"Count": 1, "List": [], "Audit": {"By": ""}}]`)
}

func TestEmbeddedFieldsAreThoseOfEncodingJSON(t *testing.T) {
	type Left struct {
		ID        int `json:"id"`
		Ambiguous int
		Tagged    int `json:"Contested"`
		Deep      int `json:"Shallow"`
		Ignored   int
	}
	type Right struct {
		Ambiguous string
		Contested string
	}
	type Whole struct {
		Shallow string
		Left
		Right
		*Whole
		stamped `json:"stamp"`
		ID      string `json:"order_id" jsonschema:"the number"`
		Ignored string `json:"-"`
	}
	service := newService()
	service.Procedure("com.example.echo", echo[Whole]())
	var schemas map[string]struct {
		Properties map[string]struct{ Description string }
	}
	must.Succeed(t, json.Unmarshal(describe(t, service).Components.Schemas, &schemas))
	described := schemas["Whole"].Properties
	text, err := json.Marshal(Whole{})
	must.Succeed(t, err)
	var written map[string]any
	must.Succeed(t, json.Unmarshal(text, &written))
	if !slices.Equal(slices.Sorted(maps.Keys(described)), slices.Sorted(maps.Keys(written))) || described["order_id"].Description != "the number" {
		t.Errorf("%s is described by %v, want the same fields, and a description of order_id", text, described)
	}
	checkDescription(t, []Whole{{}})
}

// serial is a number that marshals as a JSON string, as types for decimals and large ids do.
type serial int

func (s serial) MarshalJSON() ([]byte, error) { return json.Marshal(strconv.Itoa(int(s))) }

// A field that always marshals as a JSON string has the schema of a plain string. A wider schema would change the field's type in
// generated clients.
func TestFieldsThatAreAlwaysQuotedArePlainStrings(t *testing.T) {
	type Quoted struct {
		Serial         serial    `json:",string"`
		OptionalSerial *serial   `json:",string,omitempty"`
		OmitEmpty      *int      `json:",omitempty,string"`
		OmitZero       *int      `json:",string,omitzero"`
		Time           time.Time `json:",string"` //nolint:staticcheck // encoding/json ignores the option
	}
	service := newService()
	service.Procedure("com.example.echo", echo[Quoted]())
	var schemas map[string]struct{ Properties map[string]any }
	must.Succeed(t, json.Unmarshal(describe(t, service).Components.Schemas, &schemas))
	for _, name := range []string{"Serial", "OptionalSerial", "OmitEmpty", "OmitZero", "Time"} {
		schema, err := json.Marshal(schemas["Quoted"].Properties[name])
		must.Succeed(t, err)
		if string(schema) != `{"type":"string"}` {
			t.Errorf("%s has the schema %s, want a plain string", name, schema)
		}
	}
}
