package collections

import "maps"

// This file frees the memory of maps that a burst has grown. A Go map never releases capacity by itself.

const (
	// smallMap is the size up to which a map is never copied, so that ordinary churn allocates nothing.
	smallMap = 1024
	// shrinkRatio is the ratio of a map's peak size to its present size at which the map is copied. A copy then follows
	// many deletions, so its cost for each deletion is constant.
	shrinkRatio = 8
)

// MapPeak is the largest size that one map has had since it was made. The zero value suits any map.
type MapPeak int

// DeleteAndShrink removes a key from *m, and replaces *m with a smaller copy when few entries are left.
// The caller must not be iterating over *m, or hold another reference to that map.
func DeleteAndShrink[K comparable, V any](m *map[K]V, key K, peak *MapPeak) {
	*peak = max(*peak, MapPeak(len(*m)))
	delete(*m, key)
	if *peak <= smallMap || len(*m)*shrinkRatio > int(*peak) {
		return
	}
	smaller := make(map[K]V, len(*m)) // maps.Clone would keep the capacity
	maps.Copy(smaller, *m)
	*m = smaller
	*peak = MapPeak(len(smaller))
}
