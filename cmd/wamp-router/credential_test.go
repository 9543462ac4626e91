package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// makeCredential runs the credential command, and returns the Secret and the principal that it prints.
func makeCredential(t *testing.T, password string, args ...string) (secret, principal string, err error) {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := command()
	cmd.SetArgs(append([]string{"credential"}, args...))
	cmd.SetIn(strings.NewReader(password))
	cmd.SetOut(&out)
	cmd.SetErr(&errs)
	err = cmd.ExecuteContext(t.Context())
	return out.String(), errs.String(), err
}

// The Secret and the principal that the command prints form a realm with usable credentials.
func TestCredentialsCanBeUsed(t *testing.T) {
	for _, c := range []struct{ args, method string }{
		{"scram alice --memory 64 --iterations 1", "kdf: argon2id13"},
		{"scram alice --kdf argon2id-13 --memory 64 --iterations 1 --secret people", "kdf: argon2id-13"},
		{"scram alice --kdf pbkdf2 --iterations 4096", "kdf: pbkdf2"},
		{"wampcra alice --iterations 1000", "iterations: 1000"},
	} {
		secret, principal, err := makeCredential(t, "open sesame\n", strings.Fields(c.args)...)
		if err != nil {
			t.Fatalf("credential %s failed: %v", c.args, err)
		}
		if !strings.Contains(principal, c.method) || strings.Contains(secret+principal, "sesame") {
			t.Errorf("%s: want %q in the principal, and no password in the output:\n%s\n%s", c.args, c.method, secret, principal)
		}
		indented := strings.ReplaceAll("\n"+strings.TrimSpace(principal), "\n", "\n  ")
		docs, err := config.ParseDocuments("d.yaml", []byte(strings.ReplaceAll(realm, "guest", "user")+"  principals:"+indented+"\n---\n"+secret))
		if err != nil {
			t.Fatalf("%s: parsing the output failed: %v", c.args, err)
		}
		if found := auth.CompileWith(docs.Realms[0], auth.Options{Secret: docs.Secret}).Problems(); len(found) > 0 {
			t.Errorf("%s: the realm has the problems %v, want none", c.args, found)
		}
		if p := docs.Realms[0].Spec.Principals[0]; p.WampCRA != nil {
			data, _ := docs.Secret("", "alice")
			if key, err := auth.DeriveCRA("open sesame", *p.WampCRA.Salted); err != nil || key != string(data["derived"]) {
				t.Errorf("the derived key is not that of the password: %v", err)
			}
		}
	}
}

func TestCredentialMistakes(t *testing.T) {
	for _, c := range []struct{ password, args, want string }{
		{"", "scram alice", "write the password to standard input"},
		{"x", "scram", "needs the authid of one principal"},
		{"x", "scram alice --kdf scrypt", "must be one of argon2id13, pbkdf2"},
		{"x", "scram alice --kdf pbkdf2 --iterations 1", "between 4096 and 10000000 for pbkdf2"},
		{"x", "wampcra alice --iterations 1", "between 100 and 10000000"},
		{"x", "wampcra alice --role -x", "must be a role name"},
	} {
		secret, _, err := makeCredential(t, c.password, strings.Fields(c.args)...)
		if err == nil || !strings.Contains(err.Error(), c.want) || secret != "" {
			t.Errorf("%s: error = %v, want %s", c.args, err, c.want)
		}
	}
}

func TestSignalEndsTheWaitForStandardInput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, line := range []string{"credential scram alice", "convert -"} {
			in, writer := io.Pipe()
			time.AfterFunc(time.Minute, func() { _ = writer.Close() })
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(time.Second, cancel)
			cmd := command()
			cmd.SetArgs(strings.Fields(line))
			cmd.SetIn(in)
			if err := cmd.ExecuteContext(ctx); !errors.Is(err, context.Canceled) {
				t.Errorf("%s returned %v, want context.Canceled", line, err)
			}
			_ = writer.Close()
		}
	})
}

func TestPasswordInUTF16(t *testing.T) {
	const fromPowerShell = "\xff\xfep\x00w\x00\r\x00\n\x00"
	secret, principal, err := makeCredential(t, fromPowerShell, "wampcra", "alice", "--iterations", "1000")
	if err != nil {
		t.Fatal(err)
	}
	var principals []v1alpha1.Principal
	if err := yaml.Unmarshal([]byte(principal), &principals); err != nil {
		t.Fatal(err)
	}
	want, err := auth.DeriveCRA("pw", *principals[0].WampCRA.Salted)
	if err != nil || !strings.Contains(secret, want) {
		t.Errorf("the Secret lacks the key %q of the password (%v):\n%s", want, err, secret)
	}
}
