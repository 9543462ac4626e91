package cluster

// Members returns this router's member ID, and a map from the member ID of each other live router to its replica name.
func (r *Realm) Members() (self string, others map[string]string) {
	n := r.node
	n.core.Lock()
	defer n.core.Unlock()
	others = make(map[string]string, len(n.m.Peers))
	for _, p := range n.m.Peers {
		if p.Live() {
			others[string(p.ID)] = p.Replica
		}
	}
	return n.Member(), others
}
