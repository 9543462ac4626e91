package contract

// The details of INVOCATION and EVENT that have the attributes of a disclosed session. Their names have no leading
// underscore, because routers of every release pass such options of a caller on to the callee.
const (
	CallerAttributes    = "caller_attributes"
	PublisherAttributes = "publisher_attributes"
)

// RenewTokenProcedure takes a fresh token of the caller, and returns the milliseconds until its session's token
// expires. It needs no permission.
const RenewTokenProcedure = "wamp.session.renew_token"
