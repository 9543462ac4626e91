package linkhealth

import (
	"errors"
	"io"
	"net"
	"syscall"
)

// Reason says why a link between two routers broke. It is used as a metric label, so the values must not change.
type Reason string

const (
	// Silence means that nothing arrived within the link's timeout.
	Silence Reason = "Silence"
	// DeadConnection means that one of the link's two connections delivered nothing, while the other one worked.
	DeadConnection Reason = "DeadConnection"
	// Stalled means that a write blocked for too long, because the other router read nothing.
	Stalled Reason = "Stalled"
	// Reset means that the network or the other router closed a connection. The other router may have recorded a more
	// specific reason.
	Reset Reason = "Reset"
	// Other is any other error, such as a malformed frame.
	Other Reason = "Other"
	// Planned means that the link ran through a third router, which has shut down gracefully. This is not counted as a
	// break.
	Planned Reason = ""
)

// The errors with which this router closes a failed link.
var (
	ErrSilence        = errors.New("no data arrived on the link")
	ErrDeadConnection = errors.New("one connection of the link delivers no data while the other one works")
	ErrStalled        = errors.New("the other router read nothing")
)

// ReasonOf classifies the error that ended a link.
func ReasonOf(err error) Reason {
	_, ofSocket := errors.AsType[*net.OpError](err)
	_, ofKernel := errors.AsType[syscall.Errno](err)
	switch {
	case errors.Is(err, ErrSilence):
		return Silence
	case errors.Is(err, ErrDeadConnection):
		return DeadConnection
	case errors.Is(err, ErrStalled):
		return Stalled
	case ofSocket, ofKernel, errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return Reset
	}
	return Other
}
