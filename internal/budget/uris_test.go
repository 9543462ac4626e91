package budget

import (
	"errors"
	"strings"
	"testing"
)

func TestURIsOfASession(t *testing.T) {
	router := New(40_000, nil)
	share := newShare(router)
	u := NewURIs(2, share, "registrations", "limits.registrations")
	long, short := strings.Repeat("x", 5000), strings.Repeat("y", 1000)
	if err := u.Take(long); err != nil {
		t.Errorf("one URI of any length must fit: %v", err)
	}
	if err := u.Take(short); err == nil || errors.Is(err, ErrFull) || !strings.Contains(err.Error(), "2048 bytes") || !strings.Contains(err.Error(), "limits.registrations") {
		t.Errorf("Take() beyond the session's limit = %v, want an error that names 2048 bytes and limits.registrations", err)
	}
	u.Give(long)
	for range 2 {
		if err := u.Take(short); err != nil {
			t.Error(err)
		}
	}
	if err := share.Take(3000); err != nil { // use up the part of the memory that is guaranteed to the share
		t.Error(err)
	}
	router.Force(35_000)
	other := NewURIs(0, share, "subscriptions", "limits.subscriptions")
	if err := other.Take(short); !errors.Is(err, ErrFull) {
		t.Errorf("Take() beyond the router's memory = %v, want ErrFull", err)
	}
	router.Give(35_000)
	share.Give(3000)
	if err := other.Take(strings.Repeat("z", 18_001)); !errors.Is(err, ErrFull) {
		t.Errorf("Take() beyond half of the router's memory = %v, want ErrFull", err)
	}
	router.Force(40_000)
	if err := other.Take(short); err != nil {
		t.Errorf("Take() within the guaranteed part of a full router = %v, want nil", err)
	}
	router.Give(40_000)
	if err := other.Take(strings.Repeat("z", 16_000)); err != nil {
		t.Errorf("Take() without a session limit = %v, want nil", err)
	}
	u.Close()
	other.Close()
	(*URIs)(nil).Close()
	if router.Used() != 0 {
		t.Errorf("%d bytes were not given back", router.Used())
	}
}

// newShare returns the part of a router's budget that long-lived data may use, without dividing it among realms.
func newShare(router *Budget) *Share {
	bytes := New(0, router)
	bytes.guaranteedBytes.Store(router.Limit() / minShareDivisor)
	return &Share{router: router, allRealms: bytes, bytes: bytes}
}
