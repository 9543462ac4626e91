package main

import (
	"context"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router"
)

func TestDevReportsEachEditOnce(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	const procedure = "---\napiVersion: wamp-operator.io/v1alpha1\nkind: WampProcedure\nmetadata: {name: x}\nspec: {clusterRef: {name: wamp}, realm: realm1, "
	path := file(t, "wamp.yaml", realm)
	out := &logbuffer.Buffer{}
	log := &logbuffer.Buffer{}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		ended <- dev(ctx, out, router.DevConfig{Replicas: 3, Listen: "127.0.0.1:0", Documents: []string{path}, Logger: slog.New(slog.NewTextHandler(log, nil))})
	}()
	defer func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	testwait.Until(t, time.Minute, "the introduction", func() bool { return strings.Contains(out.String(), "Ctrl-C stops") })
	save := func(content string) {
		if err := os.WriteFile(path+".new", []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(path+".new", path); err != nil {
			t.Fatal(err)
		}
	}
	awaitLoads := func(n int) {
		testwait.Until(t, time.Minute, "all routers to load the file", func() bool { return strings.Count(log.String(), "serving documents") == 3*n })
	}

	save(realm + procedure + "uri: com.x, invoke: sometimes}\n")
	testwait.Until(t, time.Minute, "the error", func() bool { return strings.Contains(log.String(), "documents are invalid") })
	save(realm + procedure + `uri: "com.x.*"}` + "\n")
	awaitLoads(2)
	testwait.Until(t, time.Minute, "the first warning", func() bool { return strings.Contains(out.String(), "com.x.*") })
	save(realm + "  principals: [{authid: ann, role: guest, ticket: {secretRef: {name: absent, key: ann}}}]\n")
	awaitLoads(3)
	testwait.Until(t, time.Minute, "the last warning", func() bool { return strings.Contains(out.String(), "absent") })

	printed := out.String() + log.String()
	for text, want := range map[string]int{
		"documents are invalid":         1,
		"principal cannot authenticate": 1,
		"good: ":                        2,
		"good: 1 realm, 1 procedure\n":  1,
		"com.x.*":                       1,
	} {
		if got := strings.Count(printed, text); got != want {
			t.Errorf("dev printed %q %d times, want %d", text, got, want)
		}
	}
	if t.Failed() {
		t.Log(printed)
	}
}
