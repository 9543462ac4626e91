package operations_test

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// declareMany returns the URIs of n procedures, and documents that declare those procedures and their realm.
func declareMany(n int) (uris []string, documents string) {
	documents = routertest.OpenRealm
	for i := range n {
		uris = append(uris, fmt.Sprintf("shop.p%03d", i))
		documents += routertest.Procedure(uris[i], "invoke: first, hold: 0s")
	}
	return uris, documents
}

func TestIncidentCountsCallsOfUnlistedProcedures(t *testing.T) {
	t.Parallel()
	uris, documents := declareMany(16)
	for name, returning := range map[string][]string{"all return": uris, "only the called one returns": uris[15:]} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				worker := startInstance(t, c, 0, "one", uris...)
				began := settled()
				worker.Kill()
				time.Sleep(22 * time.Second)
				callFor(c.Join(0), uris[15], 10*time.Second)
				startInstance(t, c, 0, "two", returning...)
				time.Sleep(afterIncident)
				got := incidentsAfter(t, c, began)
				if !regexp.MustCompile(`failure: shop.p000 and many other procedures .*; 100 calls failed$`).MatchString(got) {
					t.Errorf("got %q, want an incident with 100 failed calls", got)
				}
			})
		})
	}
}

func TestRecordedOutageEndsAmongManyOthers(t *testing.T) {
	t.Parallel()
	uris, documents := declareMany(16)
	routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		one := startInstance(t, c, 0, "one", uris[:15]...)
		two := startInstance(t, c, 0, "two", uris[15])
		began := settled()
		one.Kill()
		time.Sleep(afterIncident)
		two.Kill()
		time.Sleep(afterIncident)
		startInstance(t, c, 0, "three", uris...)
		time.Sleep(afterIncident)
		if got := incidentsAfter(t, c, began); !regexp.MustCompile(`^failure: shop.p015 had no instance for 40 s\n`).MatchString(got) {
			t.Errorf("got %q, want the end of the outage of shop.p015", got)
		}
	})
}
