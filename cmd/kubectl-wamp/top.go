package main

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/inspect"
	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/internal/terminal"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

func topCommand(p *plugin) *cobra.Command {
	var realm string
	var pattern inspect.Pattern
	every, refreshes := time.Duration(0), 0
	cmd := &cobra.Command{
		Use:   "top CLUSTER [URI | SERVICE]",
		Short: "Watch the calls of declared procedures, or of the callees of one",
		Long: `Shows the calls of each procedure that a WampProcedure declares, over all routers, in the
last 30 seconds. With a URI, it also shows each callee of that procedure, the slowest first.
With the name of a WampService, it shows only the procedures of that service.

  CALLS/S     calls that ended, a second
  ERRORS      the share of them that did not end in a result
  IN FLIGHT   calls that callees work on
  WAITING     calls that wait for a callee, or for its concurrency
  P50, P99    the time that half of the calls, and 99% of them, took at most`,
		Example: `  kubectl wamp top demo
  kubectl wamp top demo com.example.add             # which callee is slow?
  kubectl wamp top demo --count 1 -o json`,
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: p.completeURIsAndServices,
		RunE: func(cmd *cobra.Command, args []string) error {
			if every < 100*time.Millisecond {
				return fmt.Errorf("--every %v: write a duration of at least 100ms", every)
			}
			match, err := pattern.Match()
			if err != nil {
				return err
			}
			s, c, err := p.readLiveClusterWith(cmd, args[0], view.Selection{URI: strings.Join(args[1:], "")})
			if err != nil {
				return err
			}
			var of *view.ProcedureKey
			var service string
			if len(args) == 2 {
				of, service, err = render.FindTopSubject(c, realm, args[1], match)
				if err != nil {
					return err
				}
			}
			figures, err := s.NewStatsReader(cmd.Context(), c)
			if err != nil {
				return err
			}
			defer figures.Close()
			var window render.TopWindow
			tick := time.NewTicker(every)
			defer tick.Stop()
			for seen := 0; ; seen++ {
				now := &render.TopSample{At: time.Now()}
				now.CallStats, now.Errors, err = figures.Read(cmd.Context(), of)
				switch {
				case cmd.Context().Err() != nil:
					return nil
				case err != nil:
					return err
				case len(now.CallStats) == 0:
					for pod, why := range now.Errors {
						return fmt.Errorf("no router has figures; %s: %s", pod, why)
					}
					return errors.New("no router is running")
				}
				top := window.Add(now, of)
				if top != nil {
					clearScreen(cmd.OutOrStdout())
					switch {
					case of != nil:
						top.FillInInstanceNames(figures.Readers().Callees(cmd.Context(), c, *of))
					case service != "":
						top.FilterService(service)
					case realm != "":
						top.FilterRealm(realm)
					}
					if p.output == "yaml" {
						fmt.Fprintln(cmd.OutOrStdout(), "---") // each refresh is a separate YAML document
					}
					if err := p.print(cmd.OutOrStdout(), top); err != nil {
						return err
					}
				}
				if refreshes > 0 && seen >= refreshes {
					return nil
				}
				select {
				case <-cmd.Context().Done():
					return nil
				case <-tick.C:
				}
			}
		},
	}
	p.realmFlag(cmd, &realm, "show only this realm")
	pattern.Flag(cmd)
	cmd.Flags().DurationVar(&every, "every", 2*time.Second, "how often to look")
	cmd.Flags().IntVar(&refreshes, "count", 0, "end after so many looks")
	p.outputFlag(cmd)
	return cmd
}

// clearScreen clears the screen if w is a terminal, and otherwise does nothing.
func clearScreen(w io.Writer) {
	if terminal.IsTerminal(w) {
		fmt.Fprint(w, "\x1b[H\x1b[2J")
	}
}
