package budget

import "errors"

// ErrFull is the error for a client's request when the memory for registrations, subscriptions and testaments is used up.
var ErrFull = errors.New("the router's memory for clients (limits.memory) is used up: unregister or unsubscribe, or try again later")

// realmLimitError is the error for a realm that has reached its own memory limit. It wraps ErrFull.
type realmLimitError struct{}

func (realmLimitError) Error() string {
	return "the memory of this realm (realmLimits of the WampCluster) is used up: unregister or unsubscribe, or try again later"
}

func (realmLimitError) Unwrap() error { return ErrFull }

const (
	// maxShareDivisor limits registrations, subscriptions and testaments to half of the router's memory budget, and to half
	// of their realm's memory limit. The rest is for calls and messages.
	maxShareDivisor = 2
	// minShareDivisor guarantees registrations, subscriptions and testaments an eighth of the memory budget, or of their
	// realm's memory limit.
	minShareDivisor = 8
)

// Share is the part of a budget for long-lived data: registrations, subscriptions and testaments. It has a maximum, so that
// it cannot use up the memory for calls and messages. It also has a minimum, so that queued calls cannot prevent the
// registration that they wait for. It is safe for concurrent use. A nil *Share has no limit.
type Share struct {
	router    *Budget // the router's root budget
	allRealms *Budget // the memory for the long-lived data of all realms
	bytes     *Budget // this Share's usage; allRealms or a child of it
}

// Take reserves bytes. If they do not fit, it returns ErrFull or an error that wraps it.
func (s *Share) Take(bytes int) error {
	if s == nil {
		return nil
	}
	n := int64(bytes)
	used := s.bytes.Used() + n
	if most := s.bytes.realmCap.Limit(); most > 0 {
		if used > most/maxShareDivisor || used > most/minShareDivisor && s.bytes.realmCap.Used()+n > most {
			return realmLimitError{}
		}
	}
	limit := s.router.Limit()
	switch {
	case limit == 0 || used <= s.bytes.guaranteedBytes.Load() && s.bytes.mayUseGuarantee(n):
		s.bytes.Force(bytes)
	case s.allRealms.Used()+n > limit/maxShareDivisor, s.bytes.Take(bytes) != nil:
		return ErrFull
	}
	return nil
}

// Force reserves bytes even beyond the limit, for data that cannot be refused. A negative number releases bytes.
func (s *Share) Force(bytes int) {
	switch {
	case s == nil:
	case bytes < 0:
		s.bytes.Give(-bytes)
	default:
		s.bytes.Force(bytes)
	}
}

// Give releases reserved bytes.
func (s *Share) Give(bytes int) {
	if s != nil {
		s.bytes.Give(bytes)
	}
}
