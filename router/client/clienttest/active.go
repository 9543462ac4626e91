package clienttest

import "github.com/wamp-operator/wamp-operator/internal/wampext"

// SetActive sets the result of [client.Service.Active], which is true at first. It does not affect calls, jobs and state.
func (c *Client) SetActive(active bool) {
	c.router.setActive(active)
	c.service.Idle(c.t.Context()) // its round trip follows the notices
}

func (r *router) setActive(active bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.activity = wampext.Standby
	if active {
		r.activity = wampext.Active
	}
	for _, b := range r.registrations {
		r.reportActivity(b)
	}
}

func (r *router) isActive() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.activity == wampext.Active
}

func (r *router) reportActivity(b *binding) {
	if !b.reportsActivity {
		return
	}
	notice := wampext.ActivityNotice{Procedure: b.uri, Match: b.match.String(), Activity: r.activity}
	b.peer.sendMessage(notice.Event(b.peer.format))
}
