package cluster

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
)

func TestActivationsDoNotWaitBehindABacklogOfMetaEvents(t *testing.T) {
	const backlog, each = 1000, 10 * time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		q := newMetaQueue()
		q.add(slices.Repeat([]control.MetaEvent{{Kind: control.RegistrationUnregistered, Realm: "fleet"}}, backlog))
		q.add([]control.MetaEvent{
			{Kind: control.RegistrationActive, Realm: "fleet", URI: "fleet active"},
			{Kind: control.RegistrationUnregistered, Realm: "shop", URI: "shop unregistered"},
			{Kind: control.RegistrationActive, Realm: "shop", URI: "shop active"},
		})
		began := time.Now()
		at := map[string]time.Duration{}
		ctx, stop := context.WithCancel(t.Context())
		q.afterPublished(func(realm string) bool { return realm == "shop" }, func() { at["after shop"] = time.Since(began) })
		q.afterPublished(func(string) bool { return true }, stop)
		q.serve(ctx, func(e *control.MetaEvent) {
			at[e.URI] = time.Since(began)
			time.Sleep(each)
		})
		if at["shop unregistered"] > each || at["shop active"] <= at["shop unregistered"] || at["after shop"] <= at["shop active"] ||
			at["after shop"] > 10*each || at["fleet active"] > maxActivationDelay+2*each {
			t.Errorf("publication times = %v, want the events of shop in order and at once, and fleet active within maxActivationDelay", at)
		}
		if took := time.Since(began); took != (backlog+3)*each {
			t.Errorf("publishing all events took %v, want %v", took, (backlog+3)*each)
		}
	})
}
