package link

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"math/big"
	"time"
)

// identity is the key pair that a replica uses on links. It is derived from a key of the cluster,
// so all replicas with that key have the same pair, and no others do.
type identity struct {
	key         []byte
	public      ed25519.PublicKey
	certificate tls.Certificate
}

func newIdentity(key []byte, cluster string) (*identity, error) {
	seed, err := hkdf.Key(sha256.New, key, []byte(cluster), "wamp-operator link identity", ed25519.SeedSize)
	if err != nil {
		return nil, err
	}
	private := ed25519.NewKeyFromSeed(seed)
	public := private.Public().(ed25519.PublicKey)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		Subject:      pkix.Name{CommonName: "wamp-router link"},
		NotBefore:    time.Unix(0, 0),
		NotAfter:     time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return nil, err
	}
	return &identity{
		key: key, public: public,
		certificate: tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private},
	}, nil
}

// TLS returns the TLS configuration of links, for both sides. Each handshake uses the current keys.
// Existing connections are not affected by a change of keys. It returns nil for a nil Keyring.
func (k *Keyring) TLS() *tls.Config {
	if k == nil {
		return nil
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		// Handshakes are padded to test whether the network carries large packets. Small initial TLS records would split
		// that padding into small packets.
		DynamicRecordSizingDisabled: true,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return k.certificate(), nil
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return k.certificate(), nil
		},
		ClientAuth: tls.RequireAnyClientCert,
		// Host names are not verified, since every holder of a cluster key is a member. VerifyConnection checks the key.
		InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			if len(state.PeerCertificates) > 0 {
				for _, id := range *k.identities.Load() {
					if id.public.Equal(state.PeerCertificates[0].PublicKey) {
						return nil
					}
				}
			}
			return errors.New("the other side does not hold this cluster's key")
		},
	}
}

// certificate returns the certificate of the key in use.
func (k *Keyring) certificate() *tls.Certificate { return &(*k.identities.Load())[0].certificate }
