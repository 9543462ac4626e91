package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/connection"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// chooser is what the flags choose.
type chooser struct {
	context string
	flagged connection.Place

	secret string // read from the terminal, once
}

func (p *chooser) flags(root *cobra.Command) {
	root.PersistentFlags().StringVar(&p.context, "context", os.Getenv("WAMP_CONTEXT"), "name of the context to use; see wamp context")
	if err := root.RegisterFlagCompletionFunc("context", completeContexts); err != nil {
		panic(err) // the flag has just been added
	}
	p.flagged.Flags(root)
	f := root.PersistentFlags()
	f.StringSliceVar(&p.flagged.Admin, "admin", nil, "administration addresses of the routers, for status, events, callees, calls, top and ui; if unset, those of wamp-router dev")
	f.StringVar(&p.flagged.AdminTokenFile, "admin-token-file", "", "file with the token of the administration ports")
}

// chosen returns the place to connect to. Flags come first, then the environment unless --context
// is given, then the context.
func (p *chooser) chosen(cmd *cobra.Command) (connection.Place, error) {
	saved, err := load()
	if err != nil {
		return connection.Place{}, err
	}
	name := p.context
	if name == "" {
		name = saved.Current
	}
	out := p.flagged
	ownLogin := false // the environment has a whole log-in
	if !cmd.Flags().Changed("context") {
		variables, err := connection.FromEnvironment()
		if err != nil {
			return connection.Place{}, err
		}
		if out.Method != "" && out.Method != variables.Method || out.AuthID != "" && variables.Method == "anonymous" {
			variables.Method = "" // the flags choose another log-in
			variables.SecretFile = ""
		}
		out = out.Over(variables)
		ownLogin = variables.Method != ""
	}
	if name != "" {
		below, ok := saved.Contexts[name]
		if !ok {
			return connection.Place{}, fmt.Errorf("there is no context %q: wamp context lists them", name)
		}
		if (out.Method != "" || out.AuthID != "") && out.SecretFile == "" {
			below.SecretFile = "" // it is that of another log-in
		}
		if ownLogin {
			below.AuthID = ""
		}
		out = out.Over(withFilesFound(below))
	}
	return out.Over(connection.Place{Addresses: []string{connection.DefaultAddress}, Realm: connection.DefaultRealm}), nil
}

// connect implements verbs.Connect.
func (p *chooser) connect(cmd *cobra.Command, change func(*client.Config)) (*client.Client, error) {
	at, err := p.chosen(cmd)
	if err != nil {
		return nil, err
	}
	cfg, err := at.Config(p.ask(cmd, at.AuthID))
	if err != nil {
		return nil, err
	}
	if err := connection.UseProxy(&cfg); err != nil {
		return nil, err
	}
	change(&cfg)
	c, err := connection.Dial(cmd, cfg)
	if err != nil && len(p.flagged.Admin) > 0 && len(p.flagged.Addresses) == 0 {
		return nil, fmt.Errorf("%w; this command connects as a client, so it needs --address and not --admin", err)
	}
	return c, err
}

// ask returns a function that asks the terminal for a secret, once.
func (p *chooser) ask(cmd *cobra.Command, authID string) func() (string, error) {
	return func() (secret string, err error) {
		if p.secret == "" {
			p.secret, err = connection.Typed(cmd, authID)
		}
		return p.secret, err
	}
}
