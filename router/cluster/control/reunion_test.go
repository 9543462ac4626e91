package control

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

func TestPartingsExpire(t *testing.T) {
	t.Parallel()
	m := &Machine{}
	m.Now = time.Unix(1000, 0)
	m.noteParting(&Peer{Member: registry.NewMember("lost.1", "lost")})
	m.Now = m.Now.Add(partingLife)
	m.expirePartings()
	if len(m.partings) != 1 {
		t.Error("the member is forgotten early")
	}
	m.Now = m.Now.Add(time.Second)
	m.expirePartings()
	if len(m.partings) != 0 {
		t.Error("the member is still remembered")
	}
}
