package ui

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// fiveRouters is a cluster whose routers stay listed when they cannot be reached.
type fiveRouters struct {
	mu   sync.Mutex
	down []string
	// session is the session id that newly opened streams report for the callee of the procedure orders.
	session uint64
	streams map[string]*io.PipeWriter
	// refusedStats counts the requests for call statistics, which all get the status 502.
	refusedStats int
}

func (*fiveRouters) CommandLine(string) []string { return nil }

func (f *fiveRouters) Look(context.Context) (*Cluster, error) {
	out := &Cluster{Name: "shop", Replicas: 5}
	for i := range 5 {
		name := fmt.Sprint("r", i)
		get := func(ctx context.Context, path string) (*http.Response, error) { return f.get(ctx, name, path) }
		out.Routers = append(out.Routers, Router{Name: name, ID: "1", Get: get})
	}
	return out, nil
}

func (f *fiveRouters) get(ctx context.Context, name, path string) (*http.Response, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if strings.HasPrefix(path, "/v1/figures") {
		f.refusedStats++
		return &http.Response{StatusCode: http.StatusBadGateway, Body: http.NoBody}, nil
	}
	if slices.Contains(f.down, name) || !strings.HasPrefix(path, "/v1/state") {
		return nil, errors.New("connection refused")
	}
	members := []string{"r0", "r1", "r2", "r3", "r4"}
	state := v1alpha1.RouterState{Complete: true, Router: &v1alpha1.RouterReplicaState{Replica: name, Ready: true, Members: members}}
	if !strings.Contains(path, "procedures=none") {
		callees := []v1alpha1.RouterCalleeState{{Stamp: f.session, Session: f.session, Replica: "r0"}}
		state.Procedures = []v1alpha1.RouterProcedureState{{Realm: orders.Realm, Match: orders.Match, URI: orders.URI, Callees: callees}}
	}
	line, err := json.Marshal(state)
	if err != nil {
		return nil, err
	}
	rest, end := io.Pipe()
	f.streams[name] = end
	context.AfterFunc(ctx, func() { _ = end.CloseWithError(ctx.Err()) })
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(io.MultiReader(bytes.NewReader(line), rest))}, nil
}

// lose makes a router unreachable, and replaces the callee.
func (f *fiveRouters) lose(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.down = append(f.down, name)
	f.session++
	_ = f.streams[name].Close()
}

func TestListsGoOnWithoutTheFirstFullStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := &fiveRouters{session: 1, streams: map[string]*io.PipeWriter{}}
		h := newHub(source)
		defer h.close()
		h.addPage(newPage("1"))
		time.Sleep(discoveryInterval + time.Second)
		h.mu.Lock()
		for name, p := range h.peers {
			if p.hasFullStream {
				source.lose(name)
			}
		}
		h.mu.Unlock()
		time.Sleep(2 * discoveryInterval)

		h.mu.Lock()
		defer h.mu.Unlock()
		if callees := h.registered[orders].Callees; len(callees) != 1 || callees[0].Session != 1+fullStreams {
			t.Errorf("the callees are %+v, want session %d", callees, 1+fullStreams)
		}
		for _, e := range h.journal.events {
			if e.Kind == "lost" && !slices.Contains(source.down, e.Replica) {
				t.Errorf("%s is reported as lost", e.Replica)
			}
		}
	})
}

func TestUnreachableRoutersLeaveTheFullStreamsToOthers(t *testing.T) {
	for healthy := range 5 {
		synctest.Test(t, func(t *testing.T) {
			source := &fiveRouters{session: 1, down: []string{"r0", "r1", "r2", "r3", "r4"}, streams: map[string]*io.PipeWriter{}}
			h := newHub(source)
			defer h.close()
			h.addPage(newPage("1"))
			time.Sleep(time.Minute)
			source.mu.Lock()
			source.down = slices.Delete(source.down, healthy, healthy+1)
			source.mu.Unlock()
			time.Sleep(time.Minute + time.Millisecond) // the extra millisecond puts the check between two connection attempts

			h.mu.Lock()
			defer h.mu.Unlock()
			for name, p := range h.peers {
				if want := name == fmt.Sprint("r", healthy); p.hasFullStream != want {
					t.Errorf("only r%d answers, and hasFullStream is %v for %s, want %v", healthy, p.hasFullStream, name, want)
				}
			}
		})
	}
}

func TestRefusedCallStatisticsAreRequestedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := &fiveRouters{session: 1, streams: map[string]*io.PipeWriter{}}
		h := newHub(source)
		defer h.close()
		h.addPage(newPage("1"))
		h.setVisibleContent("1", visibleContent{Procedures: []view.ProcedureKey{orders}})
		const polls = 10
		time.Sleep(polls * statsPollInterval)

		source.mu.Lock()
		defer source.mu.Unlock()
		if want := 5 * (polls - 1); source.refusedStats < want {
			t.Errorf("five routers got %d requests in %d intervals, want at least %d", source.refusedStats, polls, want)
		}
	})
}
