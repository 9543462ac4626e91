package goclient_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestErrorsOmitThePasswordOfAnAddress(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		check := func(err error) {
			t.Helper()
			if text := fmt.Sprint(err); strings.Contains(text, "sesame") || !strings.Contains(text, "ann:xxxxx@"+c.Address(0)) {
				t.Error(err)
			}
		}
		cfg := virtual(c)
		for _, invalid := range []string{"htp://ann:sesame@", "ws://ann:sesame#1@", "ws://ann:sesame/1@", "ann:sesame@"} {
			cfg.Addresses = []string{invalid + c.Address(0)}
			_, err := client.Dial(t.Context(), cfg)
			check(err)
			check(client.NewService(func(own *client.Config) { *own = cfg }).Run(t.Context()))
		}

		cfg.Addresses = []string{"ws://ann:sesame@" + c.Address(0) + "/ws"}
		cfg.Realm = "unknown"
		_, err := client.Dial(t.Context(), cfg)
		check(err)

		reported := make(chan error, 100)
		cfg.Realm = routertest.Realm
		cfg.OnError = func(err error) { reported <- err }
		dial(t, cfg)
		c.Kill(0)
		check(receive(t, reported)) // The first error reports the end of the session.
		check(receive(t, reported)) // The second error reports the failed attempt to reconnect.
	})
}
