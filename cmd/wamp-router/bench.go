package main

import (
	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/cmd/internal/connection"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// benchCommand returns the wamp program's "bench" command. wamp-router includes it so that "kubectl wamp bench --job" can
// use the router image, which the nodes have already pulled.
func benchCommand() *cobra.Command {
	var flagged connection.Target
	secret := ""
	cmd := clientcmd.Commands("wamp-router", nil, func(cmd *cobra.Command, change func(*client.Config)) (*client.Client, error) {
		at := flagged.WithDefaults(connection.Target{Addresses: []string{connection.DefaultAddress}, Realm: connection.DefaultRealm})
		cfg, err := at.Config(func() (_ string, err error) {
			if secret == "" {
				secret, err = connection.PromptForSecret(cmd, at.AuthID)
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
