package figures

import (
	"context"

	"github.com/wamp-operator/wamp-operator/test/chaos/client"
)

// plain opens a client.Plain connection to a replica, and joins the realm. The connection is closed when the figure's
// time limit expires.
func (c *cluster) plain(i int) (*client.Plain, error) {
	p, err := c.opened(i)
	if err != nil {
		return nil, err
	}
	return p, p.Join(realm, "", "")
}

func (c *cluster) opened(i int) (*client.Plain, error) {
	nc, err := c.Dial(c.ctx, "tcp", c.Replicas[i].Address)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(c.ctx, func() { _ = nc.Close() })
	return client.Open(nc)
}
