package meta

import (
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// startLeave begins a call of wamp.service.leave.
func (m *Meta) startLeave(caller *session.Session, done func(wamp.Payload, error)) {
	m.realm.Leave(caller.ID, func(accepted bool) {
		if !accepted {
			done(wamp.Payload{}, &registry.Error{URI: wamp.ErrUnavailable, Message: "an earlier wamp.service.leave of this session has no answer yet"})
			return
		}
		done(m.encode(caller, result{}))
	})
}
