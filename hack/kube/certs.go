package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"
)

// certLife is longer than any development cluster lives; nothing here is ever renewed.
const certLife = 365 * 24 * time.Hour

// frontProxy is the user as which kube-apiserver authenticates to aggregated API servers.
const frontProxy = "front-proxy-client"

// authority is the cluster's one certificate authority: it signs servers and users alike.
type authority struct {
	dir  string
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// newAuthority makes a fresh authority and writes ca.crt and ca.key to dir.
func newAuthority(dir string) (*authority, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	ca := &authority{dir: dir}
	cert := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "wamp-kube"},
		IsCA:                  true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	}
	return ca, ca.sign("ca", cert)
}

// issueClientCert issues a client certificate for the Kubernetes user commonName in groups, and writes NAME.crt and NAME.key.
func (ca *authority) issueClientCert(name, commonName string, groups ...string) error {
	return ca.sign(name, &x509.Certificate{
		Subject:     pkix.Name{CommonName: commonName, Organization: groups},
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
}

// issueServerCert writes NAME.crt and NAME.key for a server reached under these names and addresses.
func (ca *authority) issueServerCert(name string, hosts ...string) error {
	cert := &x509.Certificate{
		Subject:     pkix.Name{CommonName: hosts[0]},
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	for _, h := range hosts {
		if ip := net.ParseIP(h); ip != nil {
			cert.IPAddresses = append(cert.IPAddresses, ip)
		} else {
			cert.DNSNames = append(cert.DNSNames, h)
		}
	}
	return ca.sign(name, cert)
}

// keyPair writes NAME.key and NAME.pub, with which service account tokens are signed and checked.
func (ca *authority) keyPair(name string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	pub, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	if err != nil {
		return err
	}
	if err := ca.write(name+".pub", "PUBLIC KEY", pub); err != nil {
		return err
	}
	return ca.writeKey(name, key)
}

// sign generates a key, sets the serial number and validity of cert, signs it, and writes NAME.crt and NAME.key. The first
// certificate is self-signed and becomes the CA.
func (ca *authority) sign(name string, cert *x509.Certificate) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	cert.SerialNumber, err = rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		return err
	}
	cert.NotBefore = time.Now().Add(-time.Hour)
	cert.NotAfter = time.Now().Add(certLife)
	if ca.cert == nil {
		ca.cert, ca.key = cert, key
	}
	der, err := x509.CreateCertificate(rand.Reader, cert, ca.cert, &key.PublicKey, ca.key)
	if err != nil {
		return fmt.Errorf("certificate %s: %w", name, err)
	}
	if err := ca.write(name+".crt", "CERTIFICATE", der); err != nil {
		return err
	}
	return ca.writeKey(name, key)
}

func (ca *authority) writeKey(name string, key *ecdsa.PrivateKey) error {
	der, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return err
	}
	return ca.write(name+".key", "EC PRIVATE KEY", der)
}

func (ca *authority) write(file, kind string, der []byte) error {
	return os.WriteFile(filepath.Join(ca.dir, file), pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600)
}

// writePKI makes every key and certificate of a cluster with these nodes.
func writePKI(l layout, list []node) error {
	ca, err := newAuthority(l.path("pki"))
	if err != nil {
		return err
	}
	steps := []error{
		ca.keyPair("service-account"),
		ca.issueServerCert("apiserver", "kubernetes", "kubernetes.default", "kubernetes.default.svc",
			"kubernetes.default.svc."+domain, "localhost", "127.0.0.1", apiServiceAddr, apiServiceAddr6, uplinkAddr, list[0].Addr(), list[0].Addr6()),
		ca.issueClientCert("admin", "admin", "system:masters"),
		ca.issueClientCert("kube-controller-manager", "system:kube-controller-manager"),
		ca.issueClientCert("kube-scheduler", "system:kube-scheduler"),
		ca.issueClientCert("kube-proxy", "system:kube-proxy"),
		ca.issueClientCert("coredns", "system:coredns"),
		ca.issueClientCert(frontProxy, frontProxy),
		ca.issueClientCert("apiserver-kubelet-client", "kube-apiserver-kubelet-client", "system:masters"),
	}
	for _, n := range list {
		steps = append(steps,
			ca.issueServerCert(n.component("kubelet-server"), n.Name(), n.Addr(), n.Addr6()),
			ca.issueClientCert(n.component("kubelet"), "system:node:"+n.Name(), "system:nodes"))
	}
	for _, err := range steps {
		if err != nil {
			return err
		}
	}
	return nil
}
