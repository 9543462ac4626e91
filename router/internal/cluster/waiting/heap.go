package waiting

import "slices"

// heapItem is an element of an indexedHeap.
type heapItem[T any] interface {
	before(other T) bool
	// position returns a pointer to the field that stores the item's index in the heap.
	position() *int
}

// indexedHeap is a heap from which any item can be removed in O(log n). Its first item is at index 0. It does not use
// container/heap, which would add interface calls to the indirect calls through the type parameter.
type indexedHeap[T heapItem[T]] []T

func (h *indexedHeap[T]) add(item T) {
	*h = append(*h, item)
	h.up(len(*h) - 1)
}

func (h *indexedHeap[T]) remove(item T) {
	at := *item.position()
	last := len(*h) - 1
	(*h)[at] = (*h)[last]
	clear((*h)[last:])
	*h = (*h)[:last]
	if at < last {
		h.fix(at)
	}
}

func (h indexedHeap[T]) has(item T) bool {
	at := *item.position()
	return at < len(h) && h[at].position() == item.position()
}

// fix restores the order after the item at an index has changed.
func (h indexedHeap[T]) fix(at int) {
	if h.down(at) == at {
		h.up(at)
	}
}

// rebuild establishes the heap order from scratch, like heap.Init.
func (h indexedHeap[T]) rebuild() {
	for at := range slices.Backward(h) {
		h.down(at)
	}
}

// up moves the item at an index above the ancestors that it comes before.
func (h indexedHeap[T]) up(at int) {
	item := h[at]
	for at > 0 {
		parent := (at - 1) / 2
		if !item.before(h[parent]) {
			break
		}
		h.put(at, h[parent])
		at = parent
	}
	h.put(at, item)
}

// down moves the item at an index below the descendants that come before it, and returns its new index.
func (h indexedHeap[T]) down(at int) int {
	item := h[at]
	for child := 2*at + 1; child < len(h); child = 2*at + 1 {
		if child+1 < len(h) && h[child+1].before(h[child]) {
			child++
		}
		if !h[child].before(item) {
			break
		}
		h.put(at, h[child])
		at = child
	}
	h.put(at, item)
	return at
}

func (h indexedHeap[T]) put(at int, item T) {
	h[at] = item
	*item.position() = at
}
