package upgrade

import (
	"bufio"
	"context"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
	"github.com/wamp-operator/wamp-operator/test/chaos/load"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

// Routers of the previous version and of this one act as one dealer. At each stage of a rolling update and of its rollback, the
// registration lists stay equal, the rotation stays exact, and no call fails.
func TestOldAndNewRoutersAreOneDealer(t *testing.T) {
	testrun.Need(t, testrun.Long)
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute) // Most of this time is for building two routers with an empty cache.
	defer cancel()
	repo, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	old, err := previous.Router(ctx, repo)
	if err != nil {
		t.Fatal(err)
	}
	new := os.Getenv("WAMP_ROUTER")
	if new == "" {
		new = filepath.Join(t.TempDir(), "wamp-router")
		build := exec.CommandContext(ctx, "go", "build", "-o", new, "./cmd/wamp-router")
		build.Dir = repo
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("building wamp-router: %v\n%s", err, out)
		}
	}

	const lanes = 12
	l, err := lab.New(lab.Config{Router: old, Replicas: 3, Dir: t.TempDir(), Seed: 1, Documents: documents(lanes)})
	if errors.Is(err, lab.ErrNotAllowed) || errors.Is(err, os.ErrPermission) || errors.Is(err, os.ErrNotExist) {
		testrun.Missing(t, err)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := l.Start(ctx); err != nil {
		t.Fatalf("starting three routers of the previous version: %v", err)
	}
	var routers []load.Router
	for _, r := range l.Replicas {
		routers = append(routers, load.Router{Name: r.Name, Address: r.Address})
	}
	loadState := load.NewWorld(routers, l.Dial, 1)
	calls, err := loadState.StartLanes(ctx, load.LanesConfig{Lanes: lanes, Callees: 3, CalleeClients: 6, Rate: 1000})
	if err != nil {
		t.Fatal(err)
	}
	defer loadState.Wait()
	defer calls.Leave()

	// Update each replica to this version, then roll each one back.
	for stage, program := range []string{new, new, new, old, old, old} {
		r := l.Replicas[stage%3]
		loadState.Begin(load.Trouble{Replica: r.Name})
		if err := r.Terminate(); err != nil {
			t.Fatal(err)
		}
		r.Runs(program)
		if err := r.Start(); err != nil {
			t.Fatal(err)
		}
		agreeing, done := context.WithTimeout(ctx, 30*time.Second)
		err := l.AwaitAgreement(agreeing, l.Replicas...)
		done()
		if err != nil {
			t.Fatalf("after %s became %s: %v", r.Name, map[string]string{old: "a router of the previous version", new: "one of this version"}[program], err)
		}
		loadState.Well()
		for _, r := range l.Replicas {
			expectResumableStream(ctx, t, l, r.Address)
		}
		before := loadState.Calls()
		for loadState.Calls() < before+1000 { // Let each mixture of versions serve 1,000 calls.
			if ctx.Err() != nil {
				t.Fatalf("after stage %d only %d more calls ended, want 1000", stage, loadState.Calls()-before)
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
	calls.Stop()
	report := loadState.Report()
	if report.Failed() != 0 || report.Lost != 0 || report.Unanswered != 0 || report.Twice != 0 || report.Rotation.PassedOver != 0 {
		t.Errorf("want only successful calls in rotation, got %d calls, errors %v, lost %d, unanswered %d, delivered twice %d, callees passed over %d: %v", report.Calls, report.Errors,
			report.Lost, report.Unanswered, report.Twice, report.Rotation.PassedOver, report.Rotation.First)
	}
	t.Logf("%d calls through six restarts", report.Calls)
}

// expectResumableStream checks that an event stream has an id before its first event. Without an id, a client could not
// resume a broken stream and would miss events.
func expectResumableStream(ctx context.Context, t *testing.T, l *lab.Lab, address string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/"+load.Realm+"/events/"+historyTopic, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := (&http.Transport{DialContext: l.Dial, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), "id: ") {
			return
		}
	}
	t.Errorf("the event stream of %s has the status %d and no id", address, response.StatusCode)
}

const historyTopic = "news"

// documents returns an open realm, and a WampProcedure for each lane.
func documents(lanes int) []any {
	meta := func(kind string) metav1.TypeMeta {
		return metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: kind}
	}
	all := []any{&v1alpha1.WampRealm{
		TypeMeta: meta("WampRealm"), Name: load.Realm,
		Spec: v1alpha1.WampRealmSpec{
			ClusterRef: v1alpha1.ClusterReference{Name: "mixed"}, Realm: load.Realm, Anonymous: &v1alpha1.AnonymousAccess{Role: "all"},
			Roles: []v1alpha1.Role{{Name: "all", Permissions: []v1alpha1.Permission{{
				Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{v1alpha1.ActionCall, v1alpha1.ActionRegister, v1alpha1.ActionSubscribe},
			}}}},
			HTTP: &v1alpha1.HTTPAccess{}, EventHistory: []v1alpha1.EventHistory{{URI: historyTopic}},
		},
	}}
	for i := range lanes {
		uri := load.LaneURI(i)
		all = append(all, &v1alpha1.WampProcedure{
			TypeMeta: meta("WampProcedure"), Name: uri,
			Spec: v1alpha1.WampProcedureSpec{
				ClusterRef: v1alpha1.ClusterReference{Name: "mixed"}, Realm: load.Realm, URI: uri,
				Match: v1alpha1.MatchExact, Invoke: v1alpha1.InvokeRoundRobin,
			},
		})
	}
	return all
}
