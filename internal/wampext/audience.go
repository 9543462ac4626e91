package wampext

import (
	"regexp"
	"strings"
)

// audienceOption matches the names that begin like eligible or exclude, in any case and with the usual typing errors.
var audienceOption = regexp.MustCompile(`(?i)^(x?_)?(el+[ie]?g|ex[ck]?lu|excul)`)

// LooksLikeAudience reports whether the name of an option is eligible or exclude, begins with one of them, or is a misspelling
// of such a name.
func LooksLikeAudience(name string) bool {
	// The first letter spares most options the regular expression.
	return name != "" && strings.ContainsRune("eExX_", rune(name[0])) && audienceOption.MatchString(name)
}
