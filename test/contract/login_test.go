package contract

import (
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"fmt"
	"math/big"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

const secretDocument = `---
apiVersion: v1
kind: Secret
metadata: {name: secret}
stringData: {value: %q}
`

// Each authentication method works over TLS, with a server name that differs from the address's host. The client rereads its
// secret for each attempt, and accepts a key file that begins with a byte order mark. Any other secret keeps its mark.
func logIn(t *testing.T, f *fixture) {
	certificate, key := selfSigned(t, f)
	public, private, err := ed25519.GenerateKey(nil)
	must.Succeed(t, err)
	const password = "a long one that nobody guesses"
	scramSecret, scramPrincipal := scramCredential(t, "bob", password)
	f.start(setup{
		tls:       &v1alpha1.RouterTLS{CertFile: certificate, KeyFile: key, ClientCAFile: certificate},
		documents: fmt.Sprintf(secretDocument, password) + "---\n" + scramSecret,
		realm: fmt.Sprintf(`principals:
  - authid: alice
    role: all
    ticket: {secretRef: {name: secret, key: value}}
    wampcra: {secretRef: {name: secret, key: value}}
    cryptosign: {publicKeys: ["%x"]}
    certificate: {subjects: [CN=contract.invalid]}
  %s`, public, strings.ReplaceAll(scramPrincipal, "\n", "\n  ")),
	})
	common := []string{
		addressEnv("wss://" + f.replicas[0].Address + "/ws"), "WAMP_CA_FILE=" + certificate, "WAMP_SERVER_NAME=contract.invalid", "WAMP_AUTHID=alice",
	}
	logins := [][]string{
		{"WAMP_TICKET_FILE=" + f.write("ticket", password+"\n")},
		{"WAMP_AUTHMETHOD=cryptosign", "WAMP_SECRET_FILE=" + f.write("seed", "\ufeff"+hex.EncodeToString(private.Seed()))},
		{"WAMP_AUTHMETHOD=tls", "WAMP_CERT_FILE=" + certificate, "WAMP_KEY_FILE=" + key},
	}
	// Skip SCRAM for JavaScript, because Autobahn|JS does not support it.
	if !strings.HasSuffix(f.command[len(f.command)-1], ".js") {
		logins = append(logins, []string{"WAMP_AUTHMETHOD=scram", "WAMP_AUTHID=bob", "WAMP_SECRET_FILE=" + f.write("password", password)})
	}
	for _, env := range logins {
		f.caller(slices.Concat(common, env)...).stop()
	}

	refused := func(cause string, env ...string) *process {
		p := f.launch("caller", "refused", slices.Concat(common, env)...)
		testwait.Poll(t, patience, pollInterval, "the log to name "+cause, func() bool { return strings.Contains(p.log(), cause) })
		if len(p.all("ready", "")) > 0 {
			t.Errorf("the caller connected with %s, want a refusal", env)
		}
		return p
	}
	refused("certificate", "WAMP_SERVER_NAME=other.invalid").kill()
	const markHint = "the secret begins with a byte order mark"
	refused(markHint, "WAMP_TICKET_FILE="+f.write("marked", "\ufeff"+password)).kill()
	refused(markHint, "WAMP_AUTHMETHOD=wampcra", "WAMP_SECRET_FILE="+f.write("marked", "\ufeff"+password)).kill()
	rotated := refused("authentication_denied", "WAMP_AUTHMETHOD=wampcra", "WAMP_SECRET_FILE="+f.write("secret", "outdated"))
	f.write("secret", password)
	rotated.first("ready", "")
}

// scramCredential returns the Secret and the principal that the command of docs/authentication.md prints.
func scramCredential(t *testing.T, authid, password string) (secret, principal string) {
	t.Helper()
	var stderr strings.Builder
	command := exec.CommandContext(t.Context(), built(t, routerProgram), "credential", "scram", "--kdf", "argon2id-13", authid)
	command.Stdin = strings.NewReader(password)
	command.Stderr = &stderr
	stdout, err := command.Output()
	must.Succeed(t, err)
	return string(stdout), strings.Replace(stderr.String(), "role: user", "role: all", 1)
}

// selfSigned writes a certificate for contract.invalid, for routers and clients, and returns its file and that of its key.
func selfSigned(t *testing.T, f *fixture) (certificateFile, keyFile string) {
	t.Helper()
	certificate := testcert.SelfSigned(&x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: "contract.invalid"},
		DNSNames:              []string{"contract.invalid"},
		NotBefore:             time.Now().Add(-time.Hour),
		NotAfter:              time.Now().Add(time.Hour),
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
		IsCA:                  true,
		BasicConstraintsValid: true,
	})
	return f.write("tls.crt", string(certificate.PEM())), f.write("tls.key", string(certificate.KeyPEM()))
}

// An invalid setting makes the program exit at startup, with an error that names the environment variable.
func badSettings(t *testing.T, f *fixture) {
	for _, setting := range []string{"WAMP_ADDRESS=ftp://" + f.ip, "WAMP_SILENCE_TIMEOUT=soon", "WAMP_AUTHMETHOD=magic", "WAMP_CA_FILE=" + f.dir + "/none"} {
		p := f.launch("service", "one", addressEnv("ws://"+f.ip), setting)
		name, _, _ := strings.Cut(setting, "=")
		if code := p.exitCode(); code == 0 || !strings.Contains(p.log(), name) {
			t.Errorf("with %s the exit code is %d, want a failure whose log names the variable", setting, code)
		}
	}
}
