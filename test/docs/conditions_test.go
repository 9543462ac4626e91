package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var reasonConstant = regexp.MustCompile(`(?m)^\s*[Rr]eason[A-Za-z]+\s*=\s*"([A-Za-z]+)"`)

// ordinary lists the reasons of rollout decisions that the Progressing condition reports as RollingOut.
var ordinary = []string{"RouterStopping", "PodMissing", "RouterStarting", "RoutersSettling"}

// conditions.md explains every reason that a condition or an event can have.
func TestConditionsExplainEveryReason(t *testing.T) {
	page := read(t, "conditions.md")
	reasons := 0
	err := filepath.WalkDir("../controllers", func(path string, _ os.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for _, reason := range reasonConstant.FindAllStringSubmatch(string(source), -1) {
			reasons++
			if !slices.Contains(ordinary, reason[1]) && !strings.Contains(page, "`"+reason[1]+"`") {
				t.Errorf("%s has the reason %s, which conditions.md does not explain", path, reason[1])
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if reasons < 30 {
		t.Errorf("%d reasons were found in controllers; has their form changed?", reasons)
	}
}
