package wampext

// The keys in INVOCATION.Details and EVENT.Details for the attributes of a disclosed caller or publisher. With a leading
// underscore a caller could forge them, because routers forward such CALL options to the callee.
const (
	CallerAttributes    = "caller_attributes"
	PublisherAttributes = "publisher_attributes"
)

// RenewTokenProcedure is the meta procedure that replaces the token of the caller's session with a fresh one, and returns
// the milliseconds until the token expires. It needs no permission.
const RenewTokenProcedure = "wamp.session.renew_token"
