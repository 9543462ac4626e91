package contract

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

// typedReleases lists the releases from 0.5.0 on. Each has a frozen TypeScript program in testdata/released.
var typedReleases = previous.Releases[1:]

// Each release's TypeScript programs compile with the current type declarations. As a control, they also compile with their
// own release's.
func TestReleasedTypeScriptPrograms(t *testing.T) {
	t.Parallel()
	project := t.TempDir()
	install := func(folder, source string) {
		must.Succeed(t, os.CopyFS(filepath.Join(project, folder, "node_modules", "wamp-service"), os.DirFS(source+"/clients/javascript")))
	}
	copyAs := func(name, source string) string {
		content, err := os.ReadFile(source)
		must.Succeed(t, err)
		must.Succeed(t, os.WriteFile(filepath.Join(project, name), content, 0o600))
		return name
	}
	install(".", "../..")
	link(t, project, "zod")
	var programs, controls []string
	for _, release := range typedReleases {
		checkout, err := release.Checkout(t.Context(), "../..")
		must.Succeed(t, err)
		install(release.Tag, checkout)
		program := "testdata/released/" + release.Tag + ".mts"
		controls = append(controls, copyAs(release.Tag+"/control.mts", program))
		programs = append(programs, copyAs(release.Tag+".mts", program))
		ownTests, err := filepath.Glob(checkout + "/test/contract/testdata/typescript/*.mts")
		must.Succeed(t, err)
		for _, file := range ownTests {
			programs = append(programs, copyAs(release.Tag+"-"+filepath.Base(file), file))
		}
	}
	// Compile the controls only with TypeScript 7. With the types of 0.6.0, TypeScript 5 rejects a Service where one with
	// fewer procedures is expected.
	for modules, files := range map[string][]string{compilers[0]: programs, compilers[1]: slices.Concat(programs, controls)} {
		if diagnostics := compile(t, modules, project, append([]string{"--skipLibCheck"}, files...)...); diagnostics != "" {
			t.Errorf("the compiler in %s reported errors, want none:\n%s", modules, diagnostics)
		}
	}
}
