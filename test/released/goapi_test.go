package released

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

const module = "github.com/wamp-operator/wamp-operator/"

// publicPackages lists the packages that the manual shows. A package with names is compared only in those.
var publicPackages = map[string][]string{
	"api/v1alpha1":             nil,
	"router":                   nil,
	"router/client":            nil,
	"router/client/clientotel": nil,
	"router/client/clienttest": nil,
	"router/client/openapi":    nil,
	"router/transport":         {"transport.ErrTooLarge"},
	"router/wamp":              nil,
}

// The test compiles the packages of the previous release, so it does not run under -short.
func TestGoAPI(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	checkout, err := previous.Checkout(t.Context(), root)
	must.Succeed(t, err)
	released := loadPublicPackages(t, checkout)
	now := loadPublicPackages(t, root)
	for path, promised := range publicPackages {
		t.Run(path, func(t *testing.T) {
			changes := compareGo(released[path], now[path])
			if promised != nil {
				changes = slices.DeleteFunc(changes, func(c change) bool { return !slices.Contains(promised, c.names[0]) })
			}
			changes = slices.DeleteFunc(changes, func(c change) bool { return routerTypeCopy.MatchString(c.names[0]) })
			expectAnnounced(t, changes)
		})
	}
}

// routerTypeCopy matches the generated deep copies of the types that router and operator exchange. The manual shows none of them.
var routerTypeCopy = regexp.MustCompile(`^v1alpha1\.Router\w+\.DeepCopy(Into)?$`)

// loadPublicPackages returns the types of publicPackages in the module at dir.
func loadPublicPackages(t *testing.T, dir string) map[string]*types.Package {
	t.Helper()
	var paths []string
	for path := range publicPackages {
		paths = append(paths, module+path)
	}
	// These are the settings with which package previous builds the release's router, so the two share the build cache.
	loaded, err := packages.Load(&packages.Config{
		Context:    t.Context(),
		Mode:       packages.NeedName | packages.NeedTypes,
		Dir:        dir,
		Env:        append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off"),
		BuildFlags: []string{"-trimpath"},
	}, paths...)
	must.Succeed(t, err)
	all := map[string]*types.Package{}
	for _, p := range loaded {
		for _, problem := range p.Errors {
			err = errors.Join(err, problem)
		}
		all[strings.TrimPrefix(p.PkgPath, module)] = p.Types
	}
	if err != nil {
		t.Fatalf("loading the packages in %s: %v", dir, err)
	}
	return all
}

// symbolNoise matches what apidiff adds to a symbol's name, as in "(*Box[T]).Get" or "Get, method set of *Box".
var symbolNoise = regexp.MustCompile(`[(*)]|\[.*\]|,.*`)

// compareGo returns the incompatible changes of a package. Their names have the form of go doc, such as wamp.Value.List.
func compareGo(released, now *types.Package) (changes []change) {
	for _, c := range apidiff.Changes(released, now).Changes {
		if c.Compatible {
			continue
		}
		symbol, description, _ := strings.Cut(c.Message, ": ")
		changes = append(changes, changeOf(symbolName(released.Name(), symbol), "%s: %s", symbol, description))
	}
	return changes
}

// symbolName returns the name that the changelog needs for a symbol in apidiff's report on a package. apidiff also reports the
// members of other packages' types that the package exposes, with their import path. These are named after their type.
func symbolName(pkg, symbol string) string {
	symbol = symbolNoise.ReplaceAllString(symbol, "")
	slash := strings.LastIndex(symbol, "/")
	if slash < 0 {
		return pkg + "." + symbol
	}
	parts := strings.Split(symbol[slash+1:], ".")
	return strings.Join(parts[:min(2, len(parts))], ".")
}

func TestBreaksOfGo(t *testing.T) {
	const released = `package shop
		var ErrSoldOut error
		type Cart struct{ Items int }
		func (*Cart) Add(n int) {}
		type Box[T any] struct{}
		func (*Box[T]) Open() {}
		type Store interface{ Load() }
	`
	for name, test := range map[string]struct {
		old, new string
		// symbol is the name that the changelog needs, or empty if the change is compatible.
		symbol string
	}{
		"a variable is gone":                 {old: "var ErrSoldOut error", symbol: "shop.ErrSoldOut"},
		"a field has another type":           {old: "Items int", new: "Items string", symbol: "shop.Cart.Items"},
		"a method has another parameter":     {old: "n int", new: "n, m int", symbol: "shop.Cart.Add"},
		"a method of a generic type is gone": {old: "Open", new: "open", symbol: "shop.Box.Open"},
		"an interface has a further method":  {old: "Load()", new: "Load(); Save()", symbol: "shop.Store.Save"},
		"a field is new":                     {old: "Items int", new: "Items, Total int"},
		"a function is new":                  {old: "var ", new: "func Checkout() {}; var "},
	} {
		t.Run(name, func(t *testing.T) {
			changes := compareGo(checkGo(t, released), checkGo(t, strings.Replace(released, test.old, test.new, 1)))
			if left := unannounced(changes, "`shop.Cart` and `shop.Other` have changed."); (len(left) == 0) != (test.symbol == "") {
				t.Errorf("with other names in the changelog, the comparison reported %v", left)
			}
			if left := unannounced(changes, "`"+test.symbol+"` has changed."); len(left) > 0 {
				t.Errorf("with %q in the changelog, the comparison reported %v", test.symbol, left)
			}
		})
	}
}

func TestMemberOfAnotherPackageIsNamedAfterItsType(t *testing.T) {
	if got := symbolName("router", "(*./internal/report.Reporter).Callees"); got != "report.Reporter" {
		t.Errorf("symbolName() = %q, want report.Reporter", got)
	}
}

// checkGo returns the types of a package that consists of source.
func checkGo(t *testing.T, source string) *types.Package {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "shop.go", source, parser.SkipObjectResolution)
	must.Succeed(t, err)
	checked, err := new(types.Config).Check("example.com/shop", files, []*ast.File{file}, nil)
	must.Succeed(t, err)
	return checked
}
