package main

import (
	"strings"
	"testing"
)

func TestClusterRefusesACacheWithASpace(t *testing.T) {
	err := prepareHost(layout{Cache: "/home/a user/.cache"})
	if err == nil || !strings.Contains(err.Error(), "contains ' ': set WAMP_CACHE") {
		t.Errorf("got %v, want a refusal that names the space", err)
	}
}
