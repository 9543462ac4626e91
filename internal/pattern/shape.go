package pattern

import (
	"slices"
	"strings"
	"sync/atomic"
	"unsafe"
)

// shape records which components of a wildcard pattern are literal; the others are empty and match anything. Only one
// pattern of each shape can match a URI: the URI with the other components emptied. So a lookup takes one map access for
// each shape, however many patterns there are.
type shape struct {
	// literalMask is a bitmap of the pattern's literal components. It starts at the highest bit of the first byte, and has
	// no trailing zero bytes. So of two masks, the greater string has a literal in the first component in which they differ.
	literalMask string
	// patterns is the number of patterns that have their wildcards at these positions. Index.mu guards it.
	patterns int
}

// shapeGroup holds the shapes (the positions of the wildcards) of all patterns that have the same number of components.
type shapeGroup struct {
	components    int
	byLiteralMask map[string]*shape // indexes list by the bitmap of literal components; guarded by Index.mu
	unused        int               // number of shapes in list without patterns; guarded by Index.mu
	// list holds the shapes, and is read without a lock. Elements within its length never change. New shapes are appended,
	// and the list is compacted into a copy only when half of its shapes have no patterns.
	list atomic.Pointer[[]*shape]
}

// shapes holds the distinct shapes (the positions of the wildcards) of all patterns, grouped and sorted by their number of
// components. The slice of groups is replaced, and never modified. It stays short, because it takes patterns of n²/2 bytes
// in total to create n groups.
type shapes struct {
	all atomic.Pointer[[]*shapeGroup]
}

func byComponents(s *shapeGroup, components int) int { return s.components - components }

// forURI returns the shapes (the positions of the wildcards) of the patterns that have as many components as uri.
func (s *shapes) forURI(uri string) []*shape {
	all := load(&s.all)
	if len(all) == 0 {
		return nil
	}
	at, found := slices.BinarySearchFunc(all, strings.Count(uri, ".")+1, byComponents)
	if !found {
		return nil
	}
	return load(&all[at].list)
}

// add counts a pattern under its shape (the positions of its wildcards), and adds the shape if it is new. Called with
// Index.mu held.
func (s *shapes) add(pattern string) {
	named, components := shapeOf(pattern)
	all := load(&s.all)
	at, found := slices.BinarySearchFunc(all, components, byComponents)
	if !found {
		all = slices.Insert(slices.Clone(all), at, &shapeGroup{components: components, byLiteralMask: map[string]*shape{}})
		defer s.all.Store(&all)
	}
	in := all[at]
	if known := in.byLiteralMask[named]; known != nil {
		if known.patterns++; known.patterns == 1 {
			in.unused--
		}
		return
	}
	added := &shape{literalMask: named, patterns: 1}
	in.byLiteralMask[named] = added
	list := append(load(&in.list), added)
	in.list.Store(&list)
}

// remove decrements the number of patterns that have their wildcards at the same positions as pattern. Called with Index.mu
// held.
func (s *shapes) remove(pattern string) {
	named, components := shapeOf(pattern)
	all := load(&s.all)
	at, _ := slices.BinarySearchFunc(all, components, byComponents)
	in := all[at]
	left := in.byLiteralMask[named]
	if left.patterns--; left.patterns > 0 {
		return
	}
	switch in.unused++; {
	case in.unused == len(in.byLiteralMask):
		all = slices.Delete(slices.Clone(all), at, at+1)
		s.all.Store(&all)
	case in.unused > len(in.byLiteralMask)/2:
		var list []*shape
		for _, known := range load(&in.list) {
			if known.patterns > 0 {
				list = append(list, known)
			} else {
				delete(in.byLiteralMask, known.literalMask)
			}
		}
		in.unused = 0
		in.list.Store(&list)
	}
}

// shapeOf returns the bitmap of a pattern's literal components, and its total number of components.
func shapeOf(pattern string) (named string, components int) {
	components = strings.Count(pattern, ".") + 1
	var buf [16]byte // avoids an allocation for up to 128 components
	bits := buf[:min(len(buf), (components+7)/8)]
	if len(buf) < (components+7)/8 {
		bits = make([]byte, (components+7)/8)
	}
	last, at := 0, 0
	for component := range strings.SplitSeq(pattern, ".") {
		if component != "" {
			bits[at/8] |= 0x80 >> (at % 8)
			last = at/8 + 1
		}
		at++
	}
	return string(bits[:last]), components
}

// uriBufferSize is the length of a URI up to which a lookup allocates nothing.
const uriBufferSize = 256

// bufferFor returns buf if it has the capacity for uri, and otherwise a new buffer.
func bufferFor(buf []byte, uri string) []byte {
	if len(uri) > cap(buf) {
		return make([]byte, 0, len(uri))
	}
	return buf
}

// patternFor empties the components of uri at this shape's wildcard positions, which yields the only such pattern that can
// match uri. It returns false if there is none. The result aliases buf, and is valid until buf is reused.
func (s *shape) patternFor(buf []byte, uri string) (pattern string, ok bool) {
	for at := 0; ; at++ {
		end := strings.IndexByte(uri, '.')
		component := uri
		if end >= 0 {
			component = uri[:end]
		}
		if at/8 < len(s.literalMask) && s.literalMask[at/8]&(0x80>>(at%8)) != 0 {
			if component == "" {
				return "", false
			}
			buf = append(buf, component...)
		}
		if end < 0 {
			return unsafe.String(unsafe.SliceData(buf), len(buf)), true
		}
		buf = append(buf, '.')
		uri = uri[end+1:]
	}
}
