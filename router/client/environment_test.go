package client_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// setEnvironment clears the client's environment variables and sets the given ones. The word FILE in a value is replaced with the
// path of a file that contains a secret.
func setEnvironment(t *testing.T, settings ...string) {
	t.Helper()
	for _, setting := range os.Environ() {
		if name, _, _ := strings.Cut(setting, "="); strings.HasPrefix(name, "WAMP_") || name == "INSTANCE" {
			t.Setenv(name, "")
		}
	}
	file := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(file, []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		t.Setenv(name, strings.ReplaceAll(value, "FILE", file))
	}
}

func TestDefaultsOfTheEnvironment(t *testing.T) {
	setEnvironment(t)
	cfg, err := client.ConfigFromEnv()
	if err != nil || !slices.Equal(cfg.Addresses, []string{"ws://localhost:8080/ws"}) || cfg.Realm != "realm1" || cfg.Instance == "" {
		t.Errorf("ConfigFromEnv() = %+v, %v, want the default address, the default realm and an instance name", cfg, err)
	}
	if cfg.Login != nil || cfg.TLS != nil || cfg.SilenceTimeout != 0 || cfg.RedialAfter != 0 || cfg.Spread {
		t.Errorf("a field is set without a variable: %+v", cfg)
	}
}

func TestConfigFromEnv(t *testing.T) {
	setEnvironment(t, "WAMP_ADDRESS=ws://a, ws://b ws://c,", "WAMP_REALM=shop", "INSTANCE=one", "WAMP_TICKET_FILE=FILE",
		"WAMP_SERVER_NAME=router", "WAMP_SILENCE_TIMEOUT=4", "WAMP_REDIAL_AFTER=0.25")
	cfg, err := client.ConfigFromEnv()
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(cfg.Addresses, []string{"ws://a", "ws://b", "ws://c"}) || cfg.Realm != "shop" || cfg.Instance != "one" {
		t.Errorf("ConfigFromEnv() = %+v, want three addresses, the realm shop and the instance one", cfg)
	}
	if cfg.Login == nil || cfg.TLS.ServerName != "router" || cfg.SilenceTimeout != 4*time.Second || cfg.RedialAfter != 250*time.Millisecond {
		t.Errorf("ConfigFromEnv() = %+v, want a login, the server name router, SilenceTimeout 4s and RedialAfter 250ms", cfg)
	}
}

func TestSecretInPlaceOfItsFileIsNotShown(t *testing.T) {
	for _, settings := range []string{
		"WAMP_TICKET_FILE=sesame",
		"WAMP_SECRET_FILE=sesame WAMP_AUTHMETHOD=wampcra",
		"WAMP_KEY_FILE=sesame WAMP_CERT_FILE=FILE",
	} {
		setEnvironment(t, strings.Fields(settings)...)
		name, _, _ := strings.Cut(settings, "=")
		_, err := client.ConfigFromEnv()
		if !errors.Is(err, os.ErrNotExist) || !strings.Contains(err.Error(), name) || strings.Contains(err.Error(), "sesame") {
			t.Errorf("%s: got error %v, want one for a missing file that names %s, and not its value", settings, err, name)
		}
	}
}

// An invalid environment makes Run fail with an error that names the offending variable, which each case lists first.
func TestInvalidEnvironment(t *testing.T) {
	for _, settings := range []string{
		"WAMP_ADDRESS=ftp://router",
		"WAMP_ADDRESS=router:8080",
		"WAMP_SILENCE_TIMEOUT=soon",
		"WAMP_SILENCE_TIMEOUT=NaN",
		"WAMP_PROXY=proxy:3128",
		"WAMP_REDIAL_AFTER=-1",
		"WAMP_REDIAL_AFTER=1e300",
		"WAMP_MAX_BACKOFF=0",
		"WAMP_MAX_BACKOFF=30s",
		"WAMP_AUTHMETHOD=magic",
		"WAMP_AUTHMETHOD=wampcra",
		"WAMP_AUTHMETHOD=ticket",
		"WAMP_AUTHMETHOD=tls",
		"WAMP_SECRET_FILE=FILE",
		"WAMP_SECRET_FILE=FILE WAMP_AUTHMETHOD=cryptosign",
		"WAMP_TICKET_FILE=FILE.missing",
		"WAMP_CA_FILE=FILE",
		"WAMP_CERT_FILE=FILE",
		"WAMP_KEY_FILE=FILE WAMP_CERT_FILE=FILE",
	} {
		setEnvironment(t, strings.Fields(settings)...)
		name, _, _ := strings.Cut(settings, "=")
		if err := client.NewService().Run(t.Context()); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: Run() = %v, want an error that names %s", settings, err, name)
		}
	}
}
