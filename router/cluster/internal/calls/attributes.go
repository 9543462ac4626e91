package calls

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/protocol"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// If any callee of a procedure asks for the callers' identity, all calls carry it, and the routers of the other callees
// remove it. A router older than protocol.VersionWithAttributes would not remove the caller's attributes. So it is sent attributes only
// if every callee may see them.

// guardAttributes removes the caller's attributes from request if the destination router is an older release that could
// disclose them to a callee which has not asked for them.
func (rt *Router) guardAttributes(request *wire.Request, to *registry.Member) {
	if len(request.Details.Raw) == 0 || CallFlags(request.Flags)&Disclosed != 0 || to.Protocol.Load() >= protocol.VersionWithAttributes {
		return
	}
	if _, has := request.Details.Get(contract.CallerAttributes); !has {
		return
	}
	if p, known := rt.table.Procedures.Get(request.Procedure.ID); known && allWantCallerDisclosed(p.Callees().Entries) {
		return
	}
	w := wamp.StartDict(request.Details.Format, nil)
	for key, value := range request.Details.All() {
		if key != contract.CallerAttributes {
			w.Value(key, value)
		}
	}
	request.Details = w.Dict()
}

func allWantCallerDisclosed(callees []registry.Entry) bool {
	return len(callees) > 0 && !slices.ContainsFunc(callees, func(e registry.Entry) bool { return e.Flags&registry.DiscloseCaller == 0 })
}
