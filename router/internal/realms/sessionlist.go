package realms

// sessionList holds the handlers of a realm's sessions at this router. It is a doubly linked list whose links are in the
// handlers, so that it allocates nothing for a session. The zero value is an empty list.
type sessionList struct {
	first *handler
	count int
}

// add adds h, which must be in no list.
func (l *sessionList) add(h *handler) {
	h.next = l.first
	if l.first != nil {
		l.first.previous = h
	}
	l.first = h
	l.count++
}

// remove removes h, which must be in the list.
func (l *sessionList) remove(h *handler) {
	if h.previous != nil {
		h.previous.next = h.next
	} else {
		l.first = h.next
	}
	if h.next != nil {
		h.next.previous = h.previous
	}
	// A timer may still refer to h, and must not keep other sessions in memory.
	h.previous = nil
	h.next = nil
	l.count--
}

// handlers returns a copy of the list.
func (l *sessionList) handlers() []*handler {
	all := make([]*handler, 0, l.count)
	for h := l.first; h != nil; h = h.next {
		all = append(all, h)
	}
	return all
}
