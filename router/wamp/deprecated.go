package wamp

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// ValidURI is ValidPattern with Exact.
//
// Deprecated: Use URILimits.Check.
func ValidURI(uri string, strict bool) error { return ValidPattern(uri, Exact, strict) }

// ValidPattern returns an error if uri is empty or routers refuse it. With strict, its components may
// have only a to z, 0 to 9 and _.
//
// Deprecated: Use URILimits.Check.
func ValidPattern(uri string, match Match, strict bool) error {
	if uri == "" {
		return errors.New("the URI is empty")
	}
	if err := (URILimits{}).Check(uri, match); err != nil || !strict {
		return err
	}
	for _, r := range uri {
		if !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789_.", r) {
			return uriError(uri, fmt.Sprintf("has %q; only a-z, 0-9, _ and dots are allowed", r))
		}
	}
	return nil
}

// List returns the elements of a list; ok is false for any other value.
//
// Deprecated: Use Elements, which does not allocate a slice.
func (v Value) List() (elements []Value, ok bool) {
	all, ok := v.Elements()
	if !ok {
		return nil, false
	}
	return slices.Collect(all), true
}
