package connection

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/dialing"
)

// FromEnvironment returns the Target that the WAMP_* environment variables describe. The Python and JavaScript packages
// wamp-service read the same variables for log-in and TLS.
func FromEnvironment() (Target, error) {
	p := Target{
		Addresses:      listFromEnv("WAMP_ADDRESS"),
		Realm:          os.Getenv("WAMP_REALM"),
		Method:         os.Getenv("WAMP_AUTHMETHOD"),
		AuthID:         os.Getenv("WAMP_AUTHID"),
		SecretFile:     os.Getenv("WAMP_SECRET_FILE"),
		CAFile:         os.Getenv("WAMP_CA_FILE"),
		ServerName:     os.Getenv("WAMP_SERVER_NAME"),
		CertFile:       os.Getenv("WAMP_CERT_FILE"),
		KeyFile:        os.Getenv("WAMP_KEY_FILE"),
		Admin:          listFromEnv("WAMP_ADMIN"),
		AdminTokenFile: os.Getenv("WAMP_ADMIN_TOKEN_FILE"),
	}
	if p.Method == "wamp-scram" {
		p.Method = "scram"
	}
	if ticketFile := os.Getenv("WAMP_TICKET_FILE"); ticketFile != "" && cmp.Or(p.Method, "ticket") == "ticket" {
		p.Method = "ticket"
		p.SecretFile = ticketFile
	}
	switch {
	case p.Method != "" && !slices.Contains(Methods, p.Method):
		return p, fmt.Errorf("WAMP_AUTHMETHOD %q: write %s", p.Method, strings.Join(Methods, ", "))
	case p.Method == "" && p.SecretFile != "":
		return p, fmt.Errorf("WAMP_SECRET_FILE needs WAMP_AUTHMETHOD: %s", strings.Join(Methods[1:], ", "))
	case p.Method == "" && p.AuthID != "":
		p.Method = "anonymous"
	}
	return p, nil
}

// WithoutLogin returns t, the settings from the environment, without its credentials, so that the log-in of the saved
// context applies. The context's TLS settings belong to its log-in, so they override those of t too.
func (t Target) WithoutLogin(saved *Target) Target {
	t.Method = ""
	t.AuthID = ""
	t.SecretFile = ""
	t.CAFile = cmp.Or(saved.CAFile, t.CAFile)
	t.ServerName = cmp.Or(saved.ServerName, t.ServerName)
	if saved.CertFile != "" {
		t.CertFile = ""
		t.KeyFile = ""
	}
	return t
}

// HasDisjointAddresses reports whether t and other both have addresses, and none in common.
func (t *Target) HasDisjointAddresses(other *Target) bool {
	ours := t.urls()
	theirs := other.urls()
	common := slices.ContainsFunc(ours, func(url string) bool { return slices.Contains(theirs, url) })
	return len(ours) > 0 && len(theirs) > 0 && !common
}

func listFromEnv(variable string) []string {
	return dialing.AddressFields(os.Getenv(variable))
}

// Files returns pointers to the fields that hold file paths.
func (t *Target) Files() []*string {
	return []*string{&t.SecretFile, &t.CAFile, &t.CertFile, &t.KeyFile, &t.AdminTokenFile}
}
