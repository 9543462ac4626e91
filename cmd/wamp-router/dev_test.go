package main

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

var oneShot = http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// background runs a command until the test ends, and returns its output.
func background(t *testing.T, args ...string) *logbuffer.Buffer {
	ctx, cancel := context.WithCancel(context.Background())
	out := &logbuffer.Buffer{}
	ended := make(chan error, 1)
	go func() { ended <- run(ctx, out, args...) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return out
}

// stateOf returns the state of a router, or the zero value if the router does not answer.
func stateOf(t *testing.T, admin, token string) v1alpha1.RouterReplicaState {
	request, err := http.NewRequest(http.MethodGet, "http://"+admin+"/v1/state", nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+token)
	state := v1alpha1.RouterState{Router: &v1alpha1.RouterReplicaState{}}
	response, err := oneShot.Do(request)
	if err == nil {
		defer response.Body.Close()
		_ = json.NewDecoder(response.Body).Decode(&state) // a stopping router may truncate the response
	}
	return *state.Router
}

func TestDevServesOneProcedureAndRestartsARouter(t *testing.T) {
	path := file(t, "greet.yaml", `apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: greet}
spec: {realm: shop, uri: com.example.greet, invoke: first}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: example}
spec: {listener: {tls: {secretName: tls}}, limits: {messageSize: 1Ki}}
`)
	out := background(t, "dev", "--listen", "127.0.0.1:0", "--replicas", "2", "-f", path)
	testwait.Until(t, time.Minute, "the introduction", func() bool { return strings.Contains(out.String(), "Ctrl-C stops") })
	if text := out.String(); !strings.Contains(text, "WampCluster example: spec.listener, spec.limits\n") || strings.Contains(text, "warning") {
		t.Errorf("want a note about spec.listener and spec.limits, and no warning; dev printed:\n%s", text)
	}
	first := regexp.MustCompile(`dev-0 +(\S+) +\S+ +http://(\S+)`).FindStringSubmatch(out.String())
	if hint := regexp.MustCompile(`POST http://(\S+)/restart/dev-0`).FindStringSubmatch(out.String()); hint == nil || strings.Contains(out.String(), "  http://"+first[2]+"/\n") {
		t.Errorf("want a hint to restart dev-0, and the web page at another router; dev printed:\n%s", out.String())
	}
	before := stateOf(t, first[2], "").Member
	response, err := oneShot.Post("http://"+first[2]+"/restart/dev-0?down=10ms", "", nil)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("restart response = %v (error: %v), want status 200", response, err)
	}
	response.Body.Close()
	testwait.Until(t, time.Minute, "a new process that has joined", func() bool {
		state := stateOf(t, first[2], "")
		return state.Ready && state.Member != before && len(state.Members) == 2
	})
	c, err := client.Dial(t.Context(), client.Config{Addresses: []string{first[1]}, Realm: "shop"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	greet := func(context.Context, *client.Invocation) (any, error) { return nil, nil }
	if _, err := c.Register(t.Context(), "com.example.greet", greet, client.Options{"invoke": "single"}); err == nil {
		t.Error("Register succeeded although it conflicts with the declared policy, want an error")
	}
}

func TestDevSkipsTheFilesOfOtherTools(t *testing.T) {
	compose := file(t, "compose.yaml", "services: {db: {image: postgres}}")
	folder := filepath.Dir(compose)
	err := os.WriteFile(filepath.Join(folder, "wamp.yaml"), []byte(`apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: greeter}
spec: {clusterRef: {name: example}, realm: shop, procedures: [{uri: com.example.greet}]}
`), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	out := background(t, "dev", "--listen", "127.0.0.1:0", "--replicas", "1", "-f", folder)
	testwait.Until(t, time.Minute, "the introduction", func() bool { return strings.Contains(out.String(), "Ctrl-C stops") })
	for _, want := range []string{"Serving 1 realm (shop)", "note: " + compose + " is skipped", "declared procedures"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("dev did not print %q:\n%s", want, out.String())
		}
	}
	if err := run(t.Context(), io.Discard, "check", "-f", folder); err == nil {
		t.Error("check accepts a folder with the files of other tools, want an error")
	}
}

func TestDevRefusesDamagedAndNamedFiles(t *testing.T) {
	folderWith := func(content string) string { return filepath.Dir(file(t, "a.yaml", content)) }
	named := file(t, "compose.yaml", "services: {}")
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for paths, want := range map[string]string{
		named:                             "kind: WampService",
		filepath.Dir(named) + "," + named: "without kind",
		folderWith("apiVersion: wamp-operator.io/v1alpha1"): "without kind",
		folderWith("spec: {}\n---\n" + realm):               "without kind",
		folderWith("spec: {}\n---\nspec: {"):                "not YAML",
		folderWith("workers: []"):                           "wamp-router convert",
	} {
		err := run(ended, io.Discard, "dev", "--listen", "127.0.0.1:0", "--replicas", "1", "-f", paths)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error = %v, want %q", err, want)
		}
	}
}
