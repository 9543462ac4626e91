package contract

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// compilers are the folders with TypeScript 5 and 7.
var compilers = []string{newestModules, "typescript7/node_modules"}

// compile checks the types of files in a project, and returns the compiler's errors.
func compile(t *testing.T, modules, project string, arguments ...string) string {
	t.Helper()
	compiler, err := filepath.Abs(filepath.Join(modules, ".bin", "tsc"))
	must(t, err)
	options := []string{"--noEmit", "--strict", "--module", "nodenext", "--skipDefaultLibCheck"}
	cmd := exec.CommandContext(t.Context(), compiler, append(options, arguments...)...)
	cmd.Dir = project
	out, err := cmd.CombinedOutput()
	if err != nil && !bytes.Contains(out, []byte("error TS")) {
		t.Fatalf("%s: %v\n%s", compiler, err, out)
	}
	return string(out)
}

// generateTypes writes the types of a description to generated/NAME.d.ts.
func generateTypes(t *testing.T, project, name string, description []byte) {
	t.Helper()
	must(t, os.WriteFile(filepath.Join(project, name+".json"), description, 0o600))
	run(t, project, installed(t, ".bin/openapi-typescript"), name+".json", "--default-non-nullable=false", "--output", "generated/"+name+".d.ts")
}

// The front compiles with the descriptions of the services in Python and Go, and fails with those of breaking releases.
func TestShopFrontTypes(t *testing.T) {
	t.Parallel()
	project := javascriptProject(t, shopSource+"/front")
	link(t, project, "@types")
	describe := func(service string, changes ...string) {
		description, err := os.ReadFile(filepath.Join(shopSource, service, "openapi.json"))
		must(t, err)
		generateTypes(t, project, service, []byte(strings.NewReplacer(changes...).Replace(string(description))))
	}
	front := []string{"--allowJs", "--checkJs", "--skipLibCheck", "--types", "node", "front.js"}

	describe("orders")
	describe("stock")
	if mistakes := compile(t, compilers[1], project, front...); mistakes != "" {
		t.Errorf("with today's services:\n%s", mistakes)
	}

	describe("orders", `"cents"`, `"amount"`)
	describe("stock", `"string"`, `"integer"`)
	for _, modules := range compilers {
		mistakes := compile(t, modules, project, front...)
		for _, want := range []string{"Property 'cents' does not exist", "Type 'string' is not assignable to type 'number'"} {
			if !strings.Contains(mistakes, want) {
				t.Errorf("%s does not report %q:\n%s", modules, want, mistakes)
			}
		}
	}
}

// The description of a service in JavaScript types its caller, and both compilers name a missing field.
func TestDescribedTypes(t *testing.T) {
	t.Parallel()
	project := javascriptProject(t, "testdata/described")
	link(t, project, "zod")
	generateTypes(t, project, "rooms", []byte(run(t, project, "node", "rooms.mjs")))
	for _, modules := range compilers {
		mistakes := compile(t, modules, project, "caller.mts")
		if strings.Count(mistakes, "error TS") != 1 || !strings.Contains(mistakes, "caller.mts(10,") || !strings.Contains(mistakes, "'people' is missing") {
			t.Errorf("%s reports:\n%s", modules, mistakes)
		}
	}
}

// TestInstallJavaScript compiles the same program with TypeScript 5.
func TestDeclarationsWithTypeScript7(t *testing.T) {
	t.Parallel()
	project := javascriptProject(t, "testdata/typescript")
	link(t, project, "zod")
	if mistakes := compile(t, compilers[1], project, "shop.mts"); mistakes != "" {
		t.Error(mistakes)
	}
}
