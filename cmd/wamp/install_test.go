package main

import (
	"encoding/json"
	"os/exec"
	"testing"
)

// go.mod has no replace or exclude directive, because go install PACKAGE@VERSION rejects a module that has one.
func TestGoInstall(t *testing.T) {
	out, err := exec.Command("go", "mod", "edit", "-json").Output()
	if err != nil {
		t.Fatal(err)
	}
	var mod struct {
		Module           struct{ Path string }
		Replace, Exclude []any
	}
	if err := json.Unmarshal(out, &mod); err != nil {
		t.Fatal(err)
	}
	if mod.Module.Path != "github.com/wamp-operator/wamp-operator" || len(mod.Replace)+len(mod.Exclude) > 0 {
		t.Errorf("module %s replaces %v and excludes %v, want the project's module with neither directive", mod.Module.Path, mod.Replace, mod.Exclude)
	}
}
