package interop

import (
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// secure is a cluster of two replicas that use TLS and ask for client certificates. Each is a `wamp-router serve` with its own
// configuration, as in production.
var secure cluster

func (c *cluster) serve(binary, dir, documents string, replicas int) (stop func(), err error) {
	cluster := routerproc.Cluster{
		Name: "secure", Host: "127.0.0.1", Dir: dir, Documents: documents,
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) {
			c.TLS = &v1alpha1.RouterTLS{CertFile: certificates.server, KeyFile: certificates.serverKey, ClientCAFile: certificates.ca}
		},
	}
	for i := range replicas {
		cluster.Replicas = append(cluster.Replicas, fmt.Sprint("secure-", i))
	}
	written, err := cluster.Write()
	if err != nil {
		return nil, err
	}
	var running []*routerproc.Process
	stop = func() {
		for _, process := range running {
			_ = process.Kill()
		}
	}
	for _, replica := range written {
		process, err := routerproc.Start(routerproc.Options{Program: binary, Configuration: replica.Configuration, Flags: onlyErrors})
		if err != nil {
			stop()
			return nil, err
		}
		running = append(running, process)
		c.replicas = append(c.replicas, replica.Address)
	}
	for i, process := range running {
		if err := process.AwaitReady(written[i].Admin, patience); err != nil {
			stop()
			return nil, err
		}
	}
	return stop, nil
}

// onlyErrors holds the flags that make a router log only errors.
var onlyErrors = []string{"--log-level", "error"}

// tlsScenarios returns the scenarios that TLS can affect.
func tlsScenarios() []scenario {
	all := []scenario{{"client certificate", func(r *run) {
		how := r.joinSettings(r.at.near)
		how.Realm, how.Method, how.AuthID, how.Cert, how.Key = "com.myapp.users", "tls", "alice", certificates.client, certificates.clientKey
		s := r.join(how)
		expectSame(r.T, "authid", s.details["authid"], "alice")
		expectSame(r.T, "authrole", s.details["authrole"], "staff")
	}}, {"no client certificate", func(r *run) {
		how := r.joinSettings(r.at.near)
		how.Realm, how.Method, how.AuthID = "com.myapp.users", "tls", "alice"
		if _, refusal := tryJoin(r.T, r.d, how); refusal == nil {
			r.Error("a client without a certificate joined, want a refusal")
		}
	}}}
	for _, s := range append(authScenarios(), rpcScenarios[0], pubsubScenarios[len(pubsubScenarios)-1]) {
		all = append(all, scenario{s.name + " over TLS", s.run})
	}
	return all
}

// Each library works over TLS, and presents a client certificate if it supports one.
func TestClientsOverTLS(t *testing.T) {
	t.Parallel()
	at := layout{name: "two replicas", cluster: &secure, near: 0, far: 1}
	for _, l := range libraries {
		t.Run(l.name, func(t *testing.T) {
			d := l.use(t)
			t.Parallel()
			for _, wireFormat := range l.formats {
				// TLS is independent of the serialization, so JSON alone is enough below LEVEL=long.
				if !testrun.AtLeast(testrun.Long) && !strings.HasSuffix(wireFormat, "/json") {
					continue
				}
				t.Run(strings.ReplaceAll(wireFormat, "/", " "), func(t *testing.T) {
					if l.clearRawSocket && strings.HasPrefix(wireFormat, "rawsocket") {
						t.Skipf("%s: its RawSocket knows no TLS", l.name)
					}
					// Run in parallel, because the router delays its refusal of a wrong login.
					t.Parallel()
					runAll(t, l, d, at, wireFormat, tlsScenarios())
				})
			}
		})
	}
}
