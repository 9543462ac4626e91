package schemas

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// allFields returns the schemas of all fields of all specs by their paths. Lists have the index 0, and maps the key "key".
func allFields() map[string][]*Schema {
	all := map[string][]*Schema{}
	var walk func(path string, s *Schema)
	walk = func(path string, s *Schema) {
		if s == nil {
			return
		}
		all[path] = append(all[path], s)
		walk(itemPath(path, 0), s.Items)
		walk(childPath(path, "key"), s.Values)
		for name, property := range s.Properties {
			walk(childPath(path, name), property)
		}
	}
	for _, kind := range []string{"WampCluster", "WampRealm", "WampProcedure", "WampService"} {
		walk("spec", Of(kind).Properties["spec"])
	}
	return all
}

func TestTablesNameExistingFields(t *testing.T) {
	t.Parallel()
	paths := slices.Collect(maps.Keys(allFields()))
	names := slices.Concat(secretFields, slices.Collect(maps.Keys(advice)), slices.Collect(maps.Keys(choices)), slices.Collect(maps.Keys(tolerated)))
	for _, name := range names {
		if !slices.ContainsFunc(paths, func(path string) bool { return isField(path, name) }) {
			t.Errorf("no CRD has the field %s", name)
		}
	}
}

func TestEveryPatternHasWords(t *testing.T) {
	t.Parallel()
	for path, schemas := range allFields() {
		for _, s := range schemas {
			if s.Pattern != nil && !s.IntOrString && adviceFor(path) == "" {
				t.Errorf("%s has a pattern, and no entry in advice", path)
			}
		}
	}
}

// presence matches the parts of a rule that ask whether a field is set.
var presence = regexp.MustCompile(`has\(self\.\w+\)|self\.\w+\.size\(\) > 0`)

// Only a rule that demands a choice among fields has no field to blame.
func TestEveryRuleHasAMessageAndAField(t *testing.T) {
	t.Parallel()
	for path, schemas := range allFields() {
		for _, s := range schemas {
			for _, rule := range s.Rules {
				if rule.Message == "" || strings.ContainsAny(rule.Message, `^$\`) {
					t.Errorf("%s: the rule %s has the message %q, want one in words", path, rule.Source, rule.Message)
				}
				isChoice := path != "spec" && !strings.Contains(presence.ReplaceAllString(rule.Source, ""), "self")
				if s.Properties != nil && rule.program != nil && rule.FieldPath == "" && !isChoice {
					t.Errorf("%s: the rule %s has no fieldPath", path, rule.Source)
				}
			}
		}
	}
}

// A user may write the password itself in place of a reference to a Secret, or of the object that holds the reference.
func TestEveryPlaceOfASecretReferenceIsSecret(t *testing.T) {
	t.Parallel()
	for path, schemas := range allFields() {
		fields := schemas[0].Properties
		isReference := len(fields) == 2 && fields["name"] != nil && fields["key"] != nil
		if (isReference || fields["secretRef"] != nil) && !IsSecret(path) {
			t.Errorf("%s is not in secretFields", path)
		}
	}
}
