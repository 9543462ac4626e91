package wamp

import "testing"

func TestDeprecatedValidPattern(t *testing.T) {
	for _, c := range []struct {
		uri           string
		match         Match
		loose, strict bool
	}{
		{"com.a_1", Exact, true, true}, {"com.Add", Exact, true, false}, {"com.", Exact, false, false},
		{"com.", Prefix, true, true}, {"", Prefix, false, false}, {"a..b", Wildcard, true, true}, {"a b", Exact, false, false},
	} {
		loose, strict := ValidPattern(c.uri, c.match, false), ValidPattern(c.uri, c.match, true)
		if (loose == nil) != c.loose || (strict == nil) != c.strict {
			t.Errorf("%s %q: loose %v, strict %v, want valid = %v and %v", c.match, c.uri, loose, strict, c.loose, c.strict)
		}
	}
}

func TestDeprecatedList(t *testing.T) {
	if list, ok := (Value{Format: JSON, Raw: []byte(`[1,[2]]`)}).List(); !ok || len(list) != 2 || string(list[1].Raw) != "[2]" {
		t.Errorf("List() = %v, %t, want the elements 1 and [2]", list, ok)
	}
	if _, ok := (Value{Format: JSON, Raw: []byte(`{}`)}).List(); ok {
		t.Error("List() accepts a dictionary")
	}
}
