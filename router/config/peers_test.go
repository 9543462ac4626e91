package config

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

const peersHead = "apiVersion: wamp-operator.io/v1alpha1\nkind: RouterPeers\n"

func TestLoadPeers(t *testing.T) {
	for name, c := range map[string]struct{ content, wrong, unknown string }{
		"all fields":                  {content: peersHead + "replicas: 3\nnamePrefix: demo-\njoin: ['10.96.0.7:7946', '[fd00::7]:7946']\nfounder: demo-1.0a0b0c0d\n"},
		"field of a later release":    {content: peersHead + "replicas: 3\nzone: a\n", unknown: "zone"},
		"empty file":                  {content: "", wrong: "the file is empty"},
		"no kind":                     {content: "replicas: 3\n", wrong: "write kind: RouterPeers"},
		"misspelled replicas":         {content: peersHead + "replica: 3\n", wrong: "write how many routers", unknown: "replica"},
		"host name as a join address": {content: peersHead + "replicas: 3\njoin: [routers]\n", wrong: "peers.yaml:4: join[0]: \"routers\" is not valid"},
		"join address without a port": {content: peersHead + "replicas: 3\njoin: [10.0.0.1]\n", wrong: "write an IP address and the port"},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), v1alpha1.RouterPeersFile)
			if err := os.WriteFile(path, []byte(c.content), 0o600); err != nil {
				t.Fatal(err)
			}
			unknown := ""
			peers, err := LoadPeers(path, func(field string) { unknown = field })
			if unknown != c.unknown {
				t.Errorf("unknown: %q, want %q", unknown, c.unknown)
			}
			switch {
			case c.wrong == "" && err != nil:
				t.Error(err)
			case c.wrong == "" && peers.Replicas != 3:
				t.Errorf("peers %+v, want 3 replicas", peers)
			case c.wrong != "" && (err == nil || !strings.Contains(err.Error(), c.wrong)):
				t.Errorf("error %v, want %q", err, c.wrong)
			}
		})
	}
}

// A manifest of another kind, such as a realm, may have the name of the peers file. LoadPeers ignores it.
func TestPeersFileOfAnotherKind(t *testing.T) {
	path := filepath.Join(t.TempDir(), v1alpha1.RouterPeersFile)
	if err := os.WriteFile(path, []byte("kind: WampRealm\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if peers, err := LoadPeers(path, nil); err != nil || peers.Replicas != 0 {
		t.Errorf("LoadPeers() = %+v, %v, want no replicas and no error", peers, err)
	}
}

// WatchPeers reports nothing while the file has never existed. It reports each creation, change, error and removal.
func TestWatchPeers(t *testing.T) {
	configuration := filepath.Join(t.TempDir(), "router.yaml")
	path := PeersFile(configuration)
	got := make(chan any, 10)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		WatchPeers(ctx, slog.New(slog.DiscardHandler), path, func(p *v1alpha1.RouterPeers, err error) {
			if err != nil {
				got <- err.Error()
				return
			}
			got <- p.Replicas
		})
	}()
	for _, c := range []struct {
		content string
		want    any
	}{
		{peersHead + "replicas: 3\n", int32(3)},
		{peersHead + "replicas: 0\n", path + ":3: replicas: \"0\" is not valid: write how many routers there should be, 1 or more"},
		{peersHead + "replicas: 3\n", int32(3)},
		{peersHead + "replicas: 5\n", int32(5)},
	} {
		next := path + ".next" // replaced atomically, like a mounted ConfigMap
		if err := os.WriteFile(next, []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(next, path); err != nil {
			t.Fatal(err)
		}
		if have := <-got; !reflect.DeepEqual(have, c.want) {
			t.Errorf("applied %v, want %v", have, c.want)
		}
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if have := <-got; have != int32(0) {
		t.Errorf("applied %v after the file was removed, want 0 replicas", have)
	}
	cancel()
	<-done
}

// An unknown field is logged only once. If the log file is in the watched directory, repeated warnings would cause endless reloads.
func TestUnknownFieldOfPeersIsLoggedOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), v1alpha1.RouterPeersFile)
	replace := func(fields string) {
		if err := os.WriteFile(path+".next", []byte(peersHead+fields), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(path+".next", path); err != nil {
			t.Fatal(err)
		}
	}
	replace("replicas: 3\nzone: a\n")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var log strings.Builder
	WatchPeers(ctx, slog.New(slog.NewTextHandler(&log, nil)), path, func(p *v1alpha1.RouterPeers, err error) {
		if err != nil || p.Replicas == 5 {
			cancel()
			return
		}
		replace("replicas: 5\nzone: a\nrack: b\n")
	})
	for _, field := range []string{"zone", "rack"} {
		if n := strings.Count(log.String(), "field="+field); n != 1 {
			t.Errorf("%s was logged %d times, want once", field, n)
		}
	}
}
