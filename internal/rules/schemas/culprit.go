package schemas

import (
	"maps"
	"slices"
	"sort"
	"strings"

	"github.com/google/cel-go/common/types"
)

// This file finds the field that breaks a rule. The fieldPath of a CRD cannot lead into a list, but the author of a file
// needs the line of the entry.

// place is a value in an object, with its path.
type place struct {
	path  string
	value any
}

func (p place) field(name string) place {
	fields, _ := p.value.(map[string]any)
	return place{path: childPath(p.path, name), value: fields[name]}
}

// printable returns the value if it is a scalar or a list of scalars, and otherwise nil.
func (p place) printable() any {
	isObject := func(value any) bool { return typeOf(value) == "object" }
	if items, _ := p.value.([]any); isObject(p.value) || slices.ContainsFunc(items, isObject) {
		return nil
	}
	return p.value
}

// maxCulprits limits the items that one rule blames, because finding each takes several evaluations.
const maxCulprits = 20

// culprits returns the innermost places to blame for a rule that fails on self. There is at least one.
func (p *program) culprits(self place, fieldPath string) []place {
	if self.path == "" { // the API server allows no fieldPath into the metadata
		return []place{p.innermost(self)}
	}
	names := strings.Split(fieldPath, ".")[1:]
	at := self
	for _, name := range names {
		at = at.field(name)
	}
	if !p.iterates {
		return []place{at}
	}
	failsWith := func(entries any) bool { return p.evaluate(replaced(self.value, names, entries)) != types.True }
	// The shortest beginning of the entries that breaks the rule ends with the culprit.
	switch entries := at.value.(type) {
	case []any:
		var found []place
		rest := slices.Clone(entries)
		for len(found) < maxCulprits && len(rest) > 0 && failsWith(rest) {
			i := sort.Search(len(rest), func(i int) bool { return failsWith(rest[:i+1]) })
			found = append(found, p.innermost(place{path: itemPath(at.path, len(found)+i), value: rest[i]}))
			rest = slices.Delete(rest, i, i+1)
		}
		if len(found) > 0 {
			return found
		}
	case map[string]any:
		if len(names) > 0 { // an object, and no map
			return []place{at}
		}
		beginning := map[string]any{}
		for _, key := range slices.Sorted(maps.Keys(entries)) {
			beginning[key] = entries[key]
			if failsWith(beginning) {
				return []place{{path: childPath(at.path, key)}} // the path shows the key
			}
		}
	}
	return []place{at}
}

// innermost descends from at through the fields that the rule reads.
func (p *program) innermost(at place) place {
	for _, name := range p.fields {
		if inner := at.field(name); inner.value != nil {
			return p.innermost(inner)
		}
	}
	return at
}

// replaced returns a copy of object with value in the field to which names lead.
func replaced(object any, names []string, value any) any {
	if len(names) == 0 {
		return value
	}
	fields := maps.Clone(object.(map[string]any))
	fields[names[0]] = replaced(fields[names[0]], names[1:], value)
	return fields
}
