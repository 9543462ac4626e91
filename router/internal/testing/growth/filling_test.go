package growth

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/rules/schemas"
	"github.com/wamp-operator/wamp-operator/internal/rules/schemas/schematest"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// objectSize is the maximum size of a Kubernetes object, minus some room for its other fields.
const objectSize = 1000 << 10

// filling is a way to fill a list or map of a CRD with distinct, valid elements.
type filling struct {
	field schematest.Field
	// example is a valid document that can hold the field. element is the template from which the elements are derived.
	example schematest.Document
	element any
	vary    variation
	// variant names the pattern of the elements, if they have one.
	variant string
	limit   int
}

func (f *filling) String() string { return f.field.String() + f.variant }

// variation derives the i-th distinct text from a valid one.
type variation func(text string, i int) string

var variations = []variation{
	func(text string, i int) string { return fmt.Sprint("n", i, "-", text) },
	func(text string, i int) string { return fmt.Sprint(text, i) },
	func(text string, i int) string { return fmt.Sprintf("%s%04x", text[:max(0, len(text)-4)], i) }, // keeps the length, as keys require
	func(text string, _ int) string { return text },
}

// uriVariants maps each match policy to a URI prefix, for elements with the fields uri and match. nth appends a distinct suffix.
var uriVariants = map[string]string{"exact": "com.example.p", "prefix": "com.example.p", "wildcard": "com..p"}

// nth returns the i-th distinct element. It varies the element's list map keys or, if there are none, its required
// fields.
func (f *filling) nth(owner string, i int) any {
	s := f.field.Schema()
	switch element := schematest.Clone(f.element).(type) {
	case string:
		return f.vary(element, i)
	case map[string]any:
		if s.Items == nil {
			return element
		}
		identifying := s.ListMapKeys
		if identifying == nil {
			identifying = s.Items.Required
		}
		for _, name := range identifying {
			if text, ok := element[name].(string); ok && s.Items.Properties[name].Enum == nil {
				element[name] = f.vary(text, i)
			}
		}
		if f.variant != "" {
			match := strings.TrimPrefix(f.variant, " ")
			element["match"] = match
			element["uri"] = fmt.Sprint(uriVariants[match], owner, "x", i, "x")
		}
		return element
	default:
		return element
	}
}

// fill returns the document with n elements. owner makes them differ from those of other objects.
func (f *filling) fill(d schematest.Document, owner string, n int) schematest.Document {
	if f.field.Schema().Items == nil {
		entries := map[string]any{}
		for i := range n {
			entries[fmt.Sprint("key", i)] = f.element
		}
		return d.With(f.field, entries)
	}
	var list []any
	for i := range n {
		list = append(list, f.nth(owner, i))
	}
	return d.With(f.field, list)
}

func loads(d schematest.Document) bool {
	_, err := config.ParseDocuments("generated", d.JSON())
	return err == nil
}

// limitOf returns the maximum length of a list or map, or 0 if only the size of the object limits it.
func limitOf(s *schemas.Schema) int {
	switch {
	case s.MaxItems != nil:
		return *s.MaxItems
	case s.MaxProperties != nil:
		return *s.MaxProperties
	}
	return 0
}

// fillingsOf returns the fillings of all lists and maps of a kind that can have at least scale elements.
func fillingsOf(t *testing.T, kind string) (all []*filling) {
	examples := schematest.Examples(t, "../../../..", kind)
	for _, field := range schematest.Fields(kind) {
		s := field.Schema()
		limit := limitOf(s)
		if s.Items == nil && s.Values == nil || limit > 0 && limit < scale {
			continue
		}
		variants := []string{""}
		if s.Items != nil && s.Items.Properties["uri"] != nil && s.Items.Properties["match"] != nil {
			variants = nil
			for _, match := range slices.Sorted(maps.Keys(uriVariants)) {
				variants = append(variants, " "+match)
			}
		}
		for _, variant := range variants {
			f := findFilling(examples, field, variant)
			if f == nil {
				t.Errorf("%v%s cannot be filled: add a document with it to api/v1alpha1/testdata/accepted.yaml", field, variant)
				continue
			}
			f.limit = limit
			if limit == 0 {
				size := len(f.fill(f.example, "", 2*scale).JSON()) - len(f.fill(f.example, "", scale).JSON())
				f.limit = objectSize / (size/scale + len("00000"))
			}
			all = append(all, f)
		}
	}
	return all
}

// findFilling tries the elements of the examples, and then one from the schema, until the result is valid.
func findFilling(examples []schematest.Document, field schematest.Field, variant string) *filling {
	s := field.Schema()
	for _, example := range schematest.SortByPathDepth(examples, field) {
		var elements []any
		switch have := example.Get(field).(type) {
		case []any:
			elements = have
		case map[string]any:
			for _, key := range slices.Sorted(maps.Keys(have)) {
				elements = append(elements, have[key])
			}
		}
		elementSchema := s.Items
		if elementSchema == nil {
			elementSchema = s.Values
		}
		for _, element := range append(slices.Clone(elements), schematest.Minimal(elementSchema)) {
			for _, vary := range variations {
				f := &filling{field: field, example: example, element: element, vary: vary, variant: variant}
				if loads(f.fill(example, "", scale)) {
					return f
				}
			}
		}
	}
	return nil
}

// both returns a document with two fillings, each at a tenth of its limit times a factor, and the number of its
// elements. It returns nil if they do not fit into one valid document. outer precedes inner in the schema.
func both(outer, inner *filling, factor int) (schematest.Document, int) {
	outerSize := outer.limit / scale * factor
	innerSize := inner.limit / scale * factor
	if outer.field.Contains(inner.field) {
		nested := *outer
		filled := inner.fill(inner.example, "", innerSize)
		for _, element := range filled.Get(outer.field).([]any) {
			nested.element = element
			d := nested.fill(filled, "", outerSize)
			if d.Get(inner.field) != nil && len(d.JSON()) > outerSize*innerSize*len(`"a",`) && loads(d) {
				return d, outerSize * innerSize
			}
		}
		return nil, 0
	}
	for _, base := range []schematest.Document{merged(outer.example, inner.example), merged(inner.example, outer.example)} {
		d := inner.fill(outer.fill(base, "", outerSize), "", innerSize)
		if loads(d) {
			return d, outerSize + innerSize
		}
	}
	return nil, 0
}

// merged returns a copy of d whose missing spec fields are taken from other.
func merged(d, other schematest.Document) schematest.Document {
	d = schematest.Clone(d)
	spec := schematest.Clone(other)["spec"].(map[string]any)
	maps.Copy(spec, d["spec"].(map[string]any))
	d["spec"] = spec
	return d
}
