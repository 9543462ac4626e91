package calllog

import (
	"bytes"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestFloodDisplacesNoOtherKind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines bytes.Buffer
		log := New("r0", nil, slog.New(slog.NewTextHandler(&lines, nil)))
		rare := []Call{
			{Cause: RuntimeError, Realm: "shop", URI: "orders.get"},
			{Cause: UnknownURI, Realm: "other", URI: "other.gte"},
			{Cause: UnknownURI, Realm: "shop", URI: "orders.gte", Declared: &Pattern{Match: wamp.Prefix, URI: "orders."}},
			{Cause: UnknownURI, Realm: "shop", URI: "repeated"},
			{Cause: UnknownURI, Realm: "shop", URI: "repeated"},
		}
		for i := range rare {
			log.Add(&rare[i])
		}
		for i := range 2000 {
			time.Sleep(time.Millisecond)
			log.Add(&Call{Cause: UnknownURI, Realm: "shop", URI: fmt.Sprint("flood\n", i, strings.Repeat("x", 4000))})
		}
		list := log.List()
		for _, call := range rare {
			if !slices.ContainsFunc(list.Groups, func(g view.CallGroup) bool { return g.URI == call.URI }) {
				t.Errorf("%s was displaced", call.URI)
			}
		}
		if len(list.Groups) != maxGroups+1 || len(list.Groups[0].URI) != MaxText || list.Totals[view.CauseUnknownURI] != 2004 {
			t.Errorf("%d groups, a URI of %d bytes, totals %v, want maxGroups+1, MaxText and 2004 unknown URIs",
				len(list.Groups), len(list.Groups[0].URI), list.Totals)
		}
		if n := strings.Count(lines.String(), "\n"); n != lineBurst+1 {
			t.Errorf("%d lines were logged, want %d", n, lineBurst+1)
		}
		time.Sleep(groupTTL)
		if groups := log.List().Groups; len(groups) > 0 {
			t.Errorf("%d groups remain after an hour, want 0", len(groups))
		}
	})
}

func TestDeliveriesAreBounded(t *testing.T) {
	log := New("r0", nil, nil)
	for i := range uint64(10 * maxDeliveryGroups) {
		log.AddDelivery(Delivery{Ref: Ref{Router: "r1", Number: i}, Procedure: fmt.Sprint("p", i), Instance: "one"})
	}
	if all := log.Deliveries(); len(all) != maxDeliveryGroups || all[fmt.Sprint("r1/", 10*maxDeliveryGroups-1)].Instance != "one" {
		t.Errorf("%d deliveries are kept, want %d including the newest", len(all), maxDeliveryGroups)
	}
}
