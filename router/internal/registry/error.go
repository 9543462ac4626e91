package registry

// Error is a refusal by the cluster: a WAMP error URI and a human-readable message.
type Error struct {
	URI     string
	Message string
	// Undecided is true if the routers could not decide on the request, because they lack a majority or an owner. The same
	// request can succeed later, or at another router.
	Undecided bool
}

func (e *Error) Error() string { return e.Message + " (" + e.URI + ")" }
