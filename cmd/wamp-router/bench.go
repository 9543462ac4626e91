package main

import (
	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/connection"
	"github.com/wamp-operator/wamp-operator/cmd/internal/verbs"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// benchCommand returns the bench command of the program wamp. It is here for kubectl wamp bench --job, which measures
// from inside the Kubernetes cluster: the nodes have the image of the routers already.
func benchCommand() *cobra.Command {
	var flagged connection.Place
	secret := ""
	cmd := verbs.Some("wamp-router", nil, func(cmd *cobra.Command, change func(*client.Config)) (*client.Client, error) {
		at := flagged.Over(connection.Place{Addresses: []string{connection.DefaultAddress}, Realm: connection.DefaultRealm})
		cfg, err := at.Config(func() (_ string, err error) {
			if secret == "" {
				secret, err = connection.Typed(cmd, at.AuthID)
			}
			return secret, err
		})
		if err != nil {
			return nil, err
		}
		change(&cfg)
		return connection.Dial(cmd, cfg)
	}, "bench")[0]
	flagged.Flags(cmd)
	return cmd
}
