package goapi

import (
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// fieldSearch finds the fields of internal types that a program could read with a release, and cannot read with this source.
// A program cannot name an internal type, but can use the fields of a value that an importable package returns. apidiff does
// not look inside such types. Their names may change, so the search follows both versions from the same exported name.
type fieldSearch struct {
	seen    map[[2]*types.Named]bool
	removed []string
}

// removedInternalFields returns a message for each removed field of an internal type that programs could reach through the
// released API.
func removedInternalFields(released, now []*types.Package) []string {
	search := fieldSearch{seen: map[[2]*types.Named]bool{}}
	for _, p := range released {
		i := slices.IndexFunc(now, func(current *types.Package) bool { return current.Path() == p.Path() })
		if i < 0 {
			// The whole package was removed, which apidiff already reports.
			continue
		}
		for _, name := range p.Scope().Names() {
			old := p.Scope().Lookup(name)
			current := now[i].Scope().Lookup(name)
			if old.Exported() && current != nil {
				search.follow(old.Type(), current.Type())
			}
		}
	}
	return search.removed
}

// follow recursively compares the members, elements and results of a released type with those of the current type.
func (s *fieldSearch) follow(old, now types.Type) {
	old = types.Unalias(old)
	now = types.Unalias(now)
	if named, ok := old.(*types.Named); ok {
		if !s.isNewPair(named, now) {
			return
		}
		s.followMembers(named, now)
	} else if _, ok := old.(*types.Struct); ok {
		s.followMembers(old, now)
	}
	oldParts := parts(old.Underlying())
	nowParts := parts(now.Underlying())
	for i := range min(len(oldParts), len(nowParts)) {
		s.follow(oldParts[i], nowParts[i])
	}
}

// isNewPair reports whether old is a type of this module that has not been compared with now, and records the pair.
func (s *fieldSearch) isNewPair(old *types.Named, now types.Type) bool {
	owner := old.Obj().Pkg()
	if owner == nil || !strings.HasPrefix(owner.Path(), module+"/") {
		return false
	}
	nowNamed, _ := now.(*types.Named)
	pair := [2]*types.Named{old, nowNamed}
	if s.seen[pair] {
		return false
	}
	s.seen[pair] = true
	return true
}

// followMembers follows the exported fields of a type, and the exported methods of a type that is not internal.
func (s *fieldSearch) followMembers(old, now types.Type) {
	named, _ := old.(*types.Named)
	isInternal := named != nil && internal(named.Obj().Pkg().Path())
	for _, member := range fieldsAndMethods(old) {
		_, isField := member.(*types.Var)
		if !member.Exported() || isInternal && !isField {
			continue
		}
		// Skip a promoted member that is shadowed by another member with the same name.
		visible, _, _ := types.LookupFieldOrMethod(old, true, nil, member.Name())
		if visible != member {
			continue
		}
		current, _, _ := types.LookupFieldOrMethod(now, true, nil, member.Name())
		_, isStillField := current.(*types.Var)
		switch {
		case isInternal && !isStillField:
			s.removed = append(s.removed, fullName(named.Obj())+"."+member.Name()+": removed")
		case current != nil:
			s.follow(member.Type(), current.Type())
		}
	}
}

// parts returns the types of a container's keys and elements, or of a function's results.
func parts(t types.Type) []types.Type {
	switch t := t.(type) {
	case *types.Map:
		return []types.Type{t.Key(), t.Elem()}
	case interface{ Elem() types.Type }:
		return []types.Type{t.Elem()}
	case *types.Signature:
		var results []types.Type
		for result := range t.Results().Variables() {
			results = append(results, result.Type())
		}
		return results
	}
	return nil
}

func TestRemovedFieldsOfInternalTypesAreFound(t *testing.T) {
	const importable = `import b "` + module + `/internal/b"
		func Function() (*b.Result, error) { return nil, nil }
		type S struct{ Field map[string][]b.Element }
		func (*S) Method() b.Outer { return b.Outer{} }
		func Takes(b.Parameter) {}`
	record := filepath.Join(t.TempDir(), recordFile)
	writeRecord(t, record, loadCode(t, map[string]string{"a": importable, "internal/b": `
		type Result struct{ Kept, Gone, private, NowAMethod int; Next *Result }
		type Element struct{ Gone, NowPromoted int }
		type Outer struct{ Nested Inner; embedded }
		type Inner struct{ Gone int }
		type embedded struct{ Promoted int }
		type Parameter struct{ Gone int }
		type Unused struct{ Gone int }`}))
	got := breaks(readRecord(t, record), loadCode(t, map[string]string{"a": importable, "internal/b": `
		type Result struct{ Kept, New int; Next *Result }
		func (Result) NowAMethod() int { return 0 }
		type Element struct{ embedded }
		type Outer struct{ Nested Renamed }
		type Renamed struct{}
		type embedded struct{ NowPromoted int }
		type Parameter struct{}
		type Unused struct{}`}))
	want := []string{
		"internal/b.Element.Gone: removed", "internal/b.Inner.Gone: removed", "internal/b.Outer.Promoted: removed",
		"internal/b.Result.Gone: removed", "internal/b.Result.NowAMethod: removed",
	}
	if !slices.Equal(got, want) {
		t.Errorf("breaks = %q, want %q", got, want)
	}
}
