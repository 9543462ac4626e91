package v1alpha1

import (
	"maps"
	"regexp"
	"slices"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

// MaxAttributesLength is the most characters that the names and values of a session's attributes may have in all.
const MaxAttributesLength = 1024

const maxAttributes = 16

// These messages match the CRD's validation rules.
const (
	msgAttributeName    = "each name must have 1 to 63 letters, digits and '_', with a letter first, for example tenant"
	msgAttributePath    = "each value must be a path of 1 to 255 characters, for example org.id"
	msgAttributesLength = "names and values must have at most 1024 characters in all"
)

var attributeName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_]{0,62}$`)

// validateAttributeValues checks the attributes of a principal. Its errors are logged, so they omit the values.
func validateAttributeValues(at *field.Path, values map[string]string) field.ErrorList {
	errs := validateAttributeNames(at, values)
	length := 0
	for name, value := range values {
		length += utf8.RuneCountInString(name) + utf8.RuneCountInString(value)
	}
	if length > MaxAttributesLength {
		errs = append(errs, field.Invalid(at, length, msgAttributesLength))
	}
	return errs
}

func validateAttributePaths(at *field.Path, paths map[string]string) field.ErrorList {
	errs := validateAttributeNames(at, paths)
	for _, path := range slices.Sorted(maps.Values(paths)) {
		if path == "" || utf8.RuneCountInString(path) > maxClaimLength {
			errs = append(errs, field.Invalid(at, path, msgAttributePath))
		}
	}
	return errs
}

func validateAttributeNames(at *field.Path, byName map[string]string) (errs field.ErrorList) {
	if len(byName) > maxAttributes {
		errs = append(errs, field.TooMany(at, len(byName), maxAttributes))
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		if !attributeName.MatchString(name) {
			errs = append(errs, field.Invalid(at, name, msgAttributeName))
		}
	}
	return errs
}
