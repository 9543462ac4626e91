package view

import (
	"encoding/json"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The web UI's script reads a ProcedureKey, and commands of other releases read the cursor in Totals.
func TestJSONOfProcedureKeyAndCursor(t *testing.T) {
	key := ProcedureKey{Realm: "realm1", Match: v1alpha1.MatchPrefix, URI: "com.example."}
	totals := Totals{Next: &Cursor{Realm: key.Realm, URI: key.URI, Match: key.Match}}
	for want, value := range map[string]any{
		`{"realm":"realm1","match":"prefix","uri":"com.example."}`:                                           key,
		`{"undeclared":0,"registrations":0,"next":{"Realm":"realm1","URI":"com.example.","Match":"prefix"}}`: totals,
	} {
		got, err := json.Marshal(value)
		if err != nil || string(got) != want {
			t.Errorf("%T is encoded as %s with the error %v, want %s", value, got, err, want)
		}
	}
}
