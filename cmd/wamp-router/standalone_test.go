package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

const standalone = "../../examples/standalone"

func example(t *testing.T, name string) string {
	content, err := os.ReadFile(filepath.Join(standalone, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// startStandalone starts the routers of the Compose file, with its command and its mounted files. Ports on the
// loopback interface and cluster.replica replace the hosts. It returns the administration addresses.
func startStandalone(t *testing.T, nameOf func(hostname string) string) []string {
	var compose struct {
		Services map[string]struct {
			Hostname         string
			Command, Volumes []string
		}
	}
	if err := yaml.Unmarshal([]byte(example(t, "compose.yaml")), &compose); err != nil || len(compose.Services) != 3 {
		t.Fatalf("compose.yaml has %d services (error: %v), want 3", len(compose.Services), err)
	}
	gossip := map[string]string{}
	for _, service := range compose.Services {
		gossip[service.Hostname] = "127.0.0.1:" + freePort(t)
	}
	var admins []string
	for _, service := range compose.Services {
		admin := "127.0.0.1:" + freePort(t)
		admins = append(admins, admin)
		local := []string{
			`":8080"`, "127.0.0.1:0", `":9090"`, admin, `":7946"`, gossip[service.Hostname], `":7947"`, "127.0.0.1:0",
			"  gossip:", fmt.Sprintf("  replica: %s\n  advertise: 127.0.0.1\n  gossip:", nameOf(service.Hostname)),
			"documents:", "drainTimeout: 1s\ndocuments:",
		}
		for host, address := range gossip {
			local = append(local, host+":7946", address)
		}
		if len(service.Volumes) != 1 || !strings.HasPrefix(service.Volumes[0], ".:") {
			t.Fatalf("volumes %q, want the folder: a mounted file does not change when it is replaced", service.Volumes)
		}
		folder := strings.Split(service.Volumes[0], ":")[1]
		files := map[string]string{
			folder + "/secrets/admin-token": "token\n",
			folder + "/secrets/cluster-key": strings.Repeat("A", 43) + "=\n",
		}
		for _, name := range []string{"router.yaml", "peers.yaml", "../wamp.yaml"} {
			files[folder+"/"+filepath.Base(name)] = strings.NewReplacer(local...).Replace(example(t, name))
		}
		root := t.TempDir()
		for path, content := range files {
			if err := os.MkdirAll(filepath.Dir(root+path), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(root+path, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		configuration := root + service.Command[2]
		if err := run(t.Context(), io.Discard, "check", "--strict", "--config", configuration); err != nil {
			t.Fatal(err)
		}
		unit := regexp.MustCompile(`(?m)^ExecStart=\S+ (.*)$`).FindStringSubmatch(example(t, "wamp-router.service"))
		if unit[1] != strings.Join(service.Command, " ") {
			t.Errorf("the unit runs %q, and Compose %q; want the same arguments", unit[1], service.Command)
		}
		background(t, service.Command[0], service.Command[1], configuration, "--log-level", "error")
	}
	return admins
}

func TestStandaloneExampleFormsACluster(t *testing.T) {
	for _, admin := range startStandalone(t, func(hostname string) string { return hostname }) {
		testwait.Until(t, time.Minute, "three members", func() bool {
			state := stateOf(t, admin, "token")
			return state.Ready && len(state.Members) == 3
		})
	}
}

func TestRoutersOfOneNameSaySo(t *testing.T) {
	admin := startStandalone(t, func(string) string { return "router-0" })[0]
	testwait.Until(t, time.Minute, "the conflict in /readyz", func() bool {
		response, err := oneShot.Get("http://" + admin + "/readyz")
		if err != nil {
			return false
		}
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		return strings.Contains(string(text), `the same name "router-0"`)
	})
}
