package client

import (
	"context"
	"fmt"
	"net"

	"github.com/wamp-operator/wamp-operator/internal/dialing"
)

// applyProxy sets NetDial to a function that connects through Proxy. It does nothing if Proxy is empty or NetDial is already
// set.
func (cfg *Config) applyProxy() error {
	if cfg.Proxy == "" || cfg.NetDial != nil {
		return nil
	}
	proxy, err := dialing.ParseProxy(cfg.Proxy)
	if err != nil {
		return err
	}
	cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if network == "unix" {
			return new(net.Dialer).DialContext(ctx, network, address)
		}
		conn, err := dialing.DialProxy(ctx, proxy, address)
		if err != nil {
			return nil, fmt.Errorf("proxy %s: %w", proxy.Host, err)
		}
		return conn, nil
	}
	return nil
}
