package client

import (
	"cmp"
	"crypto/ed25519"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/dialing"
)

// maxSeconds is the largest duration that an environment variable may specify.
const maxSeconds = 24 * 60 * 60

// ConfigFromEnv builds a configuration from the following environment variables. An empty variable is treated as unset.
//
//	WAMP_ADDRESS          addresses, separated by commas or spaces; default ws://localhost:8080/ws
//	WAMP_REALM            default realm1
//	INSTANCE              the name of this process; default host name and process id
//	WAMP_AUTHID           the principal to log in as
//	WAMP_TICKET_FILE      a file with a ticket or token, which is read at each log-in and to renew the token
//	WAMP_AUTHMETHOD       anonymous, ticket, wampcra, scram, cryptosign or tls; default ticket with WAMP_TICKET_FILE
//	WAMP_SECRET_FILE      a file with the secret of that method, which is read at each log-in; for cryptosign, 32 bytes in hex
//	WAMP_CA_FILE          the certificate authorities to trust, which are read at each connection; default those of the system
//	WAMP_CERT_FILE        the client certificate, which is read at each connection
//	WAMP_KEY_FILE         its private key
//	WAMP_SERVER_NAME      the name in the router's certificate; default the host of the address
//	WAMP_PROXY            Config.Proxy; HTTP_PROXY, HTTPS_PROXY and NO_PROXY are ignored
//	WAMP_SILENCE_TIMEOUT  Config.SilenceTimeout in seconds
//	WAMP_REDIAL_AFTER     Config.RedialAfter in seconds
//	WAMP_MAX_BACKOFF      Config.MaxBackoff in seconds; also makes the client honor Retry-After, and try one address per pause
//
// Login and TLS are nil unless a variable configures them. An error names the invalid variable.
func ConfigFromEnv() (Config, error) {
	host, _ := os.Hostname()
	cfg := Config{
		Addresses: dialing.AddressFields(os.Getenv("WAMP_ADDRESS")),
		Realm:     cmp.Or(os.Getenv("WAMP_REALM"), "realm1"),
		Instance:  cmp.Or(os.Getenv("INSTANCE"), fmt.Sprintf("%s-%d", host, os.Getpid())),
		Proxy:     os.Getenv(dialing.ProxyEnvVar),
	}
	if len(cfg.Addresses) == 0 {
		cfg.Addresses = []string{"ws://localhost:8080/ws"}
	}
	var loginErr, tlsErr, silenceErr, redialErr, backoffErr, proxyErr error
	cfg.Login, loginErr = loginFromEnv()
	cfg.TLS, tlsErr = tlsFromEnv()
	cfg.SilenceTimeout, silenceErr = secondsFromEnv("WAMP_SILENCE_TIMEOUT")
	cfg.RedialAfter, redialErr = secondsFromEnv("WAMP_REDIAL_AFTER")
	cfg.MaxBackoff, backoffErr = secondsFromEnv("WAMP_MAX_BACKOFF")
	cfg.paced = cfg.MaxBackoff > 0
	if cfg.Proxy != "" {
		_, proxyErr = dialing.ParseProxy(cfg.Proxy)
	}
	return cfg, errors.Join(loginErr, tlsErr, silenceErr, redialErr, backoffErr, proxyErr)
}

func loginFromEnv() (*Login, error) {
	authID := os.Getenv("WAMP_AUTHID")
	method := os.Getenv("WAMP_AUTHMETHOD")
	if method == "" && os.Getenv("WAMP_TICKET_FILE") != "" {
		method = "ticket"
	}
	switch method {
	case "":
		if os.Getenv("WAMP_SECRET_FILE") != "" {
			return nil, errors.New("WAMP_SECRET_FILE needs WAMP_AUTHMETHOD")
		}
		return nil, nil
	case "anonymous":
		return nil, nil
	case "tls":
		if os.Getenv("WAMP_CERT_FILE") == "" {
			return nil, errors.New("WAMP_AUTHMETHOD=tls needs WAMP_CERT_FILE and WAMP_KEY_FILE")
		}
		return Certificate(authID), nil
	case "ticket":
		return ticketFromEnv(authID)
	case "wampcra":
		return secretFromEnv(func(secret string) (*Login, error) { return CRA(authID, secret), nil })
	case "scram", "wamp-scram":
		return secretFromEnv(func(secret string) (*Login, error) { return SCRAM(authID, secret), nil })
	case "cryptosign":
		return secretFromEnv(func(secret string) (*Login, error) { return cryptosignFromHex(authID, secret) })
	}
	return nil, fmt.Errorf("WAMP_AUTHMETHOD is %q, and must be anonymous, ticket, wampcra, scram, cryptosign or tls", method)
}

// warnOfUnusedAuthID logs a warning if WAMP_AUTHID is set without any credentials, so that the client joins anonymously. An
// explicit WAMP_AUTHMETHOD suppresses the warning.
func warnOfUnusedAuthID() {
	authID := os.Getenv("WAMP_AUTHID")
	if authID != "" && os.Getenv("WAMP_AUTHMETHOD") == "" && os.Getenv("WAMP_TICKET_FILE") == "" {
		slog.Warn("WAMP_AUTHID has no effect without WAMP_TICKET_FILE or WAMP_AUTHMETHOD; joining anonymously", "authid", authID)
	}
}

func ticketFromEnv(authID string) (*Login, error) {
	variable := "WAMP_TICKET_FILE"
	if os.Getenv(variable) == "" && os.Getenv("WAMP_SECRET_FILE") != "" {
		variable = "WAMP_SECRET_FILE"
	}
	file := os.Getenv(variable)
	if _, err := readSecret(variable, file); err != nil {
		return nil, err
	}
	return TicketFunc(authID, func() (string, error) {
		ticket, err := dialing.RereadFile(file)
		return strings.TrimSpace(string(ticket)), err
	}), nil
}

// secretFromEnv returns a Login that reads WAMP_SECRET_FILE at each log-in, so that the secret can be rotated.
func secretFromEnv(login func(secret string) (*Login, error)) (*Login, error) {
	file := os.Getenv("WAMP_SECRET_FILE")
	return LoginFunc(func() (*Login, error) {
		secret, err := readSecret("WAMP_SECRET_FILE", file)
		if err != nil {
			return nil, err
		}
		return login(secret)
	})
}

func cryptosignFromHex(authID, secret string) (*Login, error) {
	seed, err := hex.DecodeString(strings.TrimSpace(dialing.TrimBOM(secret)))
	if err != nil || len(seed) != ed25519.SeedSize {
		return nil, errors.New("WAMP_SECRET_FILE: the key for cryptosign must be 32 bytes in hex")
	}
	return Cryptosign(authID, ed25519.NewKeyFromSeed(seed)), nil
}

// readSecret returns the content of file without trailing line breaks. variable is the environment variable that named the
// file, for error messages.
func readSecret(variable, file string) (string, error) {
	if file == "" {
		return "", fmt.Errorf("WAMP_AUTHMETHOD=%s needs %s", os.Getenv("WAMP_AUTHMETHOD"), variable)
	}
	content, err := dialing.RereadFile(file)
	if err != nil {
		return "", fmt.Errorf("%s: %w", variable, err)
	}
	secret := strings.TrimRight(string(content), "\r\n")
	if secret == "" {
		return "", fmt.Errorf("%s: %s is empty", variable, file)
	}
	return secret, nil
}

func tlsFromEnv() (*tls.Config, error) {
	caFile := os.Getenv("WAMP_CA_FILE")
	certFile := os.Getenv("WAMP_CERT_FILE")
	keyFile := os.Getenv("WAMP_KEY_FILE")
	cfg := &tls.Config{ServerName: os.Getenv("WAMP_SERVER_NAME")}
	if caFile+certFile+keyFile+cfg.ServerName == "" {
		return nil, nil
	}
	if caFile != "" {
		authorities, err := dialing.Authorities(caFile)
		if err != nil {
			return nil, fmt.Errorf("WAMP_CA_FILE: %w", err)
		}
		cfg.RootCAs = authorities
	}
	if certFile+keyFile == "" {
		return cfg, nil
	}
	if certFile == "" || keyFile == "" {
		return nil, errors.New("WAMP_CERT_FILE and WAMP_KEY_FILE must be set together")
	}
	certificate, err := dialing.Certificate(certFile, keyFile)
	if err != nil {
		return nil, fmt.Errorf("WAMP_CERT_FILE and WAMP_KEY_FILE: %w", err)
	}
	cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return certificate(), nil }
	return cfg, nil
}

// secondsFromEnv parses an environment variable as a positive number of seconds. It returns 0 if the variable is unset.
func secondsFromEnv(variable string) (time.Duration, error) {
	text := os.Getenv(variable)
	if text == "" {
		return 0, nil
	}
	seconds, err := strconv.ParseFloat(text, 64)
	valid := err == nil && seconds > 0 && seconds <= maxSeconds
	if !valid {
		return 0, fmt.Errorf("%s is %q, and must be a number of seconds above 0 and up to %d", variable, text, maxSeconds)
	}
	return time.Duration(seconds * float64(time.Second)), nil
}
