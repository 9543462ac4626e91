package control

import "errors"

// ErrQuiescing ends a REGISTER whose session is about to end. The client gets no answer, as if the request had crossed GOODBYE on
// the connection. After a refusal it could register at another router before its earlier registrations have ended here.
var ErrQuiescing = errors.New("the session is about to end")

// QuiescingCallee is a callee whose registrations can be withdrawn while its REGISTERs still wait for the cluster.
type QuiescingCallee interface {
	// Quiescing reports whether the session is about to end. It is true before its registrations are withdrawn.
	Quiescing() bool
}
