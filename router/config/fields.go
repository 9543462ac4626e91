package config

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
)

// fields maps the JSON name of each field of the struct type t, including inlined fields, to the field's type.
func fields(t reflect.Type) map[string]reflect.Type {
	out := make(map[string]reflect.Type, t.NumField())
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case name == "-" || !f.IsExported():
		case strings.Contains(options, "inline") || (f.Anonymous && name == ""):
			maps.Copy(out, fields(f.Type))
		case name != "":
			out[name] = f.Type
		}
	}
	return out
}

func fieldNames(t reflect.Type) []string {
	var names []string
	for name := range fields(t) {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// suggest returns a hint for an unknown name: "did you mean X?" if a known name is similar, or else the list of known names.
func suggest(name string, known []string) string {
	best, distance := "", 3
	for _, k := range known {
		if strings.EqualFold(k, name) {
			return "did you mean " + k + "?"
		}
		if d := levenshtein.ComputeDistance(k, name); d < distance && d < len(k) {
			best, distance = k, d
		}
	}
	if best != "" {
		return "did you mean " + best + "?"
	}
	return "known here: " + joinNames(known)
}

func joinNames(names []string) string { return strings.Join(names, ", ") }
