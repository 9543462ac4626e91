package config

import (
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// CheckFiles verifies that the certificates, keys, token and socket directory named in cfg are usable, as a router does at
// startup. It does not read cfg.Documents. cfg must have its defaults filled in. The error joins all problems ([Problem]).
// No file stays open.
func CheckFiles(cfg *v1alpha1.RouterConfiguration) error {
	var errs []error
	if t := cfg.TLS; t != nil {
		if err := FindSecretFile("tls.keyFile", t.KeyFile); err != nil {
			errs = append(errs, err)
		} else if _, err := tls.LoadX509KeyPair(t.CertFile, t.KeyFile); err != nil {
			errs = append(errs, &Problem{File: t.CertFile, Message: fmt.Sprintf("the certificate cannot be served with the key %s: %v", t.KeyFile, err)})
		}
		errs = append(errs, ClientCertificates(&tls.Config{MinVersion: tls.VersionTLS12}, t, func(error) {}))
	}
	if path := cfg.Admin.TokenFile; path != "" {
		_, err := ReadToken(path)
		errs = append(errs, err)
	}
	if c := cfg.Cluster; c != nil && c.KeyFile != "" {
		_, err := ReadKeys(c.KeyFile)
		errs = append(errs, err)
	}
	if u := cfg.UnixSocket; u != nil {
		errs = append(errs, checkFolder(filepath.Dir(u.Path)))
	}
	return errors.Join(errs...)
}

// checkFolder verifies that a directory is writable, by creating and removing a file in it.
func checkFolder(path string) error {
	f, err := os.CreateTemp(path, ".wamp-router-check-*")
	if err != nil {
		if inner, ok := errors.AsType[*os.PathError](err); ok {
			err = inner.Err
		}
		return &Problem{File: path, Message: fmt.Sprintf("the Unix socket cannot be made in this folder: %v", err)}
	}
	return errors.Join(f.Close(), os.Remove(f.Name()))
}

// Warnings describes the settings in the manifests that a router accepts, but that are probably mistakes.
func (d *Documents) Warnings() (warnings []string) {
	for _, refused := range d.schemaViolations {
		warnings = append(warnings, refused.Error())
	}
	warnings = append(warnings, d.advice...)
	warnOfURI := func(where, match, uri string) {
		if err := checkURI(match, uri); err != nil {
			warnings = append(warnings, fmt.Sprintf("%s: %v; routers refuse such URIs from clients", where, err))
		}
	}
	served := map[string]bool{}
	for _, r := range d.Realms {
		served[r.Spec.Realm] = true
		warnOfURI("realm "+r.Name, "", r.Spec.Realm)
		if s := &r.Spec; s.Anonymous == nil && len(s.Principals) == 0 && len(s.Tokens) == 0 && len(s.Authenticators) == 0 {
			warnings = append(warnings, fmt.Sprintf(
				"nobody can join realm %s: write anonymous: {role: …}, for clients that do not say who they are, principals, tokens or authenticators", s.Realm))
		}
		for i := range r.Spec.Roles {
			for _, p := range r.Spec.Roles[i].Permissions {
				warnOfURI(fmt.Sprintf("role %s of realm %s", r.Spec.Roles[i].Name, r.Spec.Realm), string(p.Match), p.URI)
			}
		}
		for _, w := range r.Spec.Webhooks {
			warnOfURI(fmt.Sprintf("webhook %s of realm %s", w.Name, r.Spec.Realm), string(w.Match), w.URI)
		}
		for _, h := range r.Spec.EventHistory {
			warnOfURI("eventHistory of realm "+r.Spec.Realm, string(h.Match), h.URI)
		}
	}
	for _, r := range d.Realms {
		warnOfMissingRealm := func(what, procedure, realm string) {
			if realm != "" && !served[realm] {
				warnings = append(warnings, fmt.Sprintf("no WampRealm among the documents has the realm %s: nobody can register %s, the %s of realm %s",
					realm, procedure, what, r.Spec.Realm))
			}
		}
		for i := range r.Spec.Authenticators {
			warnOfMissingRealm("authenticator", r.Spec.Authenticators[i].Procedure, r.Spec.Authenticators[i].Realm)
		}
		for i := range r.Spec.Roles {
			if a := r.Spec.Roles[i].Authorizer; a != nil {
				warnOfMissingRealm("authorizer", a.Procedure, a.Realm)
			}
		}
	}
	for _, p := range d.Procedures {
		warnOfURI("procedure "+p.Name, string(p.Spec.Match), p.Spec.URI)
		if !served[p.Spec.Realm] {
			served[p.Spec.Realm] = true // warn only once for each missing realm
			warnings = append(warnings, fmt.Sprintf("no WampRealm among the documents has the realm %s: nobody can register procedure %s and others of it", p.Spec.Realm, p.Name))
		}
	}
	for _, s := range d.Services {
		for _, entry := range s.Spec.Procedures {
			warnOfURI("service "+s.Name, string(entry.Match), entry.URI)
		}
		if !served[s.Spec.Realm] {
			warnings = append(warnings, fmt.Sprintf("no WampRealm among the documents has the realm %s: nobody can register the procedures of service %s", s.Spec.Realm, s.Name))
		}
	}
	return warnings
}

// checkURI returns an error for a URI that the CRD schema allows but routers refuse, such as one with white space or
// invisible characters.
func checkURI(match, uri string) error {
	how, err := wamp.ParseMatch(match)
	if err != nil || uri == "" { // an empty prefix is valid, and matches all URIs
		return err
	}
	return wamp.URILimits{}.Check(uri, how)
}
