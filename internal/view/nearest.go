package view

// maxTypos is the largest edit distance at which a URI is suggested for another one.
const maxTypos = 3

// Nearest finds the URI that a mistyped one most likely stands for.
type Nearest struct {
	typed string
	// URI is the best candidate so far, or "". Its edit distance is distance.
	URI      string
	distance int
}

// NewNearest begins a search. A short URI allows fewer typos.
func NewNearest(typed string) *Nearest {
	return &Nearest{typed: typed, distance: min(maxTypos, 1+len(typed)/6)}
}

// Consider compares a candidate. Of equally near ones the first in alphabetical order wins.
func (n *Nearest) Consider(candidate string) {
	limit := n.distance
	if n.URI != "" && candidate > n.URI {
		limit--
	}
	for distance := limit; distance > 0 && candidate != n.typed && within(n.typed, candidate, distance); distance-- {
		n.URI = candidate
		n.distance = distance
	}
}

// within reports whether a number of edits turns a into b. An edit inserts, deletes or replaces a byte, or swaps two
// adjacent ones.
func within(a, b string, edits int) bool {
	if max(len(a)-len(b), len(b)-len(a)) > edits {
		return false
	}
	for a != "" && b != "" && a[0] == b[0] {
		a = a[1:]
		b = b[1:]
	}
	switch {
	case len(a) <= edits && len(b) <= edits:
		return true
	case edits == 0:
		return false
	case len(a) > 1 && len(b) > 1 && a[0] == b[1] && a[1] == b[0] && within(a[2:], b[2:], edits-1):
		return true
	}
	return within(a[1:], b[1:], edits-1) || within(a[1:], b, edits-1) || within(a, b[1:], edits-1)
}
