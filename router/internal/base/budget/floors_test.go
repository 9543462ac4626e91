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
		"lasting": {func(r *Realm) bool { return r.Lasting.Take(1024) == nil }, 0.75},
		"calls":   {func(r *Realm) bool { return r.Calls.Take(1024) == nil }, 0.75*1.25 + 0.25},
	} {
		router := NewWithReserve(limit, nil)
		realms := NewRealms(router, NewWithReserve(limit/4*3, router))
		served := map[string]int64{}
		for i := range 64 {
			name := fmt.Sprint("realm", i)
			served[name] = 0
			realms.Serve(served)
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
