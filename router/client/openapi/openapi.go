// Package openapi describes the procedures of a Service in OpenAPI 3.1, as the routers' HTTP API serves them. Code
// generators can turn the description into types for callers in other languages.
//
// The description covers the exact-match procedures whose handlers were made by client.Func. Other handlers carry no type
// information. They are left out, and so are progressive results and topics.
//
// Types are described as encoding/json writes them. A field is required unless it has omitempty or omitzero, and the tag
// jsonschema is its description. A type with its own MarshalJSON may be any value, except for time.Time. If that method writes a
// string, declare this with the json tag's option "string". The fields of an embedded pointer are missing from a message while
// the pointer is nil, so give them omitempty or omitzero.
package openapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// Info is the info object of the OpenAPI document. Title defaults to the realm's name, and Version to "1".
type Info struct{ Title, Version string }

type object = map[string]any

// Describe returns the service's OpenAPI document as JSON. It needs no router, and the service need not run. It fails for a
// type that encoding/json cannot encode.
func Describe(service *client.Service, info Info) ([]byte, error) {
	types := newSchemas()
	paths := object{}
	for _, procedure := range service.Signatures() {
		argument, err := types.schemaOf(procedure.Argument)
		if err != nil {
			return nil, fmt.Errorf("describing the argument of %s: %w", procedure.URI, err)
		}
		answer, err := types.responseSchema(procedure.Result)
		if err != nil {
			return nil, fmt.Errorf("describing the result of %s: %w", procedure.URI, err)
		}
		path := "/" + url.PathEscape(service.Realm()) + "/call/" + url.PathEscape(procedure.URI)
		paths[path] = object{"post": operation(procedure.URI, listOf(argument), answer)}
	}
	text, err := json.MarshalIndent(object{
		"openapi":    "3.1.0",
		"info":       object{"title": cmp.Or(info.Title, service.Realm()), "version": cmp.Or(info.Version, "1")},
		"paths":      paths,
		"components": object{"schemas": types.components},
	}, "", "  ")
	return append(text, '\n'), err
}

func operation(uri string, arguments, answer object) object {
	failure := object{
		"type":       "object",
		"required":   []string{"error"},
		"properties": object{"error": object{"type": "string"}, "args": object{"type": "array"}, "kwargs": object{"type": "object"}},
	}
	return object{
		"operationId": uri,
		"requestBody": object{"required": true, "content": content(arguments)},
		"responses": object{
			"200":     object{"description": "The result.", "content": content(answer)},
			"default": object{"description": "The call has failed.", "content": content(failure)},
		},
	}
}

func content(schema object) object { return object{"application/json": object{"schema": schema}} }

// listOf returns the schema of a list with one value.
func listOf(value any) object {
	return object{"type": "array", "prefixItems": []any{value}, "minItems": 1, "maxItems": 1}
}
