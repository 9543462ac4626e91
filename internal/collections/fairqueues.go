package collections

import "slices"

// FairQueues holds one FIFO queue for each group, and pops from the groups in round-robin order. The zero value is empty. It is
// not safe for concurrent use.
type FairQueues[T any] struct {
	byGroup map[string][]T // no queue is empty
	order   []string       // the keys of byGroup; the first one is next
}

// Push appends an item to the queue of a group.
func (q *FairQueues[T]) Push(group string, item T) {
	if q.byGroup == nil {
		q.byGroup = map[string][]T{}
	}
	if len(q.byGroup[group]) == 0 {
		q.order = append(q.order, group)
	}
	q.byGroup[group] = append(q.byGroup[group], item)
}

// Pop removes the oldest item of the next group. It reports false if all queues are empty.
func (q *FairQueues[T]) Pop() (item T, ok bool) {
	if q.Empty() {
		return item, false
	}
	group := q.order[0]
	q.order = q.order[1:]
	items := q.byGroup[group]
	item = items[0]
	clear(items[:1])
	if len(items) == 1 {
		delete(q.byGroup, group)
		return item, true
	}
	q.byGroup[group] = items[1:]
	q.order = append(q.order, group)
	return item, true
}

// Remove removes the matching items from all queues, and returns them. The items of each group keep their order.
func (q *FairQueues[T]) Remove(match func(T) bool) (removed []T) {
	q.order = slices.DeleteFunc(q.order, func(group string) bool {
		left := slices.DeleteFunc(q.byGroup[group], func(item T) bool {
			if !match(item) {
				return false
			}
			removed = append(removed, item)
			return true
		})
		q.byGroup[group] = left
		if len(left) == 0 {
			delete(q.byGroup, group)
		}
		return len(left) == 0
	})
	return removed
}

// Empty reports whether all queues are empty.
func (q *FairQueues[T]) Empty() bool { return len(q.order) == 0 }
