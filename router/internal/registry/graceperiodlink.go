package registry

import "time"

// GracePeriodLink is an optional interface of a Link. It reports how long the other router tolerates this router's
// silence.
type GracePeriodLink interface {
	// PatientUntil returns the time until which the other router keeps the link even if this process does not run.
	PatientUntil() time.Time
}
