package linkhealth

import (
	"errors"
	"io"
	"net"
	"syscall"
)

// Reason is why a link broke. It is a label of a metric, so the values do not change.
type Reason string

const (
	// Silence means that nothing arrived within the link's timeout.
	Silence Reason = "Silence"
	// DeadConnection means that one of the link's two connections delivered nothing, while the other one worked.
	DeadConnection Reason = "DeadConnection"
	// Stalled means that a write did not end.
	Stalled Reason = "Stalled"
	// Reset means that the network or the other router ended a connection. That router may know a better reason.
	Reset Reason = "Reset"
	// Other is any other error, such as a malformed frame.
	Other Reason = "Other"
	// Planned means that the link's relay has stopped as announced. Such an end is never counted.
	Planned Reason = ""
)

// The errors of a link that this router has given up.
var (
	ErrSilence        = errors.New("no data arrived on the link")
	ErrDeadConnection = errors.New("one connection of the link delivers no data while the other one works")
	ErrStalled        = errors.New("the other router read nothing")
)

// ReasonOf returns the reason for the error with which a link has ended.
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
