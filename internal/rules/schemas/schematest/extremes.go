package schematest

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	numberInRule = regexp.MustCompile(`[<>]=? (\d+)`)
	textInRule   = regexp.MustCompile(`(?:duration|quantity)\('([^']+)'\)`)
)

// times are extreme values that the API server accepts for the format date-time. Go can parse only the first two.
var times = []any{"0001-01-01T00:00:00Z", "9999-12-31T23:59:59.999999999-23:59", "2030-01-01t00:00:00z", "2030-01-01T00:00:00+99:99"}

// Extremes returns values at and beyond the bounds of a field's type and of its rules. An API server refuses many of them.
// It returns none for an object or a list.
func Extremes(f Field) []any {
	s := f.Schema()
	var rules strings.Builder
	for _, rule := range s.Rules {
		rules.WriteString(rule.Source + "\n")
	}
	var values []any
	for _, match := range textInRule.FindAllStringSubmatch(rules.String(), -1) {
		values = append(values, match[1])
	}
	name := f.Path[len(f.Path)-1]
	switch {
	case s.Type == "integer":
		for _, match := range numberInRule.FindAllStringSubmatch(rules.String(), -1) {
			bound, _ := strconv.ParseInt(match[1], 10, 64)
			values = append(values, bound)
		}
		values = append(values, int64(math.MinInt64), int64(math.MaxInt32), int64(math.MaxInt32)+1, int64(math.MaxInt64))
	case s.IntOrString:
		values = append(values, int64(math.MaxInt64), "1e999", "1e1.5", strings.Repeat("9", 200))
		// Evaluating a CEL rule on this quantity would stall the API server itself.
		if rules.String() == "" {
			values = append(values, "1e-999999999")
		}
	case strings.Contains(rules.String(), "duration("):
		values = append(values, "2562047h", "9999999999h", "0.0000000001ms")
	case f.Path[0] == "status" && slices.Contains([]string{"lastTransitionTime", "time", "ejectedUntil"}, name):
		values = times
	case s.Type == "string" && len(s.Enum) == 0:
		length := 5000
		if s.MaxLength != nil {
			length = *s.MaxLength
		}
		values = append(values, strings.Repeat("a", length), "\x00\u2028%\"")
	}
	return values
}
