package routers

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestCommandWaitsOnceForAFrozenRouter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		frozen := func(context.Context) (net.Conn, error) {
			ours, theirs := net.Pipe()
			go func() { _, _ = io.Copy(io.Discard, theirs) }()
			return ours, nil
		}
		all := Readers{"router-0": NewReader(Port{URL: "http://router-0", Dial: frozen})}
		defer all.Close()
		// The second iteration imitates a later refresh of top, which has to query the router again.
		for range 2 {
			began := time.Now()
			var c Cluster
			all.ReadCluster(t.Context(), &c, Everything)
			_, trouble := all.Histories(t.Context())
			if took := time.Since(began); took != firstAnswerTimeout {
				t.Errorf("the requests took %v, want %v", took, firstAnswerTimeout)
			}
			if want := "no answer within 2s"; c.Errors["router-0"] != want || trouble["router-0"] != want {
				t.Errorf("errors = %q and %q, want %q", c.Errors, trouble, want)
			}
			time.Sleep(requestTimeout)
		}
	})
}
