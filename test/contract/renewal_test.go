package contract

import (
	"context"
	"crypto/tls"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// wampProgram returns the path of the wamp binary next to the one that -router names. Without that flag, it builds the binary.
var wampProgram = sync.OnceValues(func() (string, error) {
	if *routerFlag != "" {
		return filepath.Join(filepath.Dir(*routerFlag), "wamp"), nil
	}
	return goBuild("wamp", "../..", "./cmd/wamp")
})

// After a certificate is renewed, all clients and wamp register trust the new certificate and log in with it.
func TestRenewedCertificates(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	certificate, key := selfSigned(t, f)
	f.start(setup{
		tls:   &v1alpha1.RouterTLS{CertFile: certificate, KeyFile: key, ClientCAFile: certificate},
		realm: "principals: [{authid: alice, role: all, certificate: {subjects: [CN=contract.invalid]}}]",
	})
	env := append(f.tlsEnv(certificate, 0), "WAMP_AUTHMETHOD=tls", "WAMP_AUTHID=alice", "WAMP_CERT_FILE="+certificate, "WAMP_KEY_FILE="+key)
	programs := f.startSoakClients(env)
	programs["wamp"] = startProcess(t, "wamp", []string{built(t, wampProgram), "register", "com.wamp.echo.once", "--echo"}, env...)
	allServe := func() {
		c := f.securePeer(0, "realm1", "test")
		defer c.Close()
		for name := range programs {
			_, err := c.Call(t.Context(), "com."+name+".echo.once", "hello", retryOptions)
			must.Succeed(t, err)
		}
	}
	allServe()
	must.Succeed(t, f.routers[0].Kill())
	selfSigned(t, f)
	f.startRouter(0)
	must.Succeed(t, f.awaitReady(0))
	allServe()
}

// retryOptions holds call options that retry a call until its callee is registered.
var retryOptions = client.CallOptions{Idempotent: true, Timeout: patience}

func (f *fixture) secureAddress(router int) string {
	return "wss://" + f.replicas[router].Address + "/ws"
}

// tlsEnv returns the environment for a program that connects to the given routers over TLS, and trusts certificate.
func (f *fixture) tlsEnv(certificate string, routers ...int) []string {
	var addresses []string
	for _, i := range routers {
		addresses = append(addresses, f.secureAddress(i))
	}
	return []string{addressEnv(addresses...), "WAMP_CA_FILE=" + certificate, "WAMP_SERVER_NAME=contract.invalid", "WAMP_CONFIG=" + filepath.Join(f.dir, "contexts")}
}

// anyCertificate skips verification on the test's own connections, because a router takes seconds to load a renewed certificate.
var anyCertificate = &tls.Config{InsecureSkipVerify: true}

// securePeer connects to a router over TLS, retrying until the router serves the realm. The caller must close the client.
func (f *fixture) securePeer(router int, realm, instance string) (c *client.Client) {
	f.t.Helper()
	testwait.Poll(f.t, patience, pollInterval, "a session of "+realm, func() bool {
		ctx, cancel := context.WithTimeout(f.t.Context(), patience)
		defer cancel()
		var err error
		c, err = client.Dial(ctx, client.Config{
			Addresses: []string{f.secureAddress(router)}, Realm: realm, Instance: instance, TLS: anyCertificate, SilenceTimeout: patience,
		})
		return err == nil
	})
	return c
}

var goSoakProgram = sync.OnceValues(func() (string, error) { return goBuild("soak", ".", "./programs/soak") })

// startSoakClients starts the soak test's client program in each language, and returns the processes by language.
func (f *fixture) startSoakClients(env []string) map[string]*process {
	t := f.t
	t.Helper()
	_, pythonEnv := python(t, *pythonOldest)
	_, javascriptEnv := javascript(t, newestModules)
	programs := map[string]*process{}
	for name, command := range map[string][]string{
		"python": {*pythonOldest, "-B", "programs/soak.py"},
		// Disable the JIT compilers, because the code that they generate would look like a memory leak.
		"javascript": {"node", "--expose-gc", "--no-opt", "--no-sparkplug", "programs/soak.js"},
		"go":         {built(t, goSoakProgram)},
	} {
		programs[name] = startProcess(t, name, command, slices.Concat(pythonEnv, javascriptEnv, f.settings(name), env)...)
	}
	return programs
}
