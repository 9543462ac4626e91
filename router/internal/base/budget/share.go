package budget

import "errors"

// ErrFull is the error for a client's request when a Share is used up.
var ErrFull = errors.New("the router's memory for clients (limits.memory) is used up: unregister or unsubscribe, or try again later")

// errCapped is the error for a realm that has reached its own memory limit. It wraps ErrFull.
type errCapped struct{}

func (errCapped) Error() string {
	return "the memory of this realm (realmLimits of the WampCluster) is used up: unregister or unsubscribe, or try again later"
}

func (errCapped) Unwrap() error { return ErrFull }

const (
	// maxShareDivisor limits a Share to half of the router's budget, and to half of its realm's cap. The rest is for calls
	// and messages.
	maxShareDivisor = 2
	// minShareDivisor guarantees a Share an eighth of its budget or of its realm's cap.
	minShareDivisor = 8
)

// Share is the part of a budget for long-lived data: registrations, subscriptions and testaments. It has a maximum, so that
// it cannot use up the memory for calls and messages. It also has a minimum, so that queued calls cannot prevent the
// registration that they wait for. It is safe for concurrent use. A nil *Share has no limit.
type Share struct {
	router *Budget // the router's root budget
	all    *Budget // the total of the shares of all realms
	bytes  *Budget // this share's usage; either all or a child of all
}

// NewShare returns a Share of a budget that is not divided among realms. The budget may be nil.
func NewShare(of *Budget) *Share {
	bytes := New(0, of)
	bytes.floor.Store(of.Limit() / minShareDivisor)
	return &Share{router: of, all: bytes, bytes: bytes}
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
			return errCapped{}
		}
	}
	limit := s.router.Limit()
	switch {
	case limit == 0 || used <= s.bytes.floor.Load() && s.bytes.belowCeiling(n):
		s.bytes.Force(bytes)
	case s.all.Used()+n > limit/maxShareDivisor, s.bytes.Take(bytes) != nil:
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
