package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/wamp-operator/wamp-operator/cmd/internal/connection"
	"github.com/wamp-operator/wamp-operator/cmd/internal/inspect"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// globalOptions holds the global flags, and resolves them with the environment and the saved context into a connection
// target.
type globalOptions struct {
	context   string
	fromFlags connection.Target
	pattern   inspect.Pattern // the --pattern flag of "top"

	secret string // cached, so that the user is prompted only once
	// warnOnce ensures that warnings about the contexts file are printed once, although a command may read the file several
	// times.
	warnOnce sync.Once
}

func (o *globalOptions) flags(root *cobra.Command) {
	root.PersistentFlags().StringVar(&o.context, "context", os.Getenv("WAMP_CONTEXT"), "name of the context to use; see wamp context")
	if err := root.RegisterFlagCompletionFunc("context", completeContexts); err != nil {
		panic(err) // cannot happen: the flag has just been added
	}
	o.fromFlags.Flags(root)
	root.SetFlagErrorFunc(withoutAdminValue)
	f := root.PersistentFlags()
	f.StringSliceVar(&o.fromFlags.Admin, "admin", nil, "administration addresses of the routers, for status, events, callees, calls, top and ui; if unset, those of wamp-router dev")
	f.StringVar(&o.fromFlags.AdminTokenFile, "admin-token-file", "", "file with the token of the administration ports")
}

// withoutAdminValue removes the flag's value from pflag's error for an invalid --admin, because the value may contain
// passwords.
func withoutAdminValue(_ *cobra.Command, err error) error {
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok && invalid.GetFlag().Name == "admin" {
		return fmt.Errorf("--admin: %w; percent-encode special characters of a password", invalid.Unwrap())
	}
	return err
}

// resolveTarget merges the connection settings. Flags override the environment, which overrides the saved context. With
// --context, the environment is ignored.
func (o *globalOptions) resolveTarget(cmd *cobra.Command) (connection.Target, error) {
	saved, err := o.savedContext(cmd)
	if err != nil {
		return connection.Target{}, err
	}
	out := o.fromFlags
	if !cmd.Flags().Changed("context") {
		variables, err := o.fromEnvironment(saved)
		if err != nil {
			return connection.Target{}, err
		}
		out = out.WithDefaults(variables)
		// The environment defines the log-in, so do not mix in the context's authid.
		if variables.Method != "" {
			saved.AuthID = ""
		}
	}
	if (out.Method != "" || out.AuthID != "") && out.SecretFile == "" {
		saved.SecretFile = "" // the saved secret belongs to a different log-in
	}
	defaults := connection.Target{Addresses: []string{connection.DefaultAddress}, Realm: connection.DefaultRealm}
	return out.WithDefaults(saved).WithDefaults(defaults), nil
}

// savedContext returns the selected context, which is empty if there is none.
func (o *globalOptions) savedContext(cmd *cobra.Command) (connection.Target, error) {
	saved, err := loadContexts()
	if err != nil {
		return connection.Target{}, err
	}
	o.warnOnce.Do(func() { saved.warnOfUnknownKeys(cmd) })
	name := cmp.Or(o.context, saved.Current)
	selected, ok := saved.Contexts[name]
	if !ok && name != "" {
		return connection.Target{}, fmt.Errorf("there is no context %q: wamp context lists them", name)
	}
	return withResolvedPaths(selected), nil
}

// fromEnvironment returns the connection settings from the environment, without those that conflict with the log-in of the
// flags or the saved context.
func (o *globalOptions) fromEnvironment(saved connection.Target) (connection.Target, error) {
	variables, err := connection.FromEnvironment()
	flagged := &o.fromFlags
	// The shell may hold a service's WAMP_* variables, whose secret must not be sent to the saved context's address.
	// Likewise, the context's secret is not sent to a different router for which the environment defines a log-in.
	elsewhere := variables.Method != "" && variables.HasDisjointAddresses(&saved)
	if saved.Method != "" && flagged.Method == "" && flagged.AuthID == "" && !elsewhere {
		return variables.WithoutLogin(&saved), nil // err is only about the log-in, which is dropped
	}
	if flagged.Method != "" && flagged.Method != variables.Method || flagged.AuthID != "" && variables.Method == "anonymous" {
		variables.Method = "" // the flags select a different log-in
		variables.SecretFile = ""
	}
	return variables, err
}

// warnOfIgnoredLogin warns if the saved context's log-in overrides a different log-in in the environment. It stays silent if
// the user chose explicitly, with --context, --method or --authid.
func (o *globalOptions) warnOfIgnoredLogin(cmd *cobra.Command, target *connection.Target) {
	if cmd.Flags().Changed("context") || o.fromFlags.Method != "" || o.fromFlags.AuthID != "" {
		return
	}
	variables, _ := connection.FromEnvironment() // resolveTarget has already returned any relevant error
	var ignored string
	switch {
	case variables.AuthID != "" && variables.AuthID != target.AuthID:
		ignored = "WAMP_AUTHID"
	case o.fromFlags.SecretFile == "" && variables.AuthID == "" && variables.SecretFile != "" && variables.SecretFile != target.SecretFile:
		ignored = "the secret in the environment"
	default:
		return
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "warning: ignoring %s, because the context has its own log-in (%s). Add --method to log in as the variables say.\n",
		ignored, cmp.Or(target.AuthID, target.Method))
}

// connect implements clientcmd.Connect.
func (o *globalOptions) connect(cmd *cobra.Command, configure func(*client.Config)) (*client.Client, error) {
	target, err := o.resolveTarget(cmd)
	if err != nil {
		return nil, err
	}
	o.warnOfIgnoredLogin(cmd, &target)
	cfg, err := target.Config(o.secretPrompt(cmd, target.AuthID))
	if err != nil {
		return nil, err
	}
	if err := connection.UseProxy(&cfg); err != nil {
		return nil, err
	}
	configure(&cfg)
	c, err := connection.Dial(cmd, cfg)
	if err != nil && len(o.fromFlags.Admin) > 0 && len(o.fromFlags.Addresses) == 0 {
		return nil, fmt.Errorf("%w; this command connects as a client, so it needs --address and not --admin", err)
	}
	return c, err
}

// secretPrompt returns a function that prompts for the secret of authID on the terminal, and caches the answer.
func (o *globalOptions) secretPrompt(cmd *cobra.Command, authID string) func() (string, error) {
	return func() (secret string, err error) {
		if o.secret == "" {
			o.secret, err = connection.PromptForSecret(cmd, authID)
		}
		return o.secret, err
	}
}
