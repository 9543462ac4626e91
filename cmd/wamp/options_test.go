package main

import (
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func TestLoginFromTheEnvironment(t *testing.T) {
	t.Setenv("WAMP_ADDRESS", start(t))
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("open sesame\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ variables, flags, want string }{
		{"WAMP_AUTHID=alice WAMP_TICKET_FILE=FILE", "--realm closed", "alice all ticket"},
		{"WAMP_AUTHID=alice WAMP_AUTHMETHOD=wampcra WAMP_SECRET_FILE=FILE", "--realm closed", "alice all wampcra"},
		{"WAMP_AUTHID=alice WAMP_TICKET_FILE=FILE", "--method anonymous", "all anonymous"},
		{"WAMP_AUTHID=alice", "", "all anonymous"},
		{"WAMP_AUTHMETHOD=password", "", `WAMP_AUTHMETHOD "password"`},
		{"WAMP_SECRET_FILE=FILE", "", "WAMP_SECRET_FILE needs WAMP_AUTHMETHOD"},
		{"WAMP_CA_FILE=FILE", "", "has no certificate"},
	} {
		t.Run(c.variables+" "+c.flags, func(t *testing.T) {
			for variable := range strings.FieldsSeq(c.variables) {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv(name, strings.Replace(value, "FILE", secret, 1))
			}
			awaitOutput(t, "sessions "+c.flags, c.want)
		})
	}
}

func TestLoginOfAContextWinsOverTheEnvironment(t *testing.T) {
	address := start(t)
	folder := t.TempDir()
	for name, content := range map[string]string{"secret": "open sesame\n", "padded": " open sesame \t\r\n\n"} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(folder)
	const (
		own     = " --method wampcra --authid alice --secret-file secret"
		service = "WAMP_AUTHID=alice WAMP_TICKET_FILE=padded"
	)
	for name, c := range map[string]struct{ context, variables, flags, want string }{
		"the context has its own log-in":                  {address + own, service, "", "alice all wampcra"},
		"the environment names the context's address":     {address + own, service + " WAMP_ADDRESS=" + address, "", "alice all wampcra"},
		"the environment has an invalid method":           {address + own, "WAMP_AUTHMETHOD=password", "", "alice all wampcra"},
		"the environment asks for a certificate log-in":   {address + own, "WAMP_AUTHMETHOD=tls WAMP_AUTHID=bob", "", "alice all wampcra"},
		"the context has no log-in":                       {address, service, "", "alice all ticket"},
		"the environment has another router and a log-in": {"unix:///absent" + own, service + " WAMP_ADDRESS=" + address, "", "alice all ticket"},
		"flags choose a log-in":                           {address + own, service, "--method ticket", "alice all ticket"},
		"the environment has only another address":        {"unix:///absent" + own, "WAMP_ADDRESS=" + address, "", "alice all wampcra"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("WAMP_CONFIG", filepath.Join(t.TempDir(), "contexts.yaml"))
			exits(t, 0, "context set shop --realm closed --address "+c.context)
			for variable := range strings.FieldsSeq(c.variables) {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv(name, value)
			}
			awaitOutput(t, "sessions "+c.flags, c.want)
		})
	}
}

func TestWarningOfAnIgnoredLogin(t *testing.T) {
	address := start(t)
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("open sesame"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("WAMP_CONFIG", filepath.Join(t.TempDir(), "contexts.yaml"))
	exits(t, 0, "context set shop --realm closed --method wampcra --authid alice --secret-file "+secret+" --address "+address)
	for _, c := range []struct {
		authID, ticketFile, flags string
		warns                     bool
	}{
		{},
		{authID: "alice"},
		{authID: "reader", warns: true},
		{ticketFile: "token", warns: true},
		{authID: "reader", flags: "--context shop"},
		{ticketFile: "token", flags: "--secret-file " + secret},
	} {
		t.Setenv("WAMP_AUTHID", c.authID)
		t.Setenv("WAMP_TICKET_FILE", c.ticketFile)
		code, _, stderr := execute(t, "", strings.Fields("sessions "+c.flags)...)
		if code != 0 || strings.Contains(stderr, "warning: ignoring") != c.warns {
			t.Errorf("%+v: exit code = %d, stderr = %q; want 0 and a warning = %t", c, code, stderr, c.warns)
		}
	}
}

func TestFilesOfAContextAreFoundFromAnyFolder(t *testing.T) {
	start(t)
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "ca.pem"), []byte("no PEM"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Chdir(folder)
	exits(t, 0, "context set here --ca-file ca.pem")
	t.Chdir(t.TempDir())
	awaitOutput(t, "sessions", "ca.pem has no certificate")

	contexts := filepath.Join(folder, "contexts.yaml")
	if err := os.WriteFile(contexts, []byte("{current: here, contexts: {here: {caFile: ca.pem}}}"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("WAMP_CONFIG", contexts)
	awaitOutput(t, "sessions", "ca.pem has no certificate")
}

// pipeWith returns the path of a pipe that delivers content once, as <(command) does in a shell.
func pipeWith(t *testing.T, content string) string {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no /dev/fd")
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { reader.Close() })
	fmt.Fprintln(writer, content)
	writer.Close()
	return fmt.Sprintf("/dev/fd/%d", reader.Fd())
}

func TestSecretFromAPipeServesEveryLogin(t *testing.T) {
	t.Setenv("WAMP_ADDRESS", start(t))
	t.Setenv("WAMP_REALM", "closed")
	t.Setenv("WAMP_AUTHID", "alice")
	for _, method := range []string{"wampcra", "ticket"} {
		exits(t, 0, "bench wamp.session.count --callers 2 --duration 1ms --method "+method+" --secret-file "+pipeWith(t, "open sesame"))

		t.Setenv("WAMP_AUTHMETHOD", method)
		t.Setenv("WAMP_SECRET_FILE", pipeWith(t, "open sesame"))
		cfg, err := client.ConfigFromEnv()
		if err != nil {
			t.Fatal(err)
		}
		c, err := client.Dial(t.Context(), cfg)
		if err != nil {
			t.Errorf("Dial with the method %s failed: %v", method, err)
			continue
		}
		c.Close()
	}
}

func TestCertificateFromAPipeServesEveryConnection(t *testing.T) {
	t.Setenv("WAMP_ADDRESS", start(t))
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	exits(t, 0, "bench --duration 1ms --ca-file "+pipeWith(t, string(authority)))
}

func TestSecretInPlaceOfItsFileIsNotShown(t *testing.T) {
	t.Setenv("WAMP_ADDRESS", start(t))
	for _, command := range []string{
		"sessions --realm closed --authid alice --method ticket --secret-file hush",
		"sessions --authid alice --method wampcra --secret-file hush/hush==",
		"sessions --cert-file " + os.DevNull + " --key-file hush",
		"status --admin-token-file hush",
		"context set shop --authid alice --method scram --secret-file hush",
	} {
		code, out, said := execute(t, "", strings.Fields(command)...)
		if code == 0 || strings.Contains(out+said, "hush") || !strings.Contains(said, "the file below ") {
			t.Errorf("wamp %s: exit code %d, %s; want an error with the folder, and without the value", command, code, said)
		}
	}
}
