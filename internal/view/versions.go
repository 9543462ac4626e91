package view

import (
	"cmp"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"
)

// This file orders the versions that programs report.

// CompareVersions orders semantic versions by their numbers, so that v1.9.0 precedes v1.10.0. Other texts come first, in
// alphabetical order.
func CompareVersions(a, b string) int {
	first, second := parseVersion(a), parseVersion(b)
	switch {
	case first.LessThan(second):
		return -1
	case second.LessThan(first):
		return 1
	default:
		return strings.Compare(a, b)
	}
}

// lowest precedes every other semantic version.
var lowest = version.MustParseSemantic("0.0.0-0")

func parseVersion(text string) *version.Version {
	parsed, _ := version.ParseSemantic(text) // nil if text is not a semantic version
	return cmp.Or(parsed, lowest)
}
