package dealer

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// RegisterInternal registers a procedure that the router itself serves, so it checks no permission. The
// session gets REGISTERED or ERROR. It blocks like Register.
func (cl *calleeSide) RegisterInternal(match wamp.Match, uri string, invoke registry.Policy, concurrency uint64) {
	const request = 1
	options := registerOptions{match: match, invoke: invoke, concurrency: concurrency, internal: true}
	id, err := cl.beginRegister(uri, &options)
	if err != nil {
		if refusal := refusalOf(err); refusal != nil {
			cl.session.Refuse(wamp.Register, request, refusal.URI, refusal.Message)
		}
		return
	}
	reg := cluster.Registration{URI: uri, Match: match, Invoke: invoke, Flags: options.flags(), Session: cl.session.ID, Callee: cl.parent}
	cl.dealer.realm.Register(reg, func(_ wamp.ID, err error) { cl.answerRegister(nil, id, request, &options, err) })
}
