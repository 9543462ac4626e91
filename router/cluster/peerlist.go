package cluster

// Members returns the member name of this replica, and the replica names of the others by their member names.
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
