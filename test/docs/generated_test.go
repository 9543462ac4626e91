package docs

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"regexp"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the generated pages")

// generators maps each page that make reference writes to the function that returns its text.
var generators = map[string]func(*testing.T) string{
	"cli.md":         commandsPage,
	"conditions.md":  conditionsPage,
	"timers.md":      timersPage,
	"wamp-router.md": routerConfigurationPage,
}

func TestGeneratedPagesAreCurrent(t *testing.T) {
	t.Parallel()
	for page, generate := range generators {
		t.Run(page, func(t *testing.T) {
			t.Parallel()
			want := generate(t)
			if *update {
				if err := os.WriteFile(page, []byte(want), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if read(t, page) != want {
				t.Errorf("%s is stale: run make reference", page)
			}
		})
	}
}

// newPage returns the beginning of a page that is generated from source.
func newPage(source, title, introduction string) *strings.Builder {
	var page strings.Builder
	fmt.Fprintf(&page, "<!-- Generated from %s by make reference. DO NOT EDIT. -->\n# %s\n\n%s\n", source, title, introduction)
	return &page
}

var (
	pageInComment = regexp.MustCompile(`docs/([\w-]+\.md)(#[\w-]+)?`)
	markupInText  = strings.NewReplacer("|", `\|`, "<", "&lt;", "*", `\*`)
)

// cell turns the text of a comment into a cell of a table, with links to the pages that it names.
func cell(comment string) string {
	parts := strings.Split(strings.Join(strings.Fields(comment), " "), "`")
	// The odd parts are code, in which Markdown needs no escapes.
	for i := 0; i < len(parts); i += 2 {
		parts[i] = pageInComment.ReplaceAllString(markupInText.Replace(parts[i]), "[$1]($1$2)")
	}
	return strings.Join(parts, "`")
}

// declarations returns the constants and types of a Go file. A declaration without parentheses passes its comment on to its spec.
func declarations(t *testing.T, file string) []ast.Spec {
	t.Helper()
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	var specs []ast.Spec
	for _, declaration := range parsed.Decls {
		group, ok := declaration.(*ast.GenDecl)
		if !ok || group.Tok != token.CONST && group.Tok != token.TYPE {
			continue
		}
		if value, ok := group.Specs[0].(*ast.ValueSpec); ok && !group.Lparen.IsValid() {
			value.Doc = group.Doc
		}
		specs = append(specs, group.Specs...)
	}
	return specs
}
