package budget

import (
	"fmt"
	"testing"
)

func TestFloorsOfRealmsThatAreAddedDoNotAddUp(t *testing.T) {
	t.Parallel()
	const limit = 16 << 20
	for kind, test := range map[string]struct {
		take func(*Realm) bool
		most float64
	}{
		"long-lived memory": {func(r *Realm) bool { return r.LongLived.Take(1024) == nil }, 0.75},
		"call memory":       {func(r *Realm) bool { return r.Calls.Take(1024) == nil }, 0.75*1.25 + 0.25},
	} {
		router := NewWithReserve(limit, nil)
		realms := NewRealms(router, NewWithReserve(limit/4*3, router))
		served := map[string]int64{}
		for i := range 64 {
			name := fmt.Sprint("realm", i)
			served[name] = 0
			realms.SetServed(served)
			for test.take(realms.Get(name)) {
				continue
			}
		}
		part := float64(router.Used()) / limit
		if part > test.most {
			t.Errorf("%s: the realms have %.2f of the limit, want at most %.2f", kind, part, test.most)
		}
	}
}

// A realm keeps its guaranteed minimum even if another realm exceeds its share. That can happen because the cluster's lists are
// charged only after a request was admitted.
func TestFloorHoldsWhenAnotherRealmExceedsItsPart(t *testing.T) {
	t.Parallel()
	const limit = 16 << 20
	router := NewWithReserve(limit, nil)
	realms := NewRealms(router, NewWithReserve(limit/4*3, router))
	realms.SetServed(map[string]int64{"quiet": 0, "noisy": 0})
	noisy := realms.Get("noisy")
	noisy.LongLived.Force(limit)
	noisy.Calls.Force(2 * limit)
	realms.SetServed(map[string]int64{"quiet": 0, "noisy": 0, "late": 0})

	const floor = limit / 4 / 3
	quiet := realms.Get("quiet")
	if quiet.LongLived.Take(floor) != nil || quiet.Calls.Take(floor) != nil {
		t.Error("a realm that existed before the shortage does not get its floor")
	}
	if quiet.LongLived.Take(1) == nil {
		t.Error("a realm gets more than its floor")
	}
	late := realms.Get("late")
	if late.LongLived.Take(1) == nil {
		t.Error("a new realm gets memory from a reserve that is used up")
	}

	noisy.LongLived.Give(limit)
	if err := late.LongLived.Take(1); err != nil {
		t.Fatal(err)
	}
	noisy.LongLived.Force(limit)
	if late.LongLived.Take(1) != nil {
		t.Error("the new realm has lost a floor that it once had")
	}
}
