package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	wamp "github.com/wamp-operator/wamp-operator/router/client"
)

// top lists the slowest of three callees on two routers first, with a note.
func TestTopFindsTheSlowCallee(t *testing.T) {
	s := newRealmFixture(t, interceptor.Funcs{}, nil)
	token := &corev1.Secret{Namespace: "shop", Name: "demo-admin", Data: map[string][]byte{"token": []byte("any")}}
	if err := s.Create(t.Context(), token); err != nil {
		t.Fatal(err)
	}
	for i := range 2 {
		var pod corev1.Pod
		if err := s.Get(t.Context(), types.NamespacedName{Namespace: "shop", Name: fmt.Sprintf("demo-%d", i)}, &pod); err != nil {
			t.Fatal(err)
		}
		pod.Status.Phase = corev1.PodRunning
		if err := s.Status().Update(t.Context(), &pod); err != nil {
			t.Fatal(err)
		}
	}
	join := func(router int) *wamp.Client {
		t.Helper()
		c, err := wamp.Dial(t.Context(), wamp.Config{Addresses: []string{"tcp://" + s.addresses[fmt.Sprintf("demo-%d:8080", router)]}, Realm: "realm1"})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	var slow uint64
	for i, takes := range []time.Duration{time.Millisecond, 200 * time.Millisecond, time.Millisecond} {
		callee := join(i % 2)
		if takes > time.Millisecond {
			slow = callee.Session().ID
		}
		if _, err := callee.Register(t.Context(), "com.example.resize", func(context.Context, *wamp.Invocation) (any, error) {
			time.Sleep(takes)
			return nil, nil
		}, wamp.Options{"invoke": "roundrobin"}); err != nil {
			t.Fatal(err)
		}
	}
	for range 4 {
		caller := join(0)
		go func() {
			for t.Context().Err() == nil {
				if _, err := caller.Call(t.Context(), "com.example.resize"); err != nil {
					return
				}
			}
		}()
	}
	code, out, said := s.execute(t.Context(), "top", "demo", "com.example.resize", "--every", "2s", "--count", "1", "-o", "json")
	var top render.Top
	if err := json.Unmarshal([]byte(out), &top); err != nil || code != 0 {
		t.Fatalf("top exited with %d (decoding error: %v), want 0 and JSON: %s%s", code, err, out, said)
	}
	if len(top.Procedures) != 1 || top.Procedures[0].Calls == 0 || len(top.Callees) != 3 {
		t.Fatalf("want one procedure with calls and 3 callees, got:\n%s", out)
	}
	if first := top.Callees[0]; first.Session != slow || !strings.HasPrefix(first.Note, "slow: ") || *first.P50 < 170 || first.Router != "demo-1" {
		t.Errorf("the first callee is not the slow one, %d:\n%s", slow, out)
	}
	for _, args := range [][]string{{"top", "demo"}, {"top", "demo", "com.example.resize"}} {
		code, out, said := s.execute(t.Context(), append(args, "--every", "1s", "--count", "1")...)
		if code != 0 || !strings.Contains(out, "com.example.resize") {
			t.Errorf("top exited with %d, want 0 and com.example.resize: %s%s", code, out, said)
		}
		t.Logf("kubectl wamp %s\n%s", strings.Join(args, " "), out)
	}
	code, out, said = s.execute(t.Context(), "top", "demo", "mail", "--every", "100ms", "--count", "1")
	if code != 0 || !strings.Contains(out, "com.mail.send") || strings.Contains(out, "com.example.resize") {
		t.Errorf("top of a service: got code %d, want 0 and only the service's procedure:\n%s%s", code, out, said)
	}
	code, out, said = s.execute(t.Context(), "top", "demo", "--every", "100ms", "--count", "2", "-o", "yaml")
	if code != 0 || strings.Count("\n"+out, "\n---\n") != 2 {
		t.Errorf("two refreshes are not two YAML documents: %s%s", out, said)
	}
	for _, wrong := range []struct{ args, says string }{
		{"top demo com.example.other", "neither registered nor declared"},
		{"top demo --every 1ms", "at least 100ms"},
		{"top demo com.example.resize --pattern any", "exact, prefix or wildcard"},
	} {
		if code, _, said := s.execute(t.Context(), strings.Fields(wrong.args)...); code == 0 || !strings.Contains(said, wrong.says) {
			t.Errorf("%s: exit code = %d, stderr = %q; want a failure with %q", wrong.args, code, said, wrong.says)
		}
	}
}
