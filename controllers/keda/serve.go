package keda

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/certwatcher"

	"github.com/wamp-operator/wamp-operator/controllers/attachment"
	"github.com/wamp-operator/wamp-operator/controllers/keda/externalscaler"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// Options configures the scaler's gRPC listener.
type Options struct {
	// Address is the address to listen on. If it is "" or "0", the scaler is disabled.
	Address string
	// CertificateDir is the directory with tls.crt and tls.key, which are reloaded when they change. If it is empty, TLS is
	// off.
	CertificateDir string
	// ClientCA is the path of a file with CA certificates. If it is set, clients must present a certificate signed by one of
	// them.
	ClientCA string
	// Endpoint configures the Service through which KEDA reaches the leading operator pod.
	Endpoint Endpoint
	// Listener is used instead of Address if it is set.
	Listener net.Listener
}

func (o *Options) enabled() bool { return o.Listener != nil || o.Address != "" && o.Address != "0" }

// Locate fills in o.Endpoint with this pod's namespace, name, IP addresses and scaler port. podIPs is a list with commas. It
// does nothing if the scaler is disabled or has no Service.
func (o *Options) Locate(podNamespace, podName, podIPs string) error {
	e := &o.Endpoint
	if !o.enabled() || e.Service.Name == "" {
		return nil
	}
	var addresses []netip.Addr
	for text := range strings.SplitSeq(podIPs, ",") {
		ip, err := netip.ParseAddr(text)
		if podNamespace == "" || err != nil {
			return fmt.Errorf("the Service %q of the scaler cannot lead here: the operator runs outside of a pod, or POD_IP (%q) is not its address", e.Service.Name, podIPs)
		}
		addresses = append(addresses, ip)
	}
	_, port, err := net.SplitHostPort(o.Address)
	if err != nil {
		return fmt.Errorf("the address of the scaler: %w", err)
	}
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return fmt.Errorf("the port of the scaler: %w", err)
	}
	e.Service.Namespace = podNamespace
	e.PodName = podName
	e.PodIPs = addresses
	e.Port = int32(number)
	return nil
}

// stopTimeout limits each step of the scaler's shutdown: removing the endpoint, and waiting for open requests.
const stopTimeout = 2 * time.Second

// Add adds the scaler to a manager if it is enabled.
func Add(mgr ctrl.Manager, o Options, resolver *attachment.Resolver, watcher *routerstate.Watcher) error {
	if !o.enabled() {
		return nil
	}
	p := &grpcRunnable{
		options: o,
		server: &Server{
			Resolver: resolver, Loads: routerstate.NewLoads(watcher), Log: mgr.GetLogger().WithName("scaler"), stopping: make(chan struct{}),
		},
	}
	p.options.Endpoint.client, p.options.Endpoint.live, p.options.Endpoint.log = mgr.GetClient(), mgr.GetAPIReader(), p.server.Log
	if o.CertificateDir != "" {
		var err error
		if p.certificate, err = certwatcher.New(filepath.Join(o.CertificateDir, "tls.crt"), filepath.Join(o.CertificateDir, "tls.key")); err != nil {
			return fmt.Errorf("reading the certificate of the scaler: %w", err)
		}
		if err := mgr.Add(p.certificate); err != nil {
			return err
		}
	}
	if o.ClientCA != "" {
		if o.CertificateDir == "" {
			return errors.New("the scaler cannot ask for client certificates without a certificate of its own")
		}
		if _, err := p.clientAuthorities(); err != nil {
			return err
		}
	}
	return mgr.Add(p)
}

// grpcRunnable is the manager.Runnable that serves a Server over gRPC.
type grpcRunnable struct {
	options     Options
	server      *Server
	certificate *certwatcher.CertWatcher // nil without TLS
}

// NeedLeaderElection implements manager.LeaderElectionRunnable.
func (r *grpcRunnable) NeedLeaderElection() bool { return true }

// Start serves the scaler and publishes its endpoint, until ctx is done.
func (r *grpcRunnable) Start(ctx context.Context) error {
	ln := r.options.Listener
	if ln == nil {
		var err error
		if ln, err = (&net.ListenConfig{}).Listen(ctx, "tcp", r.options.Address); err != nil {
			return fmt.Errorf("listening for KEDA: %w", err)
		}
	}
	options := []grpc.ServerOption{
		// Detect dead clients with keepalive pings, and do not disconnect clients that ping frequently.
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: 30 * time.Second, Timeout: 10 * time.Second}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second, PermitWithoutStream: true}),
	}
	if r.certificate != nil {
		options = append(options, grpc.Creds(credentials.NewTLS(r.tls())))
	}
	grpcServer := grpc.NewServer(options...)
	externalscaler.RegisterExternalScalerServer(grpcServer, r.server)
	r.server.Log.Info("serving KEDA's external push scaler", "address", ln.Addr().String(), "tls", r.certificate != nil)
	served := make(chan error, 1)
	go func() { served <- grpcServer.Serve(ln) }()
	published := make(chan struct{})
	go func() {
		defer close(published)
		r.options.Endpoint.publish(ctx)
	}()
	var err error
	select {
	case err = <-served:
		return fmt.Errorf("serving KEDA: %w", err)
	case <-ctx.Done():
	}
	<-published
	r.options.Endpoint.withdraw()
	close(r.server.stopping)
	hard := time.AfterFunc(stopTimeout, grpcServer.Stop)
	defer hard.Stop()
	grpcServer.GracefulStop()
	return nil
}

func (r *grpcRunnable) tls() *tls.Config {
	c := &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: r.certificate.GetCertificate, NextProtos: []string{"h2"}}
	if r.options.ClientCA == "" {
		return c
	}
	// Read the client CA file for each connection, so that it can be replaced without a restart.
	return &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		authorities, err := r.clientAuthorities()
		if err != nil {
			r.server.Log.Error(err, "refusing a client")
			return nil, err
		}
		config := c.Clone()
		config.ClientCAs, config.ClientAuth = authorities, tls.RequireAndVerifyClientCert
		return config, nil
	}}
}

func (r *grpcRunnable) clientAuthorities() (*x509.CertPool, error) {
	text, err := os.ReadFile(r.options.ClientCA)
	if err != nil {
		return nil, fmt.Errorf("reading the authorities of the scaler's clients: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s has no certificate in PEM format", r.options.ClientCA)
	}
	return pool, nil
}
