package wamp

import (
	"strings"
	"testing"
)

func TestPrefixWithoutMatchNamesTheOption(t *testing.T) {
	err := URILimits{}.Check("com.example.", Exact)
	if err == nil || !strings.Contains(err.Error(), "match: prefix") {
		t.Errorf("Check() = %v, want an error that suggests match: prefix", err)
	}
}
