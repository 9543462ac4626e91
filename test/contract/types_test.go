package contract

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// generatorModules has openapi-typescript, and TypeScript 5, which that generator requires of its users.
const generatorModules = "typescript5/node_modules"

// compilers are the folders with the tested versions of TypeScript.
var compilers = []string{generatorModules, newestModules}

// generatorPrograms returns the absolute path of the folder with the programs of generatorModules.
func generatorPrograms(t *testing.T) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join(generatorModules, ".bin"))
	must.Succeed(t, err)
	return path
}

// compile checks the types of files in a project, and returns the compiler's errors.
func compile(t *testing.T, modules, project string, arguments ...string) string {
	t.Helper()
	compiler, err := filepath.Abs(filepath.Join(modules, ".bin", "tsc"))
	must.Succeed(t, err)
	options := []string{"--noEmit", "--strict", "--module", "nodenext", "--skipDefaultLibCheck"}
	cmd := exec.CommandContext(t.Context(), compiler, append(options, arguments...)...)
	cmd.Dir = project
	out, err := cmd.CombinedOutput()
	if err != nil && !bytes.Contains(out, []byte("error TS")) {
		t.Fatalf("running %s: %v\n%s", compiler, err, out)
	}
	return string(out)
}

// generateTypes converts an OpenAPI description to TypeScript types in generated/NAME.d.ts.
func generateTypes(t *testing.T, project, name string, description []byte) {
	t.Helper()
	must.Succeed(t, os.WriteFile(filepath.Join(project, name+".json"), description, 0o600))
	run(t, project, filepath.Join(generatorPrograms(t), "openapi-typescript"), name+".json", "--default-non-nullable=false", "--output", "generated/"+name+".d.ts")
}

// The shop's front end type-checks against the descriptions of the Python and Go services, and fails to after a breaking
// change to them.
func TestShopFrontTypes(t *testing.T) {
	t.Parallel()
	project := javascriptProject(t, shopSource+"/front")
	link(t, project, "@types")
	describe := func(service string, changes ...string) {
		description, err := os.ReadFile(filepath.Join(shopSource, service, "openapi.json"))
		must.Succeed(t, err)
		generateTypes(t, project, service, []byte(strings.NewReplacer(changes...).Replace(string(description))))
	}
	front := []string{"--allowJs", "--checkJs", "--skipLibCheck", "--types", "node", "front.js"}

	describe("orders")
	describe("stock")
	if diagnostics := compile(t, newestModules, project, front...); diagnostics != "" {
		t.Errorf("the front end does not compile against the current services:\n%s", diagnostics)
	}

	describe("orders", `"cents"`, `"amount"`)
	describe("stock", `"string"`, `"integer"`)
	for _, modules := range compilers {
		diagnostics := compile(t, modules, project, front...)
		for _, want := range []string{"Property 'cents' does not exist", "Type 'string' is not assignable to type 'number'"} {
			if !strings.Contains(diagnostics, want) {
				t.Errorf("%s does not report %q:\n%s", modules, want, diagnostics)
			}
		}
	}
}

// Types generated from a JavaScript service's OpenAPI description make both compilers report a field that its caller omits.
func TestDescribedTypes(t *testing.T) {
	t.Parallel()
	project := javascriptProject(t, "testdata/described")
	link(t, project, "zod")
	generateTypes(t, project, "rooms", []byte(run(t, project, "node", "rooms.mjs")))
	for _, modules := range compilers {
		diagnostics := compile(t, modules, project, "caller.mts")
		if strings.Count(diagnostics, "error TS") != 1 || !strings.Contains(diagnostics, "caller.mts(10,") || !strings.Contains(diagnostics, "'people' is missing") {
			t.Errorf("the compiler in %s reported:\n%s\nwant only that 'people' is missing in line 10", modules, diagnostics)
		}
	}
}

// convertResult is a Python script that validates a result against a model, as the call option "returns" does. It then
// repeats the validation with each field removed.
const convertResult = `
import json, sys, models, pydantic
model = getattr(models, sys.argv[1])
result = json.loads(sys.argv[2])
print(repr(model.model_validate(result)))
for name in result:
    try:
        model.model_validate({key: value for key, value in result.items() if key != name})
    except pydantic.ValidationError:
        print("needs", name)
`

// The quicktype command in examples/guides/types/README.md generates working pydantic models from an OpenAPI description.
func TestGeneratedModels(t *testing.T) {
	t.Parallel()
	if *pythonNewest == "" {
		testrun.Missing(t, "no interpreter is given; make test-contract installs one")
	}
	quicktype, err := filepath.Abs("quicktype/node_modules/.bin/quicktype")
	must.Succeed(t, err)
	orders, err := os.ReadFile(shopSource + "/orders/openapi.json")
	must.Succeed(t, err)
	project := javascriptProject(t, "testdata/described")
	link(t, project, "zod")
	for _, test := range []struct {
		description, model, result string
		want                       []string
	}{
		{string(orders), "Totals", `{"orders": 2, "cents": 500}`, []string{"Totals(cents=500, orders=2)", "needs cents"}},
		{
			run(t, project, "node", "rooms.mjs"), "COMRoomsBookReturnsConfirmation", `{"id": 1, "start": "2026-05-01T09:00:00Z", "doorCode": "17"}`,
			[]string{"doorCode='17'", "start=datetime.datetime(2026, 5, 1, 9, 0", "needs doorCode"},
		},
	} {
		must.Succeed(t, os.WriteFile(filepath.Join(project, "openapi.json"), []byte(test.description), 0o600))
		run(t, project, quicktype, "-s", "schema", "openapi.json#/components/schemas/", "--python-version", "3.7",
			"--pydantic-base-model", "--just-types", "--no-nice-property-names", "-o", "models.py")
		got := run(t, project, *pythonNewest, "-B", "-c", convertResult, test.model, test.result)
		for _, want := range test.want {
			if !strings.Contains(got, want) {
				t.Errorf("%s lacks %q:\n%s", test.model, want, got)
			}
		}
	}
}

// The package's type declarations compile with TypeScript 5. TestInstallJavaScript compiles the same program with the latest version.
func TestDeclarationsWithTypeScript5(t *testing.T) {
	t.Parallel()
	project := javascriptProject(t, "testdata/typescript")
	link(t, project, "zod")
	if diagnostics := compile(t, generatorModules, project, "shop.mts"); diagnostics != "" {
		t.Errorf("TypeScript 5 reported errors, want none:\n%s", diagnostics)
	}
}
