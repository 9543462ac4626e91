package openapi

import (
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// schemas derives JSON Schemas with package jsonschema. It overrides the schemas of types for which that package differs
// from encoding/json. Each named struct becomes an OpenAPI component, so that types can be recursive.
type schemas struct {
	// components maps OpenAPI component names to the schemas of named structs.
	components map[string]*jsonschema.Schema
	// overrides maps types to the schemas to use instead of those that package jsonschema would derive.
	overrides map[reflect.Type]*jsonschema.Schema
	visited   map[reflect.Type]bool
}

// anyValue is a placeholder type for an override that allows every value; fixPointerSchemas removes it. Without a type, the
// schema of a pointer to such a value would allow only null.
const anyValue = "any"

var invalidNameChars = regexp.MustCompile(`[^A-Za-z0-9._-]+`)

func newSchemas() *schemas {
	return &schemas{
		components: map[string]*jsonschema.Schema{},
		visited:    map[reflect.Type]bool{},
		overrides: map[reflect.Type]*jsonschema.Schema{
			reflect.TypeFor[time.Time]():   {Type: "string", Format: "date-time"},
			reflect.TypeFor[json.Number](): {Type: "number"},
		},
	}
}

// responseSchema returns the schema of the HTTP response for a handler with the given result type.
func (s *schemas) responseSchema(result reflect.Type) (object, error) {
	several := []reflect.Type{
		reflect.TypeFor[client.Args](), reflect.TypeFor[client.Kwargs](), reflect.TypeFor[*client.Message](),
		reflect.TypeFor[*client.Result](), reflect.TypeFor[*client.Invocation](), reflect.TypeFor[*client.Event](), reflect.TypeFor[any](),
	}
	if slices.Contains(several, result) {
		return object{"type": "object", "properties": object{"args": object{"type": "array"}, "kwargs": object{"type": "object"}}}, nil
	}
	schema, err := s.schemaOf(result)
	return object{"type": "object", "required": []string{"args"}, "properties": object{"args": listOf(schema)}}, err
}

// schemaOf returns the schema of a type.
func (s *schemas) schemaOf(t reflect.Type) (*jsonschema.Schema, error) {
	if err := s.addOverrides(t); err != nil {
		return nil, err
	}
	return s.derive(t)
}

func (s *schemas) derive(t reflect.Type) (*jsonschema.Schema, error) {
	schema, err := jsonschema.ForType(t, &jsonschema.ForOptions{TypeSchemas: s.overrides})
	if err != nil {
		return nil, err
	}
	fixPointerSchemas(schema)
	return schema, nil
}

// addOverrides adds to s.overrides the schemas needed for t and for the types that t contains.
func (s *schemas) addOverrides(t reflect.Type) error {
	if s.visited[t] || s.overrides[t] != nil {
		return nil
	}
	s.visited[t] = true
	kind := t.Kind()
	switch {
	case implements[json.Marshaler](t):
		s.overrides[t] = &jsonschema.Schema{Type: anyValue}
	case implements[encoding.TextMarshaler](t):
		s.overrides[t] = &jsonschema.Schema{Type: "string"}
	case kind == reflect.Slice && t.Elem().Kind() == reflect.Uint8 && !encodesItself(t.Elem()):
		s.overrides[t] = &jsonschema.Schema{Types: []string{"null", "string"}, Description: "Binary data: U+0000, followed by base64."}
	case kind == reflect.Struct:
		return s.addStructOverride(t)
	case kind == reflect.Map:
		values, err := s.schemaOf(t.Elem())
		s.overrides[t] = &jsonschema.Schema{Types: []string{"null", "object"}, AdditionalProperties: values}
		return err
	case kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Array:
		return s.addOverrides(t.Elem())
	}
	return nil
}

func implements[Interface any](t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[Interface]())
}

func encodesItself(t reflect.Type) bool {
	return implements[json.Marshaler](t) || implements[encoding.TextMarshaler](t)
}

func (s *schemas) addStructOverride(t reflect.Type) error {
	schema := &jsonschema.Schema{}
	if t.Name() != "" {
		name := s.freeName(t)
		s.components[name] = schema
		s.overrides[t] = &jsonschema.Schema{Ref: "#/components/schemas/" + name}
	}
	fields := jsonFields(t)
	for _, field := range fields {
		if err := s.addOverrides(field.Type); err != nil {
			return err
		}
	}
	derived, err := s.derive(reflect.StructOf(fields))
	if err != nil {
		return fmt.Errorf("%v: %w", t, err)
	}
	*schema = *derived
	schema.AdditionalProperties = nil // handlers ignore unknown fields, and a new field of a result must break no caller
	if t.Name() == "" {
		s.overrides[t] = schema
	}
	return nil
}

// freeName returns an unused component name for t. It appends a number if needed, since types of different packages can have
// the same name.
func (s *schemas) freeName(t reflect.Type) string {
	base := strings.Trim(invalidNameChars.ReplaceAllString(t.Name(), "_"), "_")
	name := base
	for n := 2; s.components[name] != nil; n++ {
		name = base + strconv.Itoa(n)
	}
	return name
}

// fixPointerSchemas recursively repairs the overrides that package jsonschema has made nullable for pointers. It removes the
// anyValue placeholder, and rewrites a nullable $ref as an anyOf.
func fixPointerSchemas(schema *jsonschema.Schema) {
	if schema == nil {
		return
	}
	switch {
	case schema.Type == anyValue || slices.Contains(schema.Types, anyValue):
		schema.Type = ""
		schema.Types = nil
	case schema.Ref != "" && len(schema.Types) > 0:
		schema.AnyOf = []*jsonschema.Schema{{Ref: schema.Ref}, {Type: "null"}}
		schema.Ref = ""
		schema.Types = nil
	}
	fixPointerSchemas(schema.Items)
	for _, property := range schema.Properties {
		fixPointerSchemas(property)
	}
}
