package registry

// Error is a refusal by the cluster: a WAMP error URI and a human-readable message.
type Error struct {
	URI     string
	Message string
}

func (e *Error) Error() string { return e.Message + " (" + e.URI + ")" }
