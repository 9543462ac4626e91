package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestContextSetWarnsThatTheSecretStays(t *testing.T) {
	t.Setenv("WAMP_CONFIG", filepath.Join(t.TempDir(), "contexts.yaml"))
	for _, step := range []struct {
		flags string
		warns bool
	}{
		{"--method ticket --authid alice", false},
		{"--method ticket --authid alice", true},
		{"--realm shop", false},
		{"--authid bob", false},
	} {
		code, _, stderr := execute(t, "ticket\n", strings.Fields("context set shop "+step.flags)...)
		if code != 0 || strings.Contains(stderr, "the saved secret stays") != step.warns {
			t.Errorf("%s: exit code = %d, stderr = %q; want 0 and a warning about the secret = %t", step.flags, code, stderr, step.warns)
		}
	}
}

func TestRefusedChangeOfAContextKeepsItsSecret(t *testing.T) {
	t.Setenv("WAMP_ADDRESS", start(t))
	expect(t, "", "open sesame\n", strings.Fields("context set shop --realm closed --method ticket --authid alice")...)
	exits(t, 0, "sessions")
	for _, method := range []string{"tikcet", "cryptosign"} {
		if code, _, stderr := execute(t, "no key\n", "context", "set", "shop", "--method", method); code != 2 {
			t.Errorf("%s: exit code = %d, want 2: %s", method, code, stderr)
		}
		exits(t, 0, "sessions")
	}
}

func TestContextSetKeepsARelativeSecretFile(t *testing.T) {
	t.Setenv("WAMP_ADDRESS", start(t))
	folder := filepath.Dir(os.Getenv("WAMP_CONFIG"))
	for name, content := range map[string]string{
		"contexts.yaml": "{current: shop, contexts: {shop: {realm: closed, method: ticket, authid: alice, secretFile: ticket}}}",
		"ticket":        "open sesame",
	} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	exits(t, 0, "sessions")
	exits(t, 0, "context set shop --serialization json")
	exits(t, 0, "sessions")
}

func TestContextWithoutItsSecretCanBeRemoved(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("WAMP_CONFIG", filepath.Join(folder, "contexts.yaml"))
	expect(t, "", "ticket\n", "context", "set", "shop", "--method", "ticket")
	if err := os.Remove(filepath.Join(folder, "secrets", "shop")); err != nil {
		t.Fatal(err)
	}
	exits(t, 0, "context remove shop")
	expect(t, "", "", "context")
}

func TestContextFlagIsCompletedAfterAnArgument(t *testing.T) {
	t.Setenv("WAMP_CONFIG", filepath.Join(t.TempDir(), "contexts.yaml"))
	exits(t, 0, "context set shop")
	for line, want := range map[string]bool{"call --context s": true, "call add --context s": true, "context use s": true, "context use shop s": false} {
		if _, out, _ := execute(t, "", strings.Fields("__complete "+line)...); strings.Contains(out, "shop") != want {
			t.Errorf("%s: completions = %q, want shop among them = %t", line, out, want)
		}
	}
}

func TestContextRemoveKeepsASharedSecret(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("WAMP_CONFIG", "contexts.yaml")
	expect(t, "", "ticket\n", "context", "set", "shop", "--method", "ticket")
	exits(t, 0, "context set store --method ticket --secret-file secrets/shop")
	exits(t, 0, "context remove shop")
	if _, err := os.Stat("secrets/shop"); err != nil {
		t.Errorf("the secret of the remaining context is missing: %v", err)
	}
}

func TestContextRemoveDeletesTheSecret(t *testing.T) {
	folder := t.TempDir()
	t.Chdir(folder)
	for _, config := range []string{filepath.Join(folder, "contexts.yaml"), "contexts.yaml"} {
		t.Setenv("WAMP_CONFIG", config)
		expect(t, "", "ticket\n", "context", "set", "shop", "--method", "ticket")
		exits(t, 0, "context remove shop")
		if left, err := os.ReadDir("secrets"); err != nil || len(left) > 0 {
			t.Errorf("%s: remaining secrets = %v (error: %v), want none", config, left, err)
		}
	}
}

func TestContextRemoveDeletesTheSecretOfAnEarlierLogin(t *testing.T) {
	t.Setenv("WAMP_CONFIG", "contexts.yaml")
	for change, stays := range map[string]bool{
		"shop --realm shop":                                false,
		"shop --admin-token-file secrets/shop":             true,
		"store --admin-token-file secrets/shop":            true,
		"store --method ticket --secret-file secrets/shop": true,
	} {
		t.Chdir(t.TempDir())
		expect(t, "", "ticket\n", "context", "set", "shop", "--method", "ticket")
		exits(t, 0, "context set shop --method anonymous")
		exits(t, 0, "context set "+change)
		exits(t, 0, "context remove shop")
		if _, err := os.Stat("secrets/shop"); (err == nil) != stays {
			t.Errorf("after %s, the secret exists: %t, want %t", change, err == nil, stays)
		}
	}
}

func TestContextRemoveKeepsAFolderWithItsName(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("WAMP_CONFIG", "contexts.yaml")
	if err := os.MkdirAll("secrets/shop", 0o700); err != nil {
		t.Fatal(err)
	}
	exits(t, 0, "context set shop")
	exits(t, 0, "context remove shop")
	if _, err := os.Stat("secrets/shop"); err != nil {
		t.Error(err)
	}
}

func TestContextsAreSavedThroughALink(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("WAMP_CONFIG", "contexts.yaml")
	if err := errors.Join(os.WriteFile("dotfile", nil, 0o600), os.Symlink("dotfile", "contexts.yaml")); err != nil {
		t.Fatal(err)
	}
	exits(t, 0, "context set shop")
	text, readErr := os.ReadFile("dotfile")
	_, linkErr := os.Readlink("contexts.yaml")
	if err := errors.Join(readErr, linkErr); err != nil || !strings.Contains(string(text), "shop") {
		t.Errorf("the link's target contains %q (error: %v), want an intact link and the context shop", text, err)
	}
}

func TestUnknownKeyOfAContextGetsOneWarning(t *testing.T) {
	r := startRouter(t)
	t.Setenv("WAMP_ADDRESS", r.Address())
	t.Setenv("WAMP_ADMIN", r.AdminAddress())
	for _, line := range []string{"context", "context use shop", "context set shop", "sessions", "top --count 1 --every 1ms"} {
		if err := os.WriteFile(os.Getenv("WAMP_CONFIG"), []byte("current: shop\ncontexts: {shop: {realm: realm1, address: x}}"), 0o600); err != nil {
			t.Fatal(err)
		}
		code, _, stderr := execute(t, "", strings.Fields(line)...)
		if code != 0 || strings.Count(stderr, "warning") != 1 || !strings.Contains(stderr, "line 2: field address is not known") {
			t.Errorf("%s: exit code = %d, stderr = %q; want 0 and one warning about the unknown field", line, code, stderr)
		}
	}
}

func TestContextRemoveKeepsASecretThatTheContextNeverUsed(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("WAMP_CONFIG", "guest.yaml")
	// An earlier, removed context with the same name does not make the secret file belong to a new one.
	expect(t, "", "ticket\n", "context", "set", "shop", "--method", "ticket")
	exits(t, 0, "context set shop --method anonymous")
	exits(t, 0, "context remove shop")

	t.Setenv("WAMP_CONFIG", "admin.yaml")
	expect(t, "", "ticket\n", "context", "set", "shop", "--method", "ticket")

	t.Setenv("WAMP_CONFIG", "guest.yaml")
	exits(t, 0, "context set shop")
	code, _, stderr := execute(t, "", "context", "remove", "shop")
	if code != 0 || !strings.Contains(stderr, filepath.Join("secrets", "shop")+" stays") {
		t.Errorf("exit code = %d, stderr = %q; want 0 and a note that the secret stays", code, stderr)
	}
	if _, err := os.Stat("secrets/shop"); err != nil {
		t.Errorf("the secret of the other contexts file is missing: %v", err)
	}
}
