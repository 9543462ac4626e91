// Package connection turns a command's flags and environment variables into the configuration of a WAMP client: router
// addresses, realm, TLS and credentials.
package connection

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/internal/dialing"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// DefaultAddress and DefaultRealm apply if the user specifies no address or realm. They suit a router on the same
	// machine.
	DefaultAddress = "ws://localhost:8080/ws"
	DefaultRealm   = "realm1"
	// dialTimeout limits the time for connecting to a router and logging in.
	dialTimeout = 15 * time.Second
)

// Target holds the routers and realm to connect to, and the identity to log in with. It contains no secrets, only the paths
// of the files that hold them.
type Target struct {
	Addresses     []string `yaml:"addresses,omitempty" json:"addresses,omitempty"`
	Realm         string   `yaml:"realm,omitempty" json:"realm,omitempty"`
	Method        string   `yaml:"method,omitempty" json:"method,omitempty"`
	AuthID        string   `yaml:"authid,omitempty" json:"authid,omitempty"`
	SecretFile    string   `yaml:"secretFile,omitempty" json:"secretFile,omitempty"`
	CAFile        string   `yaml:"caFile,omitempty" json:"caFile,omitempty"`
	ServerName    string   `yaml:"serverName,omitempty" json:"serverName,omitempty"`
	CertFile      string   `yaml:"certFile,omitempty" json:"certFile,omitempty"`
	KeyFile       string   `yaml:"keyFile,omitempty" json:"keyFile,omitempty"`
	Serialization string   `yaml:"serialization,omitempty" json:"serialization,omitempty"`
	// Spread is true if the addresses are tried in a random order.
	Spread bool `yaml:"spread,omitempty" json:"spread,omitempty"`
	// Admin lists the addresses of the routers' admin ports. AdminTokenFile is the file with the bearer token for those
	// ports.
	Admin          []string `yaml:"admin,omitempty" json:"admin,omitempty"`
	AdminTokenFile string   `yaml:"adminTokenFile,omitempty" json:"adminTokenFile,omitempty"`
}

// Methods lists the authentication methods that --method accepts.
var Methods = []string{"anonymous", "ticket", "wampcra", "scram", "cryptosign", "tls"}

// Flags adds the connection and log-in flags to cmd and its subcommands, and binds them to t.
func (t *Target) Flags(cmd *cobra.Command) {
	f := cmd.PersistentFlags()
	f.StringArrayVar(&t.Addresses, "address", nil, "address of a router: HOST:PORT, or a URL with ws, wss, ws+unix, tcp, tcps or unix; several are separated by commas (default "+DefaultAddress+")")
	f.StringVar(&t.Realm, "realm", "", "realm to join (default "+DefaultRealm+")")
	f.StringVar(&t.CAFile, "ca-file", "", "CA certificates to trust instead of the system's")
	f.StringVar(&t.ServerName, "server-name", "", "name in the router's certificate, if it differs from the address")
	f.StringVar(&t.Serialization, "serialization", "", "json, msgpack or cbor (default msgpack)")
	f.BoolVar(&t.Spread, "spread", false, "try the addresses in a random order, and do not wait for a slow one")
	clientcmd.CompleteFlag(cmd, "serialization", "json", "msgpack", "cbor")
	t.LoginFlags(cmd)
}

// LoginFlags adds the flags for the authentication method and credentials to cmd and its subcommands, and binds them to t.
func (t *Target) LoginFlags(cmd *cobra.Command) {
	f := cmd.PersistentFlags()
	f.StringVar(&t.Method, "method", "", "authentication method: anonymous, ticket, wampcra, scram, cryptosign or tls")
	f.StringVar(&t.AuthID, "authid", "", "identity to log in as")
	f.StringVar(&t.SecretFile, "secret-file", "", "file with the ticket, secret, password or private key; if unset, the terminal prompts for it")
	f.StringVar(&t.CertFile, "cert-file", "", "client certificate")
	f.StringVar(&t.KeyFile, "key-file", "", "private key of the client certificate")
	clientcmd.CompleteFlag(cmd, "method", Methods...)
}

// WithDefaults returns a copy of t in which each unset field is filled in from the argument.
func (t Target) WithDefaults(below Target) Target {
	if len(t.Addresses) == 0 {
		t.Addresses = below.Addresses
	}
	t.Spread = t.Spread || below.Spread
	if len(t.Admin) == 0 {
		t.Admin = below.Admin
	}
	for _, field := range []struct{ own, below *string }{
		{&t.Realm, &below.Realm}, {&t.Method, &below.Method}, {&t.AuthID, &below.AuthID}, {&t.SecretFile, &below.SecretFile},
		{&t.CAFile, &below.CAFile}, {&t.ServerName, &below.ServerName}, {&t.CertFile, &below.CertFile}, {&t.KeyFile, &below.KeyFile},
		{&t.Serialization, &below.Serialization}, {&t.AdminTokenFile, &below.AdminTokenFile},
	} {
		if *field.own == "" {
			*field.own = *field.below
		}
	}
	return t
}

// Config returns the client configuration for the target. If a secret is needed and SecretFile is empty, it calls the given
// function to obtain the secret.
func (t *Target) Config(ask func() (string, error)) (cfg client.Config, err error) {
	cfg = client.Config{Realm: t.Realm, Addresses: t.urls()}
	if t.Serialization != "" {
		if cfg.Serialization, err = wamp.ParseFormat(t.Serialization); err != nil {
			return cfg, err
		}
	}
	cfg.Spread = t.Spread
	if cfg.TLS, err = t.tls(); err != nil {
		return cfg, err
	}
	cfg.Login, err = t.Login(ask)
	return cfg, err
}

// urls splits t.Addresses at commas, and returns each address as a URL for client.Config.
func (t *Target) urls() (urls []string) {
	for _, address := range dialing.SplitAddresses(strings.Join(t.Addresses, ",")) {
		if address = strings.TrimSpace(address); address != "" {
			urls = append(urls, withScheme(address))
		}
	}
	return urls
}

// withScheme returns a WebSocket URL for HOST:PORT and for an HTTP URL, and other addresses unchanged.
func withScheme(address string) string {
	switch {
	case strings.HasPrefix(address, "http://"), strings.HasPrefix(address, "https://"):
		return "ws" + strings.TrimPrefix(address, "http")
	case strings.Contains(address, ":/"):
		return address
	case strings.Contains(address, "/"):
		return "ws://" + address
	}
	return "ws://" + address + "/ws"
}

// Dial connects and logs in within dialTimeout. It wraps any error in a clientcmd.UnreachableError.
func Dial(cmd *cobra.Command, cfg client.Config) (*client.Client, error) {
	ctx, cancel := context.WithTimeout(cmd.Context(), dialTimeout)
	defer cancel()
	c, err := client.Dial(ctx, cfg)
	if err != nil {
		return nil, &clientcmd.UnreachableError{Err: err}
	}
	return c, nil
}

func (t *Target) tls() (*tls.Config, error) {
	if t.CAFile+t.CertFile+t.KeyFile+t.ServerName == "" {
		return nil, nil
	}
	cfg := &tls.Config{ServerName: t.ServerName}
	if t.CAFile != "" {
		authorities, err := dialing.Authorities(t.CAFile)
		if err != nil {
			return nil, err
		}
		cfg.RootCAs = authorities
	}
	if t.CertFile+t.KeyFile == "" {
		return cfg, nil
	}
	certificate, err := dialing.Certificate(t.CertFile, t.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("the client certificate: %w", err)
	}
	cfg.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		if current := certificate(); request.SupportsCertificate(current) == nil {
			return current, nil
		}
		// Send no certificate: the router may not require one.
		return &tls.Certificate{}, nil
	}
	return cfg, nil
}

// CheckAuthID returns an error if AuthID is set but Method is not, because the client would then join anonymously.
func (t *Target) CheckAuthID() error {
	if t.Method == "" && t.AuthID != "" {
		return errors.New("--authid needs a --method: " + strings.Join(Methods[1:], ", "))
	}
	return nil
}

// Login returns the credentials for t.Method, or nil for an anonymous log-in. It calls ask if a secret is needed and
// SecretFile is empty.
func (t *Target) Login(ask func() (string, error)) (*client.Login, error) {
	if err := t.CheckAuthID(); err != nil {
		return nil, err
	}
	var make func(authID, secret string) *client.Login
	switch t.Method {
	case "", "anonymous":
		return nil, nil
	case "tls":
		return client.Certificate(t.AuthID), nil
	case "ticket":
		// Read the file at each log-in, because Kubernetes rotates service account tokens.
		if t.SecretFile != "" {
			return client.TicketFunc(t.AuthID, func() (string, error) { return readToken(t.SecretFile) }), nil
		}
		make = client.Ticket
	case "wampcra":
		make = client.CRA
	case "scram":
		make = client.SCRAM
	case "cryptosign":
	default:
		return nil, fmt.Errorf("--method %q: write %s", t.Method, strings.Join(Methods, ", "))
	}
	read := func() (*client.Login, error) {
		secret, err := t.Secret(ask)
		if err != nil {
			return nil, err
		}
		if make != nil {
			return make(t.AuthID, secret), nil
		}
		key, err := parseKey(secret)
		if err != nil {
			return nil, err
		}
		return client.Cryptosign(t.AuthID, key), nil
	}
	if t.SecretFile == "" {
		return read()
	}
	current, err := dialing.RereadFiles(read, t.SecretFile)
	if err != nil {
		return nil, err
	}
	return client.LoginFunc(func() (*client.Login, error) { return current(), nil })
}

// Secret returns the content of SecretFile. If SecretFile is empty, it calls the given function to obtain the secret.
func (t *Target) Secret(ask func() (string, error)) (string, error) {
	if t.SecretFile != "" {
		return readSecret(t.SecretFile)
	}
	return ask()
}

// AdminToken returns a function that returns the current content of file, the bearer token for the routers' admin ports. It
// returns nil if file is "".
func AdminToken(file string) (func() string, error) {
	if file == "" {
		return nil, nil
	}
	return dialing.RereadFiles(func() (string, error) { return readToken(file) }, file)
}
