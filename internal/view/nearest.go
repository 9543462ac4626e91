package view

// maxTypos is the largest edit distance at which a URI is suggested for another one.
const maxTypos = 3

// SimilarURIFinder finds the candidate URI with the smallest edit distance to a mistyped URI.
type SimilarURIFinder struct {
	mistyped string
	// URI is the best candidate so far, or "". Its edit distance is distance.
	URI      string
	distance int
}

// NewSimilarURIFinder starts a search for the URI that is closest to a mistyped URI. The shorter that URI is, the fewer
// typos are allowed.
func NewSimilarURIFinder(typed string) *SimilarURIFinder {
	return &SimilarURIFinder{mistyped: typed, distance: min(maxTypos, 1+len(typed)/6)}
}

// Consider stores candidate in f.URI if it is the closest so far. On a tie, the alphabetically first candidate wins.
func (f *SimilarURIFinder) Consider(candidate string) {
	limit := f.distance
	if f.URI != "" && candidate > f.URI {
		limit--
	}
	for distance := limit; distance > 0 && candidate != f.mistyped && withinEditDistance(f.mistyped, candidate, distance); distance-- {
		f.URI = candidate
		f.distance = distance
	}
}

// withinEditDistance reports whether the edit distance between a and b is at most edits. An edit inserts, deletes or
// replaces a byte, or swaps two adjacent bytes.
//
// Its time is linear in the length, and that of levenshtein.ComputeDistance is quadratic. That matters because a router
// compares an unknown URI with all registered ones, and clients choose both.
func withinEditDistance(a, b string, edits int) bool {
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
	case len(a) > 1 && len(b) > 1 && a[0] == b[1] && a[1] == b[0] && withinEditDistance(a[2:], b[2:], edits-1):
		return true
	}
	return withinEditDistance(a[1:], b[1:], edits-1) || withinEditDistance(a[1:], b, edits-1) || withinEditDistance(a, b[1:], edits-1)
}
