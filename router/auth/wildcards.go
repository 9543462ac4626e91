package auth

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The shape of a wildcard pattern says which of its components are literal. Only one pattern of each shape can match a URI:
// the URI with the other components emptied. So a lookup takes one binary search in Role.wildcard for each shape, however
// many permissions there are. A pattern.Index would need a copy for each client whose role has placeholders.

// wildcardShapes lists the distinct shapes of a role's wildcard permissions by their number of components, the most specific
// first. A shape is stored as a permission whose literal components are all anyLiteral.
type wildcardShapes map[int][]wildcardPermission

const anyLiteral = "x"

// shapesOf returns the shapes of the wildcard permissions. A placeholder counts as a literal, since its value is one component.
func shapesOf(permissions []v1alpha1.Permission) wildcardShapes {
	shapes := wildcardShapes{}
	for _, p := range permissions {
		if p.Match != v1alpha1.PatternWildcard {
			continue
		}
		components := strings.Split(p.URI, ".")
		for i, component := range components {
			if component != "" {
				components[i] = anyLiteral
			}
		}
		shapes[len(components)] = append(shapes[len(components)], newWildcard(strings.Join(components, "."), 0))
	}
	for length, list := range shapes {
		slices.SortFunc(list, compareWildcards)
		distinct := slices.CompactFunc(list, func(a, b wildcardPermission) bool { return a.uri == b.uri })
		shapes[length] = slices.Clone(distinct)
	}
	return shapes
}

// usualURILength is the length of a URI up to which byWildcard allocates nothing.
const usualURILength = 256

// byWildcard returns the most specific wildcard permission that matches uri, or nil.
func (r *Role) byWildcard(uri string) *wildcardPermission {
	if len(r.wildcard) == 0 {
		return nil
	}
	shapes := r.wildcardShapes[strings.Count(uri, ".")+1]
	wanted := make([]byte, 0, usualURILength)
	for i := range shapes {
		shape := &shapes[i]
		wanted = appendPattern(wanted[:0], shape, uri)
		at, found := sort.Find(len(r.wildcard), func(at int) int { return comparePattern(wanted, shape, &r.wildcard[at]) })
		if found {
			return &r.wildcard[at]
		}
	}
	return nil
}

// appendPattern appends the pattern of the given shape that takes its literals from uri. Both have the same number of components.
func appendPattern(dst []byte, shape *wildcardPermission, uri string) []byte {
	component := 0
	for i := range len(uri) {
		if uri[i] == '.' {
			component++
			dst = append(dst, '.')
		} else if shape.components[component] != "" {
			dst = append(dst, uri[i])
		}
	}
	return dst
}

// comparePattern compares a pattern of the given shape with w, in the order of compareWildcards.
func comparePattern(pattern []byte, shape, w *wildcardPermission) int {
	if shape.leadingLiterals != w.leadingLiterals {
		return w.leadingLiterals - shape.leadingLiterals
	}
	if shape.literal != w.literal {
		return w.literal - shape.literal
	}
	// Comparing the components one by one is the same as comparing the texts with the dot as the lowest byte.
	for i := range min(len(pattern), len(w.uri)) {
		switch own, other := pattern[i], w.uri[i]; {
		case own == other:
		case own == '.':
			return -1
		case other == '.':
			return 1
		default:
			return cmp.Compare(own, other)
		}
	}
	return cmp.Compare(len(pattern), len(w.uri))
}
