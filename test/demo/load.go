package demo

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

// load is a set of callers in the client pod that call continuously.
type load struct {
	process *testproc.Process
	events  *bufio.Scanner
}

// startLoad starts callers at the given routers. The caller must call end.
func (d *Demo) startLoad(ctx context.Context, uri string, routers []string) (*load, error) {
	cmd := d.Cluster.Command(ctx, "kubectl", "exec", "-i", "-n", Namespace, clientPod, "--",
		"wamp-demo", "load", "-routers", strings.Join(routers, ","), uri)
	cmd.Stderr = os.Stderr
	process, err := testproc.Start(cmd, testproc.Options{Input: true, Output: true})
	if err != nil {
		return nil, err
	}
	return &load{process: process, events: bufio.NewScanner(process.Output)}, nil
}

func (l *load) end() {
	_ = l.process.Input.Close()
	_ = l.process.Wait()
}

// sum stops the callers, and returns the outcomes of their calls.
func (l *load) sum() (app.Load, error) {
	_ = l.process.Input.Close()
	for l.events.Scan() {
		var e app.LoadEvent
		if err := json.Unmarshal(l.events.Bytes(), &e); err != nil {
			return app.Load{}, err
		}
		if e.Sum != nil {
			return *e.Sum, nil
		}
	}
	return app.Load{}, fmt.Errorf("the callers ended without a sum: %w", scanError(l.events))
}

// UnderLoad runs f while callers at the given routers call a procedure continuously, and returns the outcomes of their calls.
func (d *Demo) UnderLoad(ctx context.Context, uri string, routers []string, f func() error) (app.Load, error) {
	l, err := d.startLoad(ctx, uri, routers)
	if err != nil {
		return app.Load{}, err
	}
	defer l.end()
	if _, err := nextNewCallee(l.events); err != nil {
		return app.Load{}, fmt.Errorf("no call was answered: %w", err)
	}
	if err := f(); err != nil {
		return app.Load{}, err
	}
	return l.sum()
}

// nextNewCallee reads the name of the next callee that answered for the first time.
func nextNewCallee(events *bufio.Scanner) (string, error) {
	if !events.Scan() {
		return "", scanError(events)
	}
	var e app.LoadEvent
	if err := json.Unmarshal(events.Bytes(), &e); err != nil {
		return "", fmt.Errorf("reading %q: %w", events.Text(), err)
	}
	if e.Callee == "" {
		return "", fmt.Errorf("the callers stopped")
	}
	return e.Callee, nil
}

func scanError(s *bufio.Scanner) error {
	if err := s.Err(); err != nil {
		return err
	}
	return io.ErrUnexpectedEOF
}
