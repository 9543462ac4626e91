package ui

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/internal/view/ui"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/config"
)

var pictures = flag.String("pictures", "", "folder to write a picture of each view to")

// saveScreenshots saves screenshots of the page in both color schemes, if the flag -pictures names a directory.
func (b *browser) saveScreenshots(name string) {
	b.Helper()
	if *pictures == "" {
		return
	}
	for _, scheme := range []string{"dark", "light"} {
		b.scheme(scheme)
		b.picture(filepath.Join(*pictures, fmt.Sprintf("%s-%s.png", name, scheme)))
	}
}

var takeover = flag.String("takeover", "", "file to write the picture of a take-over to")

// TestTakeoverPicture takes the README's screenshot. It uses the README's manifest and the Helm chart's appVersion.
func TestTakeoverPicture(t *testing.T) {
	if *takeover == "" {
		t.Skip("no file given: make test-ui RUN=TestTakeoverPicture TESTFLAGS=-takeover=$PWD/docs/takeover.png")
	}
	manifests := []string{"../../examples/standby/greet.yaml"}
	docs, err := config.LoadDocuments(manifests)
	if err != nil {
		t.Fatal(err)
	}
	chart, err := os.ReadFile("../../charts/wamp-operator/Chart.yaml")
	if err != nil {
		t.Fatal(err)
	}
	version := regexp.MustCompile(`(?m)^appVersion: (.+)$`).FindSubmatch(chart)
	// Run the routers as processes, so that one can be killed. Closing an in-process router would first end its callees' sessions.
	all := startReplicasLike(t, 3, replica{Name: "demo", Version: "v" + string(version[1]), Documents: manifests})
	s := &testCluster{T: t}
	b := open(t, 1280, 900)
	b.do(chromedp.Navigate(s.pageOf(readmeCluster{all, ui.NewDeclaration(docs.Procedures[0])})))
	b.await(time.Now(), "three routers", text(".pill", "3 of 3 routers ready"))
	join := func(at int, instance string) *client.Client {
		c, err := client.Dial(t.Context(), client.Config{Addresses: []string{"ws://" + all[at].Clients + "/ws"}, Realm: "realm1", Instance: instance})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	s.register(join(0, "greeter-0"), "com.example.greet", "first")
	s.register(join(1, "greeter-1"), "com.example.greet", "first")
	t.Cleanup(s.load(join(2, ""), "com.example.greet", 2))
	// Let the charts collect data before the failure.
	time.Sleep(40 * time.Second)
	if err := all[0].process.Kill(); err != nil {
		t.Fatal(err)
	}
	b.await(time.Now(), "the incident", text(".incident li", "greeter-1 took over com.example.greet from greeter-0 (its router was lost)")+" && "+text(".incident .what", "no call failed"))
	// Let the charts collect data after the failure.
	time.Sleep(8 * time.Second)
	b.await(time.Now(), "what is still wrong", text(".problem", "no standby")+" && "+text(".replicas td", "MiB"))
	b.await(time.Now(), "the calls of the routers", `/^[1-9]/.test(document.querySelector(".replicas tr:last-child [data-label='calls/s']").textContent)`)
	b.picture(*takeover)
}

// readmeCluster is a ui.Source for routers with the name and the procedure of the README's cluster.
type readmeCluster struct {
	routers replicas
	greet   ui.Declaration
}

// CommandLine implements ui.Source.
func (readmeCluster) CommandLine(string) []string { return nil }

// Look implements ui.Source.
func (c readmeCluster) Look(ctx context.Context) (*ui.Cluster, error) {
	cluster, err := c.routers.Look(ctx)
	if err != nil {
		return nil, err
	}
	cluster.Name = "demo"
	cluster.Declared = []ui.Declaration{c.greet}
	cluster.Known = true
	return cluster, nil
}

func (b *browser) scheme(name string) {
	b.Helper()
	features := []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: name}}
	if _, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: features}); err != nil {
		b.Fatal(err)
	}
	b.do(chromedp.Sleep(300 * time.Millisecond))
}

func (b *browser) picture(path string) {
	b.Helper()
	png, err := chromedp.Run(b.ctx, chromedp.CaptureScreenshot())
	if err != nil {
		b.Fatal(err)
	}
	if err := os.WriteFile(path, png, 0o644); err != nil {
		b.Fatal(err)
	}
}
