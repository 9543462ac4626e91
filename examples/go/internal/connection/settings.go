package connection

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// Instance returns the name of this process.
func Instance() string {
	host, _ := os.Hostname()
	return cmp.Or(os.Getenv("INSTANCE"), fmt.Sprint(host, "-", os.Getpid()))
}

// settings reads the environment variables that examples/README.md lists.
func settings() (client.Config, error) {
	addresses := cmp.Or(os.Getenv("WAMP_ADDRESS"), "ws://localhost:8080/ws")
	cfg := client.Config{
		Addresses:  strings.Split(strings.ReplaceAll(addresses, " ", ""), ","),
		Realm:      cmp.Or(os.Getenv("WAMP_REALM"), "realm1"),
		Instance:   Instance(),
		MaxBackoff: time.Second,
		OnError:    func(err error) { fmt.Println("retrying:", err) },
	}
	if file := os.Getenv("WAMP_TICKET_FILE"); file != "" {
		cfg.Login = client.TicketFunc(os.Getenv("WAMP_AUTHID"), func() (string, error) {
			ticket, err := os.ReadFile(file) // read each time, because tokens are rotated
			return strings.TrimSpace(string(ticket)), err
		})
	}
	var err error
	if cfg.TLS, err = trust(os.Getenv("WAMP_CA_FILE")); err != nil {
		return cfg, fmt.Errorf("WAMP_CA_FILE: %w", err)
	}
	if cfg.SilenceTimeout, err = seconds("WAMP_SILENCE_TIMEOUT", "2"); err != nil {
		return cfg, err
	}
	cfg.RedialAfter, err = seconds("WAMP_REDIAL_AFTER", "0.5")
	return cfg, err
}

// trust returns a configuration that trusts the certificate authorities in a file, or those of the system.
func trust(file string) (*tls.Config, error) {
	if file == "" {
		return &tls.Config{}, nil
	}
	pem, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s has no certificate", file)
	}
	return &tls.Config{RootCAs: authorities}, nil
}

func seconds(variable, fallback string) (time.Duration, error) {
	value, err := strconv.ParseFloat(cmp.Or(os.Getenv(variable), fallback), 64)
	if err != nil {
		return 0, fmt.Errorf("%s is not a number of seconds: %w", variable, err)
	}
	return time.Duration(value * float64(time.Second)), nil
}
