package auth

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file stores the verified facts about a session, such as its tenant, which are passed to callees, subscribers
// and authorizers.

// AttributeSet is the attributes of a session. It does not change, and nil is the empty set. The values are behind a pointer, so
// that printing a struct with an AttributeSet reveals none.
type AttributeSet struct {
	// encoded is a CBOR dictionary with sorted keys and at least one entry.
	encoded *[]byte
}

// NewAttributeSet returns an AttributeSet from a map of attribute names to values. It returns nil for an empty map.
func NewAttributeSet(values map[string]string) *AttributeSet {
	if len(values) == 0 {
		return nil
	}
	w := wamp.StartDict(wamp.CBOR, nil)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		w.Str(name, values[name])
	}
	return &AttributeSet{encoded: new(w.Dict().Raw)}
}

// SelectAttributes builds an AttributeSet from paths, which maps attribute names to the paths of their values. find returns the value at a path,
// or nil to skip the attribute. The error's text contains no attribute values.
func SelectAttributes(paths map[string]string, find func(path string) any) (*AttributeSet, error) {
	if len(paths) == 0 {
		return nil, nil
	}
	values := make(map[string]string, len(paths))
	length := 0
	for name, path := range paths {
		found := find(path)
		if found == nil {
			continue
		}
		text, err := textOf(found)
		if err != nil {
			return nil, fmt.Errorf("the attribute %s %w", name, err)
		}
		values[name] = text
		length += utf8.RuneCountInString(name) + utf8.RuneCountInString(text)
	}
	if length > v1alpha1.MaxAttributesLength {
		return nil, fmt.Errorf("the attributes have %d characters, and the limit is %d", length, v1alpha1.MaxAttributesLength)
	}
	return NewAttributeSet(values), nil
}

// textOf returns a string as it is, and any other value as JSON.
func textOf(value any) (string, error) {
	if text, ok := value.(string); ok {
		return text, nil
	}
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if encoder.Encode(value) != nil {
		return "", errors.New("has a value that JSON cannot encode")
	}
	return strings.TrimSuffix(text.String(), "\n"), nil
}

// Get returns the value of an attribute, or "".
func (s *AttributeSet) Get(name string) string {
	value, _ := s.dict().Str(name)
	return value
}

func (s *AttributeSet) dict() wamp.Dict { return wamp.Dict{Format: wamp.CBOR, Raw: s.Value().Raw} }

// Equal reports whether two sets have the same names and values.
func (s *AttributeSet) Equal(other *AttributeSet) bool {
	return slices.Equal(s.Value().Raw, other.Value().Raw)
}

// Equivalent is like Equal, but ignores the order of list elements, because issuers change that order from token to token.
func (s *AttributeSet) Equivalent(other *AttributeSet) bool {
	return s.Equal(other) || maps.Equal(s.unordered(), other.unordered())
}

// unordered returns a map of attribute names to values, in which all JSON lists are sorted.
func (s *AttributeSet) unordered() map[string]string {
	values := map[string]string{}
	for name, value := range s.dict().All() {
		text, _ := value.Str()
		values[name] = string(sortLists(json.RawMessage(text)))
	}
	return values
}

// sortLists returns a JSON list or object with its lists sorted at any depth, and any other text unchanged.
func sortLists(text json.RawMessage) json.RawMessage {
	var list []json.RawMessage
	var object map[string]json.RawMessage
	switch {
	case json.Unmarshal(text, &list) == nil && list != nil:
		for i := range list {
			list[i] = sortLists(list[i])
		}
		slices.SortFunc(list, slices.Compare)
		text, _ = json.Marshal(list) // cannot fail: the elements have just been parsed
	case json.Unmarshal(text, &object) == nil && object != nil:
		for key := range object {
			object[key] = sortLists(object[key])
		}
		text, _ = json.Marshal(object)
	}
	return text
}

// Value returns the set as a WAMP dictionary, or the zero Value if the set is empty.
func (s *AttributeSet) Value() wamp.Value {
	if s == nil {
		return wamp.Value{}
	}
	return wamp.Value{Format: wamp.CBOR, Raw: *s.encoded}
}

// AddTo writes the set under a key, unless it is empty.
func (s *AttributeSet) AddTo(w *wamp.DictWriter, key string) {
	if s != nil {
		w.Value(key, s.Value())
	}
}
