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
	"github.com/wamp-operator/wamp-operator/internal/bom"
	"github.com/wamp-operator/wamp-operator/internal/redact"
	"github.com/wamp-operator/wamp-operator/internal/reread"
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

// Flags adds the connection and log-in flags to cmd and its subcommands, and binds them to p.
func (p *Target) Flags(cmd *cobra.Command) {
	f := cmd.PersistentFlags()
	f.StringArrayVar(&p.Addresses, "address", nil, "address of a router: ws, wss, tcp, tcps or unix; several are separated by commas (default "+DefaultAddress+")")
	f.StringVar(&p.Realm, "realm", "", "realm to join (default "+DefaultRealm+")")
	f.StringVar(&p.CAFile, "ca-file", "", "CA certificates to trust instead of the system's")
	f.StringVar(&p.ServerName, "server-name", "", "name in the router's certificate, if it differs from the address")
	f.StringVar(&p.Serialization, "serialization", "", "json, msgpack or cbor (default msgpack)")
	f.BoolVar(&p.Spread, "spread", false, "try the addresses in a random order, and do not wait for a slow one")
	clientcmd.CompleteFlag(cmd, "serialization", "json", "msgpack", "cbor")
	p.LoginFlags(cmd)
}

// LoginFlags adds the flags for the authentication method and credentials to cmd and its subcommands, and binds them to p.
func (p *Target) LoginFlags(cmd *cobra.Command) {
	f := cmd.PersistentFlags()
	f.StringVar(&p.Method, "method", "", "authentication method: anonymous, ticket, wampcra, scram, cryptosign or tls")
	f.StringVar(&p.AuthID, "authid", "", "identity to log in as")
	f.StringVar(&p.SecretFile, "secret-file", "", "file with the ticket, secret, password or private key; if unset, the terminal prompts for it")
	f.StringVar(&p.CertFile, "cert-file", "", "client certificate")
	f.StringVar(&p.KeyFile, "key-file", "", "private key of the client certificate")
	clientcmd.CompleteFlag(cmd, "method", Methods...)
}

// WithDefaults returns a copy of p in which each unset field is filled in from the argument.
func (p Target) WithDefaults(below Target) Target {
	if len(p.Addresses) == 0 {
		p.Addresses = below.Addresses
	}
	p.Spread = p.Spread || below.Spread
	if len(p.Admin) == 0 {
		p.Admin = below.Admin
	}
	for _, field := range []struct{ own, below *string }{
		{&p.Realm, &below.Realm}, {&p.Method, &below.Method}, {&p.AuthID, &below.AuthID}, {&p.SecretFile, &below.SecretFile},
		{&p.CAFile, &below.CAFile}, {&p.ServerName, &below.ServerName}, {&p.CertFile, &below.CertFile}, {&p.KeyFile, &below.KeyFile},
		{&p.Serialization, &below.Serialization}, {&p.AdminTokenFile, &below.AdminTokenFile},
	} {
		if *field.own == "" {
			*field.own = *field.below
		}
	}
	return p
}

// Config returns the client configuration for the target. If a secret is needed and SecretFile is empty, it calls the given
// function to obtain the secret.
func (p *Target) Config(ask func() (string, error)) (cfg client.Config, err error) {
	cfg = client.Config{Realm: p.Realm, Addresses: p.urls()}
	if p.Serialization != "" {
		if cfg.Serialization, err = wamp.ParseFormat(p.Serialization); err != nil {
			return cfg, err
		}
	}
	cfg.Spread = p.Spread
	if cfg.TLS, err = p.tls(); err != nil {
		return cfg, err
	}
	cfg.Login, err = p.Login(ask)
	return cfg, err
}

// urls splits p.Addresses at commas, and returns each address as a URL for client.Config.
func (p *Target) urls() (urls []string) {
	for _, address := range redact.Split(strings.Join(p.Addresses, ",")) {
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

func (p *Target) tls() (*tls.Config, error) {
	if p.CAFile+p.CertFile+p.KeyFile+p.ServerName == "" {
		return nil, nil
	}
	cfg := &tls.Config{ServerName: p.ServerName}
	if p.CAFile != "" {
		authorities, err := reread.Authorities(p.CAFile)
		if err != nil {
			return nil, err
		}
		cfg.RootCAs = authorities
	}
	if p.CertFile+p.KeyFile == "" {
		return cfg, nil
	}
	certificate, err := reread.Certificate(p.CertFile, p.KeyFile)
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
func (p *Target) CheckAuthID() error {
	if p.Method == "" && p.AuthID != "" {
		return errors.New("--authid needs a --method: " + strings.Join(Methods[1:], ", "))
	}
	return nil
}

// Login returns the credentials for p.Method, or nil for an anonymous log-in. It calls ask if a secret is needed and
// SecretFile is empty.
func (p *Target) Login(ask func() (string, error)) (*client.Login, error) {
	if err := p.CheckAuthID(); err != nil {
		return nil, err
	}
	var make func(authID, secret string) *client.Login
	switch p.Method {
	case "", "anonymous":
		return nil, nil
	case "tls":
		return client.Certificate(p.AuthID), nil
	case "ticket":
		// Read the file at each log-in, because Kubernetes rotates service account tokens.
		if p.SecretFile != "" {
			return client.TicketFunc(p.AuthID, func() (string, error) {
				ticket, err := readToken(p.SecretFile)
				return bom.TrimJWT(p.AuthID, ticket), err
			}), nil
		}
		make = client.Ticket
	case "wampcra":
		make = client.CRA
	case "scram":
		make = client.SCRAM
	case "cryptosign":
	default:
		return nil, fmt.Errorf("--method %q: write %s", p.Method, strings.Join(Methods, ", "))
	}
	read := func() (*client.Login, error) {
		secret, err := p.Secret(ask)
		if err != nil {
			return nil, err
		}
		if make != nil {
			return make(p.AuthID, secret), nil
		}
		key, err := parseKey(secret)
		if err != nil {
			return nil, err
		}
		return client.Cryptosign(p.AuthID, key), nil
	}
	if p.SecretFile == "" {
		return read()
	}
	current, err := reread.Files(read, p.SecretFile)
	if err != nil {
		return nil, err
	}
	return client.LoginFunc(func() (*client.Login, error) { return current(), nil })
}

// Secret returns the content of SecretFile. If SecretFile is empty, it calls the given function to obtain the secret.
func (p *Target) Secret(ask func() (string, error)) (string, error) {
	if p.SecretFile != "" {
		return readSecret(p.SecretFile)
	}
	return ask()
}

// AdminToken returns a function that returns the current content of file, the bearer token for the routers' admin ports. It
// returns nil if file is "".
func AdminToken(file string) (func() string, error) {
	if file == "" {
		return nil, nil
	}
	return reread.Files(func() (string, error) { return readToken(file) }, file)
}
