package budget

import "errors"

// ErrFull is why a client is refused when a Share is used up.
var ErrFull = errors.New("the router's memory for clients (limits.memory) is used up: unregister or unsubscribe, or try again later")

// errCapped is ErrFull for a realm that has reached its cap.
type errCapped struct{}

func (errCapped) Error() string {
	return "the memory of this realm (realmLimits of the WampCluster) is used up: unregister or unsubscribe, or try again later"
}

func (errCapped) Unwrap() error { return ErrFull }

const (
	// shareMost is the fraction of the budget, and of a realm's cap, that a Share may use: a half. The rest
	// is for calls and messages.
	shareMost = 2
	// shareLeast is the fraction that it may always use: an eighth.
	shareLeast = 8
)

// Share is the part of a budget for long-lived data: registrations, subscriptions and testaments.
// It cannot use up the memory for calls and messages. They cannot prevent a client from
// registering, which may be what the calls wait for. It is safe for concurrent use. A nil *Share
// has no limit.
type Share struct {
	of    *Budget // the router's
	all   *Budget // of the shares of all realms
	bytes *Budget // of this share; all, or a part of it
}

// NewShare returns the share of a budget that has no Realms. The budget may be nil.
func NewShare(of *Budget) *Share {
	bytes := New(0, of)
	bytes.floor.Store(of.Limit() / shareLeast)
	return &Share{of: of, all: bytes, bytes: bytes}
}

// Take reserves bytes, or returns an error that is ErrFull.
func (s *Share) Take(bytes int) error {
	if s == nil {
		return nil
	}
	n := int64(bytes)
	used := s.bytes.Used() + n
	if most := s.bytes.realmCap.Limit(); most > 0 {
		if used > most/shareMost || used > most/shareLeast && s.bytes.realmCap.Used()+n > most {
			return errCapped{}
		}
	}
	limit := s.of.Limit()
	switch {
	case limit == 0 || used <= s.bytes.floor.Load() && s.bytes.belowCeiling(n):
		s.bytes.Force(bytes)
	case s.all.Used()+n > limit/shareMost, s.bytes.Take(bytes) != nil:
		return ErrFull
	}
	return nil
}

// Force reserves bytes even beyond the limit, for what cannot be refused. A negative number returns bytes.
func (s *Share) Force(bytes int) {
	switch {
	case s == nil:
	case bytes < 0:
		s.bytes.Give(-bytes)
	default:
		s.bytes.Force(bytes)
	}
}

// Give returns bytes that were taken.
func (s *Share) Give(bytes int) {
	if s != nil {
		s.bytes.Give(bytes)
	}
}
