package httpapi

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/budget"
)

func TestUnreadDropsClientsThatDoNotRead(t *testing.T) {
	t.Parallel()
	const mib = 1 << 20
	memory := budget.New(16*mib, nil) // of this budget, unread responses may take 6 MiB
	u := &New(Config{Memory: memory}).responseBudget
	var dropped []string
	var all []*responseReservation
	for _, step := range []struct {
		name    string
		bytes   int
		stalled bool
		drops   []string
	}{
		{"large", 4 * mib, false, nil},
		{"stalled", 2 * mib, true, nil},
		{"small", budget.MaxSmallRequest, true, nil},
		{"too large", 3 * mib, false, []string{"stalled", "too large"}},
		{"modest", 2 * mib, false, []string{"large"}},
	} {
		dropped = nil
		a := &responseReservation{pool: u, stalled: func() bool { return step.stalled }, drop: func(error) { dropped = append(dropped, step.name) }}
		if ok := a.take(step.bytes); ok == slices.Contains(step.drops, step.name) || !slices.Equal(dropped, step.drops) {
			t.Errorf("%s: taken %t, dropped %q, want %q", step.name, ok, dropped, step.drops)
		}
		all = append(all, a)
	}
	if got := memory.Used(); got != 2*mib+budget.MaxSmallRequest {
		t.Errorf("%d bytes are counted, want %d", got, 2*mib+budget.MaxSmallRequest)
	}
	for _, a := range all {
		a.refund(1)
		a.close()
	}
	if memory.Used() != 0 || len(u.large) != 0 {
		t.Errorf("%d bytes and %d reservations remain, want none", memory.Used(), len(u.large))
	}
}
