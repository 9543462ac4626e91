package main

import (
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
	"github.com/wamp-operator/wamp-operator/router/config"
)

func TestCheckAndServeWarnOfAnExposedCluster(t *testing.T) {
	protected := map[string]string{
		"router.yaml": `apiVersion: wamp-operator.io/v1alpha1
kind: RouterConfiguration
listen: 127.0.0.1:8080
admin: {listen: ":9090", tokenFile: token}
documents: [wamp.yaml]
cluster: {name: shop, keyFile: key}
`,
		"peers.yaml": "{apiVersion: wamp-operator.io/v1alpha1, kind: RouterPeers, replicas: 3}",
		"wamp.yaml":  strings.Replace(deployed, "namespace: shop}}", "namespace: shop}, spec: {replicas: 3}}", 1),
		"token":      "0123456789abcdef0123456789abcdef",
		"key":        strings.Repeat("A", 43) + "=",
	}
	for _, c := range []struct{ right, wrong, want string }{
		{},
		{", keyFile: key", ", gossip: '127.0.0.1:7946', links: '[::1]:7947'", ""},
		{", tokenFile: token", "", ""},
		{"127.0.0.1:8080", ":8080", "clients of realm realm1 send tickets"},
		{"RouterPeers, replicas: 3", "RouterPeers, replicas: 5", "peers.yaml has 5 routers and WampCluster wamp has 3"},
	} {
		folder := t.TempDir()
		for name, content := range protected {
			if err := os.WriteFile(filepath.Join(folder, name), []byte(strings.Replace(content, c.right, c.wrong, 1)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		path := filepath.Join(folder, "router.yaml")
		var out strings.Builder
		err := run(t.Context(), &out, "check", "--strict", "--config", path)
		if (err != nil) != (c.want != "") || !strings.Contains(out.String(), c.want) {
			t.Errorf("%q in place of %q: check --strict returned %v, want the warning %q:\n%s", c.wrong, c.right, err, c.want, &out)
		}
		if log := warningsOfServe(t, path); !strings.Contains(log, c.want) || c.want == "" && log != "" {
			t.Errorf("%q in place of %q: serve logs %q, want %q", c.wrong, c.right, log, c.want)
		}
	}
}

// warningsOfServe returns the warnings that serve logs about a configuration file.
func warningsOfServe(t *testing.T, path string) string {
	t.Helper()
	cfg, err := config.LoadRouter(path)
	must.Succeed(t, err)
	docs, err := config.LoadDocuments(cfg.Documents)
	must.Succeed(t, err)
	var log strings.Builder
	logWarnings(slog.New(slog.NewTextHandler(&log, nil)), path, cfg, docs)
	return log.String()
}

func TestCheckAndServeRefuseLessTLSThanTheWampClusterDemands(t *testing.T) {
	const require = "{secretName: tls, clientCA: {configMapName: ca}, clientAuth: Require}"
	own := testcert.SelfSigned(&x509.Certificate{DNSNames: []string{"localhost"}})
	certificate, key := file(t, "tls.crt", string(own.PEM())), file(t, "tls.key", string(own.KeyPEM()))
	server := fmt.Sprintf("certFile: %q, keyFile: %q, clientCAFile: %[1]q", certificate, key)
	for _, c := range []struct{ cluster, router, want string }{
		{"{secretName: tls}", "null", "set tls.certFile and tls.keyFile"},
		{require, "{" + server + "}", "tls.clientAuth: Require"},
		{require, "{" + server + ", clientAuth: Require}", ""},
	} {
		cluster := file(t, "cluster.yaml", "{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: wamp}, spec: {listener: {tls: "+c.cluster+"}}}")
		path := file(t, "router.yaml", fmt.Sprintf(`{apiVersion: wamp-operator.io/v1alpha1, kind: RouterConfiguration, listen: "127.0.0.1:0",
  admin: {listen: "127.0.0.1:0"}, drainTimeout: 0s, documents: [%q], tls: %s}`, cluster, c.router))
		stopped, stop := context.WithCancel(t.Context())
		stop() // a router that has started ends at once
		for command, ctx := range map[string]context.Context{"check": t.Context(), "serve": stopped} {
			err := run(ctx, io.Discard, command, "--config", path)
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("%+v: %s returned %v", c, command, err)
			}
		}
	}
}

func TestCheckWarnsOfANumberThatNeverCounts(t *testing.T) {
	for _, c := range []struct {
		replica, policy string
		warns           bool
	}{
		{"router-2", "Majority", false},
		{"router-3", "Majority", true},
		{"router-3", "AllSides", false},
		{"host-3", "Majority", false},
	} {
		folder := t.TempDir()
		for name, content := range map[string]string{
			"router.yaml": "{apiVersion: wamp-operator.io/v1alpha1, kind: RouterConfiguration, documents: [wamp.yaml], cluster: {name: shop, gossip: '127.0.0.1:1', links: '127.0.0.1:2', replica: " + c.replica + "}}",
			"peers.yaml":  "{apiVersion: wamp-operator.io/v1alpha1, kind: RouterPeers, replicas: 3, namePrefix: router-}",
			"wamp.yaml":   strings.Replace(deployed, "namespace: shop}}", "namespace: shop}, spec: {partitionPolicy: "+c.policy+"}}", 1),
		} {
			if err := os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		var out strings.Builder
		err := run(t.Context(), &out, "check", "--config", filepath.Join(folder, "router.yaml"))
		if err != nil || strings.Contains(out.String(), "counts in no majority") != c.warns {
			t.Errorf("%+v: check returned %v, want success and a majority warning = %t:\n%s", c, err, c.warns, &out)
		}
	}
}

func TestCheckTakesDeployedManifests(t *testing.T) {
	deployment := file(t, "deployment.yaml", "{apiVersion: apps/v1, kind: Deployment, metadata: {name: greeter}}\n---\n{apiVersion: v1, kind: Service}")
	arguments := []string{"check", "--strict", "-f", "../../examples/production.yaml", "-f", deployment}
	if run(t.Context(), io.Discard, arguments...) == nil {
		t.Error("--strict passes without the Secrets")
	}
	var out strings.Builder
	err := run(t.Context(), &out, append(arguments, "--external-secrets")...)
	if err != nil || !strings.Contains(out.String(), "deployment.yaml:1: this Deployment is skipped") || !strings.Contains(out.String(), "must come from elsewhere") {
		t.Errorf("check returned %v, want success and notes about the skipped Deployment and the external Secrets:\n%s", err, &out)
	}
	for name, content := range map[string]string{
		"a Secret that lacks a key":           strings.Replace(deployed, "key: web", "key: wbe", 1),
		"a misspelled Secret":                 strings.Replace(deployed, "kind: Secret", "kind: Secrets", 1),
		"an unknown kind in wamp-operator.io": deployed + "---\n{apiVersion: wamp-operator.io/v1alpha1, kind: WampTopic}",
		"an empty List":                       deployed + "---\n{apiVersion: v1, kind: List, items: []}",
	} {
		if run(t.Context(), io.Discard, "check", "--strict", "--external-secrets", "-f", file(t, "bad.yaml", content)) == nil {
			t.Errorf("check accepts %s, want an error", name)
		}
	}
}

func TestVersionFlagAndCompletion(t *testing.T) {
	for line, want := range map[string]string{"--version": versionText(), "completion bash": "wamp-router", "__complete serve --log-level d": "debug"} {
		var out strings.Builder
		if err := run(t.Context(), &out, strings.Fields(line)...); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("%s: %v, no %q in\n%s", line, err, want, &out)
		}
	}
}
