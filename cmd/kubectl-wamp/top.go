package main

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/printable"
	"github.com/wamp-operator/wamp-operator/cmd/internal/report"
	"github.com/wamp-operator/wamp-operator/cmd/internal/verbs"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// topWindow is the time that rates and durations are about, once the command has run for that long.
const topWindow = 30 * time.Second

func topCommand(p *plugin) *cobra.Command {
	var realm, pattern string
	every, looks := time.Duration(0), 0
	cmd := &cobra.Command{
		Use:   "top CLUSTER [URI]",
		Short: "Watch the calls of declared procedures, or of the callees of one",
		Long: `Shows the calls of each procedure that a WampProcedure declares, over all routers, in the
last 30 seconds. With a URI, it also shows each callee of that procedure, the slowest first.

  CALLS/S     calls that ended, a second
  ERRORS      the share of them that did not end in a result
  IN FLIGHT   calls that callees work on
  WAITING     calls that wait for a callee, or for its concurrency
  P50, P99    the time that half of the calls, and 99% of them, took at most`,
		Example: `  kubectl wamp top demo
  kubectl wamp top demo com.example.add             # which callee is slow?
  kubectl wamp top demo --count 1 -o json`,
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: p.completeURIs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if every < 100*time.Millisecond {
				return fmt.Errorf("--every %v: write a duration of at least 100ms", every)
			}
			match, err := matchOf(pattern)
			if err != nil {
				return err
			}
			s, c, err := p.heard(cmd, args[0])
			if err != nil {
				return err
			}
			var of *snapshot.ProcedureKey
			if len(args) == 2 {
				key, err := report.Choose(c, realm, args[1], match)
				if err != nil {
					return err
				}
				if !report.Declared(c, key) {
					return fmt.Errorf("%s is not declared, and routers count only the calls of declared procedures: create a WampProcedure for it", args[1])
				}
				of = &key
			}
			figures, err := s.Figures(cmd.Context(), c)
			if err != nil {
				return err
			}
			defer figures.Close()
			var samples []*report.TopSample
			tick := time.NewTicker(every)
			defer tick.Stop()
			for seen := 0; ; seen++ {
				now := &report.TopSample{At: time.Now()}
				now.Figures, now.Trouble, err = figures.Read(cmd.Context(), of)
				switch {
				case cmd.Context().Err() != nil:
					return nil
				case err != nil:
					return err
				case len(now.Figures) == 0:
					for pod, why := range now.Trouble {
						return fmt.Errorf("no router has figures; %s: %s", pod, why)
					}
					return errors.New("no router is running")
				}
				for len(samples) > 1 && now.At.Sub(samples[1].At) >= topWindow {
					samples = samples[1:]
				}
				if seen > 0 {
					clearScreen(cmd.OutOrStdout())
					top := report.NewTop(samples[0], now, of)
					if of == nil && realm != "" {
						top.Only(realm)
					}
					if err := p.print(cmd.OutOrStdout(), top); err != nil {
						return err
					}
				}
				if samples = append(samples, now); looks > 0 && seen >= looks {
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
	cmd.Flags().StringVar(&pattern, "pattern", "", "how the URI is matched: exact, prefix or wildcard")
	verbs.CompleteFlag(cmd, "pattern", "exact", "prefix", "wildcard")
	cmd.Flags().DurationVar(&every, "every", 2*time.Second, "how often to look")
	cmd.Flags().IntVar(&looks, "count", 0, "end after so many looks")
	p.outputFlag(cmd)
	return cmd
}

func matchOf(pattern string) (v1alpha1.MatchPolicy, error) {
	switch match := v1alpha1.MatchPolicy(pattern); match {
	case "", v1alpha1.MatchExact, v1alpha1.MatchPrefix, v1alpha1.MatchWildcard:
		return match, nil
	}
	return "", fmt.Errorf("--pattern %q: write exact, prefix or wildcard", pattern)
}

// clearScreen empties the screen of a terminal. Other output is continued.
func clearScreen(w io.Writer) {
	if printable.IsTerminal(w) {
		fmt.Fprint(w, "\x1b[H\x1b[2J")
	}
}
