package snapshot

import (
	"regexp"
	"strconv"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// problemLine matches a line about an unknown field or an invalid value in the snapshot error of a router of 0.16.0.
var problemLine = regexp.MustCompile(`(?m)^\S+:\d+: (spec\.[\w.\[\]]+): (?:unknown field|("(?:[^"\\]|\\.)*") is not valid)`)

// refusedFieldsInText returns the fields that the snapshot error of a router of 0.16.0 names. That release does not report
// RouterDocumentsState.RefusedFields.
func refusedFieldsInText(text string) (fields []v1alpha1.RouterRefusedField) {
	for _, m := range problemLine.FindAllStringSubmatch(text, -1) {
		value, _ := strconv.Unquote(m[2]) // empty for an unknown field
		fields = append(fields, v1alpha1.RouterRefusedField{Path: m[1], Unknown: m[2] == "", Value: value})
	}
	return fields
}
