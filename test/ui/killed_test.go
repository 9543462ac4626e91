package ui

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/internal/view/ui"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// replicaVariable is the environment variable that makes the test binary run one replica. It holds the replica's settings as JSON.
const replicaVariable = "UI_TEST_REPLICA"

type replica struct {
	Name, Clients, Admin, Gossip string
	// Page is the URL at which the replica's process serves a page of itself and the Earlier replicas.
	Page      string
	Earlier   replicas
	PeersFile string
	// Version and Documents are as in router.DevConfig.
	Version   string
	Documents []string
	process   *testproc.Process
}

// runReplica runs a replica in this process until it is killed.
func runReplica(text string) error {
	var r replica
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		return err
	}
	docs, err := r.documents()
	if err != nil {
		return err
	}
	var join []string
	for _, other := range r.Earlier {
		join = append(join, other.Gossip)
	}
	at, err := router.Start(router.Config{
		Documents: docs, PeersFile: r.PeersFile, Version: r.Version, Logger: slog.New(slog.DiscardHandler),
		Configuration: &v1alpha1.RouterConfiguration{
			Listen: "127.0.0.1:0", Admin: v1alpha1.RouterAdmin{Listen: "127.0.0.1:0"},
			Cluster: &v1alpha1.RouterClusterConfiguration{
				Name: "dev", Replica: r.Name, Gossip: "127.0.0.1:0", Links: "127.0.0.1:0", Advertise: "127.0.0.1", Join: join,
			},
		},
	})
	if err != nil {
		return err
	}
	r.Clients, r.Admin, r.Gossip = at.Address(), at.AdminAddress(), at.GossipAddress()
	r.Page = httptest.NewServer(ui.New(append(r.Earlier, &r))).URL + "/"
	if err := json.NewEncoder(os.Stdout).Encode(r); err != nil {
		return err
	}
	// Block until the parent test process exits, which closes standard input.
	_, _ = io.Copy(io.Discard, os.Stdin)
	return nil
}

// documents loads the replica's documents, with open realms unless they have a WampRealm.
func (r *replica) documents() (*config.Documents, error) {
	docs, err := config.LoadDocuments(r.Documents)
	if err != nil {
		return nil, err
	}
	return docs, router.AddOpenRealms(docs)
}

// replicas are processes that form a cluster. It implements ui.Source.
type replicas []*replica

func startReplicas(t *testing.T, n int) replicas {
	t.Helper()
	return startReplicasLike(t, n, replica{Name: "shop", Documents: []string{"../../router/dev.yaml"}})
}

// startReplicasLike starts n replicas with the version and the documents of model. Each is named model.Name plus its index.
func startReplicasLike(t *testing.T, n int, model replica) (all replicas) {
	t.Helper()
	peers := filepath.Join(t.TempDir(), v1alpha1.RouterPeersFile)
	content := fmt.Appendf(nil, "{apiVersion: wamp-operator.io/v1alpha1, kind: RouterPeers, replicas: %d}", n)
	if err := os.WriteFile(peers, content, 0o600); err != nil {
		t.Fatal(err)
	}
	for i := range n {
		text, err := json.Marshal(replica{Name: fmt.Sprintf("%s-%d", model.Name, i), Earlier: all, PeersFile: peers, Version: model.Version, Documents: model.Documents})
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command(os.Args[0])
		cmd.Env = append(os.Environ(), replicaVariable+"="+string(text))
		r := &replica{process: testproc.StartFor(t, cmd, testproc.Options{Input: true, Output: true})}
		line, err := r.process.Output.ReadBytes('\n')
		if err == nil {
			err = json.Unmarshal(line, r)
		}
		if err != nil {
			t.Fatalf("reading the addresses of replica %d: %v", i, err)
		}
		all = append(all, r)
	}
	return all
}

func (replicas) CommandLine(string) []string { return nil }

// Look implements ui.Source.
func (all replicas) Look(context.Context) (*ui.Cluster, error) {
	out := &ui.Cluster{Name: "shop", Replicas: len(all)}
	for _, r := range all {
		out.Routers = append(out.Routers, ui.Router{Name: r.Name, ID: r.Admin, Get: func(ctx context.Context, path string) (*http.Response, error) {
			request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+r.Admin+path, nil)
			if err != nil {
				return nil, err
			}
			return http.DefaultClient.Do(request)
		}})
	}
	return out, nil
}

func (s *testCluster) replicas() replicas {
	var all replicas
	for i, r := range s.dev.Routers {
		all = append(all, &replica{Name: fmt.Sprint("dev-", i), Admin: r.AdminAddress()})
	}
	return all
}

// pageOf serves a new page without history, which knows only what the routers report from now on.
func (s *testCluster) pageOf(source ui.Source) string {
	page := ui.New(source)
	server := httptest.NewServer(page)
	s.Cleanup(func() {
		page.Close()
		server.Close()
	})
	return server.URL + "/"
}

// The page shows the loss of a replica whose process is killed without a graceful shutdown.
func TestReplicaIsKilled(t *testing.T) {
	t.Parallel()
	all := startReplicas(t, 3)
	page := ui.New(all)
	server := httptest.NewServer(page)
	t.Cleanup(func() { page.Close(); server.Close() })
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(server.URL + "/#/procedure/realm1/exact/com.shop.orders"))
	b.await(time.Now(), "three replicas", text(".pill", "3 of 3 routers ready"))
	for i, r := range all {
		c, err := client.Dial(t.Context(), client.Config{Addresses: []string{"ws://" + r.Clients + "/ws"}, Realm: "realm1", Instance: fmt.Sprint("orders-", i)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		answer := func(context.Context, *client.Invocation) (any, error) { return nil, nil }
		if _, err := c.Register(t.Context(), "com.shop.orders", answer, client.Options{"invoke": "first"}); err != nil {
			t.Fatal(err)
		}
		b.await(time.Now(), "a callee", fmt.Sprintf(`document.querySelectorAll(".callees tbody tr").length === %d`, i+1))
	}
	began := time.Now()
	if err := all[0].process.Kill(); err != nil {
		t.Fatal(err)
	}
	b.await(began, "the take-over", `/orders-1 took over from orders-0$/.test(document.querySelector(".banner:not([hidden])")?.textContent)`)
	t.Log(value[string](b, `document.querySelector(".banner").textContent`))
	b.await(began, "the lost replica", text(".pill", "2 of 3 routers ready"))
	for _, r := range all[1:] {
		if err := r.process.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	b.await(time.Now(), "a gray page without routers", grayedOut)
}
