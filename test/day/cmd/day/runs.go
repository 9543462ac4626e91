package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/wamp-operator/wamp-operator/test/day"
)

// run holds the options and results of one call of day.Run.
type run struct {
	mixture mixture
	options day.Options
	rows    []day.Row
	err     error
	// regressions are set only with -previous compare.
	regressions []day.Regression
}

func (r *run) String() string {
	return fmt.Sprintf("seed %d, %s settings, %s", r.options.Seed, r.options.Settings, r.mixture.name)
}

// perform executes the runs in parallel. A single run prints each row at once, whereas several runs each print their table
// when they end.
func perform(ctx context.Context, runs []*run) {
	var all sync.WaitGroup
	slots := make(chan struct{}, *parallel)
	for _, r := range runs {
		slots <- struct{}{}
		all.Go(func() {
			defer func() { <-slots }()
			r.perform(ctx, len(runs) == 1)
		})
	}
	all.Wait()
}

func (r *run) perform(ctx context.Context, live bool) {
	var table strings.Builder
	show := func(text string) {
		table.WriteString(text)
		if live {
			fmt.Print(text)
		}
		// This file shows the progress of the run. The error can be ignored, because Run reports an unwritable folder.
		_ = os.WriteFile(filepath.Join(r.options.Dir, "table.md"), []byte(table.String()), 0o600)
	}
	r.options.Report = func(row day.Row) {
		r.rows = append(r.rows, row)
		show(row.String())
	}
	r.err = os.Mkdir(r.options.Dir, 0o700)
	if r.err != nil {
		return
	}
	show(fmt.Sprintf("\n%v\n\n%s", r, day.Heading()))
	r.err = day.Run(ctx, r.options)
	if !live {
		fmt.Print(table.String())
	}
}

// failures returns the reasons why the run has failed, or nil if it has passed.
func (r *run) failures() []string {
	var found []string
	if r.err != nil {
		found = append(found, r.err.Error())
	}
	if *old == compare {
		for _, regression := range r.regressions {
			found = append(found, regression.String())
		}
		return found
	}
	for _, row := range r.rows {
		if len(row.Violations) > 0 {
			found = append(found, row.Step)
		}
	}
	return found
}

// conclude prints the failed runs, and deletes the logs of the successful ones.
func conclude(runs []*run) error {
	fmt.Println()
	failed := 0
	for _, r := range runs {
		failures := r.failures()
		if len(failures) > 0 {
			failed++
			fmt.Printf("FAILED: %v; logs in %s\n    %s\n", r, r.options.Dir, strings.Join(failures, "\n    "))
		} else if !*keep {
			// Ignore the error, because a leftover temporary directory does no harm.
			_ = os.RemoveAll(r.options.Dir)
		}
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d days failed", failed, len(runs))
	}
	fmt.Printf("%d of %d days passed\n", len(runs), len(runs))
	return nil
}
