package dealer

import (
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// invocationDetails returns INVOCATION.Details: d.Details, adapted to the callee's features and to the options of reg.
func (cl *calleeSide) invocationDetails(d *calls.Delivery, reg *registration) wamp.Dict {
	progress := d.Flags&calls.ReceiveProgress != 0 && cl.session.Has(progressiveResultsFeature)
	timeout := d.Timeout > 0 && reg.forwardTimeout
	hidden := d.Flags&calls.Disclosed == 0 && (!reg.discloseCaller || reg.hidesCallers) && namesCaller(d.Details)
	if d.URI == "" && d.Flags&calls.Progress == 0 && !progress && !timeout && !hidden {
		return d.Details
	}
	w := wamp.StartDict(formatToExtend(cl.session, d.Details), nil)
	if d.URI != "" {
		w.Str("procedure", d.URI)
	}
	if progress {
		w.Bool("receive_progress", true)
	}
	if d.Flags&calls.Progress != 0 {
		w.Bool("progress", true)
	}
	switch {
	case timeout && cl.session.Crossbar():
		w.Uint("timeout", (uint64(d.Timeout)+999)/1000)
	case timeout:
		w.Uint("timeout", uint64(d.Timeout))
	}
	for key, value := range d.Details.All() {
		if !hidden || !isCallerDetail(key) {
			w.Value(key, value)
		}
	}
	return w.Dict()
}

// isCallerDetail reports whether key is one of the INVOCATION.Details that identify the caller.
func isCallerDetail(key string) bool {
	return key == "caller" || key == "caller_authid" || key == "caller_authrole" || key == wampext.CallerAttributes
}

// namesCaller reports whether details identify the caller. If any callee of a procedure requests disclose_caller, all calls
// carry the identity, and the routers of the other callees remove it.
func namesCaller(details wamp.Dict) bool {
	if !hasEntries(details) {
		return false
	}
	_, found := details.Get("caller")
	return found
}
