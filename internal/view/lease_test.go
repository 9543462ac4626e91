package view

import (
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestCallsOfAPoolDoNotWaitForItsLease(t *testing.T) {
	for invoke, want := range map[v1alpha1.InvocationPolicy]bool{v1alpha1.InvokeFirst: true, v1alpha1.InvokeRoundRobin: false} {
		if got := AwaitsLease(invoke, v1alpha1.LeaseHeld, 0); got != want {
			t.Errorf("AwaitsLease is %t with invoke %s, want %t", got, invoke, want)
		}
	}
}

func TestNoticesOfManyLeasesAreLimited(t *testing.T) {
	var waiting []Subject
	for i := range 200 {
		waiting = append(waiting, Subject{Realm: "shop", URI: fmt.Sprint("com.p", i), Match: v1alpha1.MatchExact})
	}
	got := LeaseNotices(append(waiting, Subject{Realm: "shop", Service: "orders"}))
	if len(got) != 5 || got[0].Service != "orders" || !strings.HasSuffix(got[4].Text, "Not shown: 196 similar notices.") {
		t.Errorf("got %+v, want five notices, with the service first and the number of the rest last", got)
	}
}
