package control

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

func TestEjectionsOnLinks(t *testing.T) {
	key := registry.RecordKey{Realm: "realm1", URI: "a.b", Session: 3}
	records := []registry.Record{{Key: key, Stamp: 4, EjectedUntil: 1_800_000_000}, {Key: key, Stamp: 5}}
	b, err := Append(nil, &RecordsChange{From: 1, To: 2, Add: records})
	if err != nil {
		t.Fatal(err)
	}
	m, err := Parse(b)
	if err != nil {
		t.Fatal(err)
	}
	if got := m.(*RecordsChange); got.To != 2 || !slices.Equal(got.Add, records) {
		t.Errorf("the records %+v were parsed as %+v, want them unchanged and To = 2", records, got)
	}
}
