package meta

import (
	"errors"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// besideOlderRouter is a realm with a service, in a cluster that has a router without services.
type besideOlderRouter struct{ *cluster.Realm }

func (besideOlderRouter) Services() []string { return []string{"shop/billing"} }

func (besideOlderRouter) ElectsServices() bool { return false }

func TestRequestForAServiceNamesAnOlderRouterAsTheCause(t *testing.T) {
	m := New(Config{Realm: besideOlderRouter{}})
	_, err := m.findService(newArguments(&session.Session{ID: 1}, switchover, wamp.Payload{}), "billing")
	var refusal *cluster.Error
	if !errors.As(err, &refusal) || refusal.URI != wamp.ErrUnavailable || !strings.Contains(refusal.Message, "older than 0.4.0") {
		t.Errorf("got %v", err)
	}
}
