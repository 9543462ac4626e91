package calls

import (
	"reflect"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// emptyFields returns the names of the exported fields of a Call that have their zero value. It leaves out Settings,
// which is set anew for each Describe.
func emptyFields(c *Call) (names []string) {
	for field, value := range reflect.ValueOf(c).Elem().Fields() {
		if field.IsExported() && value.IsZero() && field.Name != "Settings" {
			names = append(names, field.Name)
		}
	}
	return names
}

// Every field of a Call survives a wait in a queue and a resend. The test fails if a new field is not carried over.
func TestEveryFieldOfACallSurvives(t *testing.T) {
	c := &Call{
		Via:      new(backlog.Via),
		URI:      "com.example.add",
		Caller:   new(RemoteCaller),
		Details:  wamp.MustDict(wamp.JSON, map[string]any{"_a": 1}),
		Payload:  wamp.MustPayload(wamp.JSON, []any{1}, nil),
		Flags:    ReceiveProgress,
		Timeout:  1000,
		Describe: func(c *Call, _ registry.RegistrationFlags) (wamp.Dict, Waiter) { return c.Details, nil },
		Key:      7,
		Must:     true,
		Lost:     1,
		Order:    new(Order),
	}
	if empty := emptyFields(c); len(empty) > 0 {
		t.Fatalf("the test does not set %v", empty)
	}

	var r routing
	r.fromCall(&Router{table: registry.New()}, "realm1", c)
	if empty := emptyFields(r.rebuildCall()); !slices.Equal(empty, []string{"Via"}) {
		t.Errorf("a call that has waited lacks %v, want only its connection", empty)
	}

	var retry Call
	c.CopyForRetry(&retry)
	if empty := emptyFields(&retry); !slices.Equal(empty, []string{"Via", "Must", "Lost"}) {
		t.Errorf("a copy for a retry lacks %v, want only its connection and what the dealer sets for each attempt", empty)
	}
}

func TestCallsThatTheSameCalleesDeclinedShareALane(t *testing.T) {
	t.Parallel()
	one := routing{skip: registry.Skip{Tried: []uint64{2, 3, 1}}}
	other := routing{skip: registry.Skip{Tried: []uint64{3, 1, 2}}}
	if one.Class(registry.NoCallees) != other.Class(registry.NoCallees) {
		t.Error("the class depends on the order in which the callees declined")
	}
}
