package v1alpha1

// EventLoopMode is whether a router reads its clients' TCP connections in an event loop, or each in a
// goroutine of its own.
// +kubebuilder:validation:Enum=Auto;Enabled;Disabled
type EventLoopMode string

const (
	// EventLoopAuto uses the event loop unless a CPU limit or GOMAXPROCS gives the router more than 4 processors.
	EventLoopAuto EventLoopMode = "Auto"
	// EventLoopEnabled uses the event loop with any number of processors.
	EventLoopEnabled EventLoopMode = "Enabled"
	// EventLoopDisabled reads each connection in a goroutine.
	EventLoopDisabled EventLoopMode = "Disabled"
)
