package control

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

func TestPartingsExpire(t *testing.T) {
	t.Parallel()
	m := &Machine{}
	m.Now = time.Unix(1000, 0)
	m.noteDisconnection(&Peer{Member: registry.NewMember("lost.1", "lost")})
	m.Now = m.Now.Add(disconnectionTTL)
	m.expireDisconnections()
	if len(m.disconnections) != 1 {
		t.Error("the disconnection was forgotten within disconnectionTTL")
	}
	m.Now = m.Now.Add(time.Second)
	m.expireDisconnections()
	if len(m.disconnections) != 0 {
		t.Error("the disconnection is still recorded after disconnectionTTL")
	}
}
