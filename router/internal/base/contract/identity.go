package contract

// The keys in INVOCATION.Details and EVENT.Details for the attributes of a disclosed caller or publisher. They have no
// leading underscore, because routers of every release forward a caller's options with an underscore to the callee.
const (
	CallerAttributes    = "caller_attributes"
	PublisherAttributes = "publisher_attributes"
)

// RenewTokenProcedure is the meta procedure that replaces the token of the caller's session with a fresh one, and returns
// the milliseconds until the token expires. It needs no permission.
const RenewTokenProcedure = "wamp.session.renew_token"
