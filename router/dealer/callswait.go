package dealer

import "slices"

// CallsWait reports whether a call of this session waits at this replica for a callee. It may be called from any goroutine.
func (cl *Client) CallsWait() bool {
	realm, ok := cl.dealer.realm.(interface{ Waits(call uint64) bool })
	if !ok {
		return false
	}
	var open []uint64
	cl.mu.Lock()
	for _, c := range cl.calls.Ascending() {
		if c.Open() {
			open = append(open, c.sentNumber.Load())
		}
	}
	cl.mu.Unlock()
	return slices.ContainsFunc(open, realm.Waits)
}
