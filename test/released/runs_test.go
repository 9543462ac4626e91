package released

import (
	"context"
	"flag"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

var recordFrom = flag.String("programs", "", "with -write: folder of the programs whose command lines are recorded; default: those of this source")

// commandLines lists the sh scripts whose results a release records. Each runs in a folder with the files of scriptFiles, against a
// router at WAMP_ADDRESS that has the procedures echo, fail and hang.
var commandLines = []string{
	`wamp call echo 2 two '"2"' '[1, {"a": null}]' -3 -k n=1.5`,
	`wamp call echo 'a<b' 9007199254740993 123e4567 -k n=1.5 -o json`,
	`wamp call echo '"a\u001b[2J\nb"'`,
	`wamp call echo '{item: chair}'`,
	`echo '{"from": "stdin"}' | wamp call echo - -k x=y`,
	`echo '[INFO] started' | wamp call echo - -o json`,
	`printf '\377' | wamp call echo - -o json`,
	`printf '1\n\ntwo\n' | wamp call echo x --lines`,
	`wamp call echo - </dev/null`,
	`wamp call fail 'sold out'`,
	`wamp call fail 'sold out' -k item=chair -o json`,
	`wamp call nobody.registered.this`,
	`wamp call hang --timeout 50ms`,
	`wamp call hang --option timeout=50`,
	`wamp call echo --realm unknown`,
	`wamp call echo --address unix://$PWD/none`,
	`wamp call`,
	`wamp call echo -o xml`,
	`wamp publish news hello`,
	`printf '{"item": "cha' | wamp publish news - --address $WAMP_ADDRESS`,
	`wamp subscribe silence --count 1 --timeout 50ms`,
	`wamp subscribe orders --count 2 2>log & until grep -q subscribed log; do sleep 0.02; done; printf '{"a":1}\n[2]\n' | wamp publish orders -; wait $!`,
	`wamp subscribe stock. --match prefix --count 1 -o json 2>log & until grep -q subscribed log; do sleep 0.02; done; wamp publish stock.low 1 -k a=b; wait $!`,
	`wamp register job --count 1 -o json -- cat >calls 2>log & until grep -q registered log; do sleep 0.02; done; wamp call job 2 3; wait $! && cat calls`,
	`wamp register failing --count 1 -q -- sh -c 'echo no >&2; exit 1' 2>log & until grep -q registered log; do sleep 0.02; done; wamp call failing -o json`,
	// This script sends SIGTERM twice, as timeout(1) does by signaling its child and then its process group.
	`wamp register slow --address $WAMP_ADDRESS -- sh -c 'touch running; sleep 1; echo done' >calls 2>log & callee=$!; until grep -q registered log; do sleep 0.02; done; ` +
		`wamp call slow --address $WAMP_ADDRESS & until [ -e running ]; do sleep 0.02; done; kill $callee; sleep 0.02; kill $callee; wait $! && wait $callee`,
	`wamp procedures echo -o json`,
	`wamp procedures echo | cut -c1-36`,
	`wamp switchover echo`,
	`wamp context set shop --address wss://shop.example/ws --realm shop && wamp context && wamp context remove shop && wamp context`,
	`wamp context use unknown`,
	`wamp-router check -f good.yaml`,
	`wamp-router check -f bad.yaml`,
	`wamp-router check -f procedure.yaml | tail -n 1`,
	`wamp-router check -f procedure.yaml >/dev/null`,
	`wamp-router serve`,
	`kubectl-wamp status`,
	`kubectl-wamp call demo echo`,
}

var scriptFiles = map[string]string{
	"log":       "",
	"good.yaml": realm,
	"bad.yaml":  strings.Replace(realm, "  realm:", "  relm:", 1),
	"procedure.yaml": `apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: add}
spec: {clusterRef: {name: released}, realm: realm1, uri: com.example.add}
`,
}

// run is a command line with its standard output and exit status. Standard error is not compared, because its wording may change.
type run struct {
	Command string `json:"command"`
	Output  string `json:"output"`
	Status  int    `json:"status"`
}

// varying are the parts of an output that differ from run to run, with their replacements.
var varying = map[*regexp.Regexp]string{
	regexp.MustCompile(`(?m)^\d\d:\d\d:\d\d`):    "TIME",
	regexp.MustCompile(`"created":"[^"]*"`):      `"created":"TIME"`,
	regexp.MustCompile(`"(id|publication)":\d+`): `"$1":ID`,
	regexp.MustCompile(`reference [0-9a-f]{12}`): "reference ID",
}

func TestInterfacesOfCommandLines(t *testing.T) {
	address := startCallees(t)
	if *write != "" {
		recordRuns(t, address, filepath.Join("testdata", "runs", *write+".yaml"))
		return
	}
	programs := filepath.Dir(program(t, "wamp"))
	file := filepath.Join("testdata", "runs", "v"+previous.Tag+".yaml")
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var recorded []run
	err = yaml.UnmarshalStrict(content, &recorded)
	if err != nil || len(recorded) == 0 {
		t.Fatalf("%s has %d command lines: %v", file, len(recorded), err)
	}
	for _, want := range recorded {
		got := runScript(t, programs, address, want.Command)
		if got != want {
			t.Errorf("%s\nnow:      status %d, %q\nreleased: status %d, %q", want.Command, got.Status, got.Output, want.Status, want.Output)
		}
	}
}

func recordRuns(t *testing.T, address, file string) {
	programs := *recordFrom
	if programs == "" {
		programs = filepath.Dir(program(t, "wamp"))
	}
	var runs []run
	for _, line := range commandLines {
		runs = append(runs, runScript(t, programs, address, line))
	}
	content, err := yaml.Marshal(runs)
	if err == nil {
		err = os.WriteFile(file, content, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func runScript(t *testing.T, programs, address, line string) run {
	t.Helper()
	home := t.TempDir()
	for name, content := range scriptFiles {
		if err := os.WriteFile(filepath.Join(home, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	shell := exec.CommandContext(ctx, "sh", "-c", line)
	shell.Dir = home
	shell.Env = []string{"PATH=" + programs + ":" + os.Getenv("PATH"), "HOME=" + home, "WAMP_ADDRESS=" + address}
	shell.WaitDelay = time.Second
	out, err := shell.Output()
	if shell.ProcessState == nil || ctx.Err() != nil {
		t.Fatalf("running %s: %v", line, err)
	}
	text := string(out)
	for pattern, replacement := range varying {
		text = pattern.ReplaceAllString(text, replacement)
	}
	return run{Command: line, Output: text, Status: shell.ProcessState.ExitCode()}
}

// startCallees starts a router with the procedures that the command lines call, and returns its address.
func startCallees(t *testing.T) string {
	dev, err := router.StartDev(router.DevConfig{Replicas: 1, Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(dev.Close)
	if err := dev.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	address := "ws://" + dev.Routers[0].Address() + "/ws"
	callee, err := client.Dial(t.Context(), client.Config{Addresses: []string{address}, Realm: "realm1"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(callee.Close)
	for uri, handler := range map[string]client.Handler{
		"echo": func(_ context.Context, call *client.Invocation) (any, error) { return call, nil },
		"fail": func(_ context.Context, call *client.Invocation) (any, error) {
			return nil, &client.Error{URI: "app.error", Args: call.Args(), Kwargs: call.Kwargs()}
		},
		"hang": func(ctx context.Context, _ *client.Invocation) (any, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		},
	} {
		if _, err := callee.Register(t.Context(), uri, handler); err != nil {
			t.Fatal(err)
		}
	}
	return address
}
