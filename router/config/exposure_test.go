package config

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestOnlyLoopbackNeedsNoKey(t *testing.T) {
	for _, c := range []struct {
		gossip, links, advertise, key string
		starts                        bool
	}{
		{":7946", ":7947", "", "key", true},
		{"127.0.0.1:7946", "[::1]:7947", "", "", true},
		{"localhost:7946", "localhost:7947", "", "", true},
		{":7946", ":7947", "127.0.0.1", "", false},
		{"127.0.0.1:7946", ":7947", "", "", false},
		{"10.0.0.1:7946", "127.0.0.1:7947", "", "", false},
		{"localhost:7946", "localhost:7947", "10.0.0.1", "", false}, // gossip then listens on all addresses
	} {
		err := CheckClusterKey(&v1alpha1.RouterClusterConfiguration{Gossip: c.gossip, Links: c.links, Advertise: c.advertise, KeyFile: c.key})
		if (err == nil) != c.starts {
			t.Errorf("%+v: CheckClusterKey() = %v", c, err)
		}
	}
}
