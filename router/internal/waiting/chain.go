package waiting

import (
	"cmp"
	"slices"
)

// Chain contains calls of several lines that must be sent in their order: those of one caller to one
// callee.
type Chain[T any] []*Call[T]

func (c Chain[T]) search(call *Call[T]) (int, bool) {
	return slices.BinarySearchFunc(c, call.Order, func(c *Call[T], order uint64) int { return cmp.Compare(c.Order, order) })
}

// With returns the chain with a call added.
func (c Chain[T]) With(call *Call[T]) Chain[T] {
	at, _ := c.search(call)
	return slices.Insert(c, at, call)
}

// Without returns the chain with a call removed, and the call that followed it, or nil.
func (c Chain[T]) Without(call *Call[T]) (rest Chain[T], next *Call[T]) {
	at, found := c.search(call)
	if !found {
		return c, nil
	}
	if at+1 < len(c) {
		next = c[at+1]
	}
	if at == 0 {
		c[0] = nil
		return c[1:], next
	}
	return slices.Delete(c, at, at+1), next
}

// Before returns the last call that is earlier than this one, or nil.
func (c Chain[T]) Before(call *Call[T]) *Call[T] {
	if at, _ := c.search(call); at > 0 {
		return c[at-1]
	}
	return nil
}
