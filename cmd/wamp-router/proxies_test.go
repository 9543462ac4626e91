package main

import (
	"strings"
	"testing"
)

func TestCheckNotesThatEveryAddressIsATrustedProxy(t *testing.T) {
	for network, want := range map[string]bool{"0.0.0.0/0": true, "::/0": true, "192.0.2.0/30": false} {
		setting := `trustedProxies: ["` + network + `"]`
		cluster := strings.Replace(deployed, "namespace: shop}}", "namespace: shop}, spec: {listener: {"+setting+"}}}", 1)
		for flag, path := range map[string]string{
			"--config":   routerFile(t, "{}\n"+setting, "RouterPeers"),
			"--filename": file(t, "cluster.yaml", cluster),
		} {
			var out strings.Builder
			if err := run(t.Context(), &out, "check", "--strict", flag, path); err != nil {
				t.Errorf("check --strict %s with %s failed: %v\n%s", flag, network, err, &out)
			}
			if noted := strings.Contains(out.String(), "note: trustedProxies lists "+network); noted != want {
				t.Errorf("check %s with %s: the note is there: %t, want %t\n%s", flag, network, noted, want, &out)
			}
		}
	}
}
