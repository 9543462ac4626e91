package dialing

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"runtime"
	"sync"
	"weak"
)

// Certificate returns a function that reloads a certificate and its key at each call. If a reload fails, that function logs
// the error once and returns the previous certificate.
func Certificate(certFile, keyFile string) (func() *tls.Certificate, error) {
	return RereadFiles(func() (*tls.Certificate, error) {
		certificate, err := readPEM(certFile)
		if err != nil {
			return nil, err
		}
		if err := FindSecretFile(keyFile); err != nil {
			return nil, err
		}
		key, err := readPEM(keyFile)
		if err != nil {
			return nil, err
		}
		pair, err := tls.X509KeyPair(certificate, key)
		return &pair, err
	}, certFile, keyFile)
}

// readPEM reads a file without its byte order mark, which would hide the first block.
func readPEM(file string) ([]byte, error) {
	text, err := rereadPublicFile(file)
	return []byte(TrimBOM(string(text))), err
}

// caFileByPool maps a weak pointer to each CertPool that Authorities has returned to the CA file from which it was loaded.
// tls.Config has no callback for a client's root CAs, and programs clone it or pass it on, so the pool is the only key by
// which the function CurrentTLS can find the file.
var caFileByPool sync.Map

// source reloads the CA file from which a CertPool was created.
type source struct {
	// A copy of the pool, to detect whether the program has added certificates.
	original *x509.CertPool
	content  func() []byte
}

// Authorities loads the CA certificates in a PEM file, for tls.Config.RootCAs. CurrentTLS reloads the file for a Config with
// that pool.
func Authorities(file string) (*x509.CertPool, error) {
	content, err := RereadFiles(func() ([]byte, error) {
		text, err := readPEM(file)
		if err == nil && !x509.NewCertPool().AppendCertsFromPEM(text) {
			err = fmt.Errorf("%s has no certificate in PEM", file)
		}
		return text, err
	}, file)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(content())
	key := weak.Make(pool)
	caFileByPool.Store(key, source{original: pool.Clone(), content: content})
	runtime.AddCleanup(pool, caFileByPool.Delete, any(key))
	return pool, nil
}

// CurrentTLS returns the TLS configuration for one connection. If cfg.RootCAs comes from Authorities, it returns a copy with
// the CA file's current certificates; otherwise it returns cfg, which may be nil. If the program has added certificates to
// the pool, the whole pool stays trusted too.
func CurrentTLS(cfg *tls.Config) *tls.Config {
	if cfg == nil || cfg.RootCAs == nil {
		return cfg
	}
	found, ok := caFileByPool.Load(weak.Make(cfg.RootCAs))
	if !ok {
		return cfg
	}
	from := found.(source)
	current := cfg.Clone()
	current.RootCAs = x509.NewCertPool()
	if !cfg.RootCAs.Equal(from.original) {
		current.RootCAs = cfg.RootCAs.Clone()
	}
	current.RootCAs.AppendCertsFromPEM(from.content())
	return current
}
