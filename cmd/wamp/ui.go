package main

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/cmd/internal/inspect"
	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view/ui"
)

func uiCommand(p *globalOptions) *cobra.Command {
	var page inspect.WebUI
	cmd := &cobra.Command{
		Use:   "ui",
		Short: "Show a cluster of routers live in the browser",
		Long: `Serves a page on this machine that shows the services, what needs attention, recent incidents,
the routers and all procedures; and opens it in the browser.

It reads the administration ports while the page is open. The address has a secret: whoever has it
sees what you see. Ctrl-C ends it.`,
		Example: `  wamp ui --admin router-0:9090,router-1:9090,router-2:9090 --admin-token-file admin-token`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, err := p.routers(cmd)
			if err != nil {
				return err
			}
			defer all.Close()
			source := &webUISource{routers: all, cmd: cmd}
			if _, err := source.Look(cmd.Context()); err != nil {
				return &clientcmd.UnreachableError{Err: err}
			}
			return page.Serve(cmd, source)
		},
	}
	page.Flags(cmd)
	return cmd
}

// declarationsInterval is how often the web UI rereads the declared procedures and services. They are cached because there
// may be many.
const declarationsInterval = 10 * time.Second

// webUISource supplies the web UI with data from routers that run without Kubernetes. It implements ui.Source.
type webUISource struct {
	routers *routers.Standalone
	cmd     *cobra.Command

	mu                 sync.Mutex
	declarationsReadAt time.Time
	cached             ui.Cluster // cached cluster name and declarations
}

// Look implements ui.Source.
func (s *webUISource) Look(ctx context.Context) (*ui.Cluster, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, 4*time.Second) // a frozen router must not hold up the page
	defer cancel()
	c, readers, err := s.routers.Discover(ctx)
	if err != nil {
		return nil, err
	}
	if time.Since(s.declarationsReadAt) >= declarationsInterval {
		s.readDeclarations(context.WithoutCancel(ctx), c, readers)
	}
	out := s.cached
	out.Replicas = int(c.Replicas())
	out.Standalone = true
	for _, p := range c.StandaloneProblems() {
		out.Problems = append(out.Problems, ui.Problem{Title: p.Title(), Text: p.Text})
	}
	for name, address := range c.Addresses {
		out.Routers = append(out.Routers, ui.Router{Name: name, ID: address, Place: address, Get: readers[name].Request})
	}
	return &out, nil
}

func (s *webUISource) readDeclarations(ctx context.Context, c *routers.Cluster, readers routers.Readers) {
	answering := routers.Readers{}
	for name, reader := range readers {
		if c.Errors[name] == "" {
			answering[name] = reader
		}
	}
	answering.ReadDeclarations(ctx, c)
	s.declarationsReadAt = time.Now()
	s.cached = ui.Cluster{Name: cmp.Or(c.Object.Name, "wamp"), Declared: render.Declarations(c), Known: c.IncompleteReason == ""}
}

// CommandLine returns the first words of the command line that runs verb on these routers, or nil for an unsupported verb.
// The web UI shows such commands for the user to copy.
func (s *webUISource) CommandLine(verb string) []string {
	switch verb {
	case "switchover", "rebalance":
		return append([]string{"wamp", verb}, s.givenFlags("context", "address")...)
	case "calls", "events", "top":
		return append([]string{"wamp", verb}, s.givenFlags("context", "admin", "admin-token-file")...)
	}
	return nil
}

// givenFlags is like inspect.GivenFlags, but redacts the passwords in addresses, because others may see the web UI.
func (s *webUISource) givenFlags(names ...string) []string {
	words := inspect.GivenFlags(s.cmd, names...)
	for flag := range slices.Chunk(words, 2) {
		if flag[0] == "--address" || flag[0] == "--admin" {
			flag[1] = withoutPasswords(flag[1:])
		}
	}
	return words
}
