package budget

import (
	"errors"
	"strings"
	"testing"
)

func TestURIsOfASession(t *testing.T) {
	router := New(40_000, nil)
	share := NewShare(router)
	u := NewURIs(2, share, "registrations", "limits.registrations")
	long, short := strings.Repeat("x", 5000), strings.Repeat("y", 1000)
	if err := u.Take(long); err != nil {
		t.Errorf("one URI of any length must fit: %v", err)
	}
	if err := u.Take(short); err == nil || errors.Is(err, ErrFull) || !strings.Contains(err.Error(), "2048 bytes") || !strings.Contains(err.Error(), "limits.registrations") {
		t.Errorf("beyond the bytes of the session: %v", err)
	}
	u.Give(long)
	for range 2 {
		if err := u.Take(short); err != nil {
			t.Error(err)
		}
	}
	if err := share.Take(3000); err != nil { // beyond the guaranteed part
		t.Error(err)
	}
	router.Force(35_000)
	other := NewURIs(0, share, "subscriptions", "limits.subscriptions")
	if err := other.Take(short); !errors.Is(err, ErrFull) {
		t.Errorf("beyond the memory of the router: %v", err)
	}
	router.Give(35_000)
	share.Give(3000)
	if err := other.Take(strings.Repeat("z", 18_001)); !errors.Is(err, ErrFull) {
		t.Errorf("beyond the half: %v", err)
	}
	router.Force(40_000)
	if err := other.Take(short); err != nil {
		t.Errorf("others keep a session from registering: %v", err)
	}
	router.Give(40_000)
	if err := other.Take(strings.Repeat("z", 16_000)); err != nil {
		t.Errorf("without a limit of the session: %v", err)
	}
	u.Close()
	other.Close()
	(*URIs)(nil).Close()
	if router.Used() != 0 {
		t.Errorf("%d bytes were not given back", router.Used())
	}
}
