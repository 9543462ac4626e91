package main

import (
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
)

const realm = "realm1"

const realmDocument = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: bench}
spec:
  clusterRef: {name: bench}
  realm: ` + realm + `
  anonymous: {role: all}
  roles:
    - name: all
      permissions: [{uri: "", match: prefix, allow: [call, register, publish, subscribe]}]
`

// servers holds the router and the nats-server that all rows use.
type servers struct {
	config
	dir         string // receives configurations, logs and payloads
	wampAddress string
	natsAddress string
	caFile      string // empty without TLS
	running     []*process.Server
}

func startServers(ctx context.Context, cfg config, dir string) (*servers, error) {
	s := &servers{config: cfg, dir: dir}
	if err := s.start(ctx); err != nil {
		s.stop()
		return nil, err
	}
	return s, nil
}

func (s *servers) start(ctx context.Context) error {
	ports, err := process.FreePorts(5)
	if err != nil {
		return err
	}
	address := func(i int) string { return fmt.Sprintf("127.0.0.1:%d", ports[i]) }
	s.wampAddress = "ws://" + address(0) + "/ws"
	s.natsAddress = "nats://" + address(4)
	files := map[string]string{
		"realm.yaml": realmDocument,
		"peers.yaml": "{apiVersion: wamp-operator.io/v1alpha1, kind: RouterPeers, replicas: 1}",
		"router.yaml": fmt.Sprintf(`apiVersion: wamp-operator.io/v1alpha1
kind: RouterConfiguration
listen: %s
admin: {listen: %q}
cluster: {name: bench, replica: only, gossip: %q, links: %q, advertise: 127.0.0.1}
documents: [realm.yaml]
drainTimeout: 1s
`, address(0), address(1), address(2), address(3)),
		"nats.conf": fmt.Sprintf("listen: %q\nmax_payload: 8MB\n", address(4)),
	}
	if s.tls {
		s.caFile = filepath.Join(s.dir, "tls.pem")
		certificate := testcert.SelfSigned(&x509.Certificate{
			NotAfter:    time.Now().Add(24 * time.Hour),
			IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
			DNSNames:    []string{"localhost"}, // nats.js checks this name if it is given an IP address.
		})
		files["tls.pem"] = string(certificate.KeyPEM()) + string(certificate.PEM())
		s.wampAddress = "wss://" + address(0) + "/ws"
		s.natsAddress = "tls://" + address(4)
		files["router.yaml"] += fmt.Sprintf("tls: {certFile: %q, keyFile: %[1]q}\n", s.caFile)
		files["nats.conf"] += fmt.Sprintf("tls {cert_file: %q, key_file: %[1]q}\n", s.caFile)
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(s.dir, name), []byte(content), 0o600); err != nil {
			return err
		}
	}
	if _, err := s.startOne(ctx, "nats-server", address(4), "-c", filepath.Join(s.dir, "nats.conf")); err != nil {
		return err
	}
	router, err := s.startOne(ctx, "wamp-router", address(0), "serve", "--config", filepath.Join(s.dir, "router.yaml"), "--log-level", "warn")
	if err != nil {
		return err
	}
	return router.Await(ctx, "become ready", func() bool { return answersOK("http://" + address(1) + "/readyz") })
}

func (s *servers) startOne(ctx context.Context, name, address string, args ...string) (*process.Server, error) {
	server, err := process.Start(ctx, s.dir, name, []string{address}, filepath.Join(s.bin, name), args...)
	if err == nil {
		s.running = append(s.running, server)
	}
	return server, err
}

func (s *servers) stop() {
	for _, server := range s.running {
		server.Stop()
	}
}

func answersOK(url string) bool {
	answer, err := http.Get(url)
	if err != nil {
		return false
	}
	defer answer.Body.Close()
	return answer.StatusCode == http.StatusOK
}
