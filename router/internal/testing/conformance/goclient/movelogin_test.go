package goclient_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func TestAuthenticatorRecognizesAClientThatMoves(t *testing.T) {
	t.Parallel()
	withMoveFixture(t, "", func(s *moveFixture) {
		cfg := virtual(s.Cluster, 0, 1)
		cfg.Instance = "phone"
		cfg.Login = client.Ticket("ann", "secret")
		caller := dial(s.t, cfg)
		if got := fmt.Sprint(receive(s.t, s.extras)); got != "map[instance:phone]" {
			s.t.Errorf("the first login has the authextra %s, want only the instance", got)
		}
		want := fmt.Sprintf("map[instance:phone succeeds:%d]", caller.Session().ID)
		caller.Go(s.t.Context(), func(*client.Result, error) {}, "com.example.hang")
		time.Sleep(time.Second)
		defer s.drain()()
		if got := fmt.Sprint(receive(s.t, s.extras)); got != want {
			s.t.Errorf("the second login has the authextra %s, want %s", got, want)
		}
	})
}
