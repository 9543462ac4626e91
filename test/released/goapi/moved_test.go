package goapi

import (
	"fmt"
	"go/types"
	"regexp"
	"strings"
)

// moves maps the full names of types that were moved or renamed to the released names, which are
// now aliases. apidiff reports every use of such a type as changed, and does not look inside it.
type moves map[string]string

func fullName(o types.Object) string { return o.Pkg().Path() + "." + o.Name() }

// findMoves returns the moved types, and the incompatible changes inside them.
func findMoves(released, now []*types.Package) (m moves, changes []string) {
	m = moves{}
	current, pairs := map[string]*types.Package{}, map[types.Object]types.Type{}
	for _, p := range now {
		current[p.Path()] = p
	}
	for _, p := range released {
		for _, name := range p.Scope().Names() {
			old, ok := p.Scope().Lookup(name).(*types.TypeName)
			if !ok || current[p.Path()] == nil {
				continue
			}
			alias, ok := current[p.Path()].Scope().Lookup(name).(*types.TypeName)
			if !ok || !alias.IsAlias() {
				continue
			}
			target, ok := alias.Type().(*types.Alias).Rhs().(interface{ Obj() *types.TypeName })
			if !ok || target.Obj().Pkg() == nil {
				continue
			}
			m[fullName(target.Obj())] = fullName(old)
			// Compare members only for types that moved to another package. apidiff covers renames within a package.
			if target.Obj().Pkg().Path() != p.Path() {
				pairs[old] = alias.Type()
			}
		}
	}
	for old, moved := range pairs {
		members := m.members(moved)
		for name, was := range m.members(old.Type()) {
			if is, ok := members[name]; !ok {
				changes = append(changes, fmt.Sprintf("%s.%s: removed", fullName(old), name))
			} else if is != was {
				changes = append(changes, fmt.Sprintf("%s.%s: changed from %s to %s", fullName(old), name, was, is))
			}
		}
		// For an interface, an added method is also incompatible, because it breaks existing implementations.
		if types.IsInterface(old.Type()) {
			before := m.members(old.Type())
			for name := range members {
				if _, ok := before[name]; !ok {
					changes = append(changes, fmt.Sprintf("%s.%s: added", fullName(old), name))
				}
			}
		}
		if types.Comparable(old.Type()) && !types.Comparable(moved) {
			changes = append(changes, fullName(old)+": old is comparable, new is not")
		}
	}
	return m, changes
}

// members returns the types of the exported fields and methods of t, by name.
func (m moves) members(t types.Type) map[string]string {
	all := map[string]string{}
	add := func(o types.Object) {
		if o.Exported() {
			all[o.Name()] = m.undo(parameterName.ReplaceAllString(o.Type().String(), "$1"))
		}
	}
	if s, ok := t.Underlying().(*types.Struct); ok {
		for f := range s.Fields() {
			add(f)
		}
	} else if i, ok := t.Underlying().(*types.Interface); ok {
		for method := range i.Methods() {
			add(method)
		}
	} else {
		all["(underlying)"] = m.undo(t.Underlying().String())
	}
	for method := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		add(method.Obj())
	}
	return all
}

var (
	parameterName = regexp.MustCompile(`(\(|, )\w+ `)
	qualifiedName = regexp.MustCompile(regexp.QuoteMeta(module) + `[\w/]*\.\w+`)
	typeChange    = regexp.MustCompile(`^\.(/[\w/]+\.).*: changed from (.*) to (.*)$`)
)

// renamedPackages lists the internal packages and types that released signatures mention under an earlier name. No program
// outside the module can name such a package, so none can notice the change.
var renamedPackages = strings.NewReplacer(
	"/internal/majority.Side", "/internal/majority.Supporters",
	"/internal/view.KeptPlaces", "/internal/view.AbandonedCalls",
	"/internal/merged.", "/internal/view.",
	"/router/internal/handover.", "/router/internal/contract.",
	"/router/internal/contract.LongCall", "/router/internal/longcalls.Call",
	"/router/internal/contract.Procedure", "/router/internal/longcalls.Procedure",
	"/router/internal/budget.Room", "/router/internal/budget.Shortfall",
	"/router/internal/contract.Reading", "/router/internal/contract.TopicProgress",
	"/router/internal/contract.Reunion", "/router/internal/contract.RouterReconnection",
	"/router/internal/liveness.Doubt", "/router/internal/liveness.SuspicionLevel",
	"/router/internal/lines.", "/router/internal/loglimit.",
	"/router/internal/oversize.", "/router/internal/sizelimit.",
)

// undo normalizes text for comparison: moved types get their released names, and internal packages their current names.
func (m moves) undo(text string) string {
	text = renamedPackages.Replace(text)
	return qualifiedName.ReplaceAllStringFunc(text, func(name string) string {
		if old, ok := m[name]; ok {
			return old
		}
		return name
	})
}

// explains reports whether a message of apidiff describes nothing but moves.
func (m moves) explains(message string) bool {
	match := typeChange.FindStringSubmatch(message)
	if match == nil {
		return false
	}
	local := func(text string) string { return strings.ReplaceAll(m.undo(text), module+match[1], "") }
	return local(match[2]) == local(match[3])
}
