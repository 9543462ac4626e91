package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
)

func summaryCommand(args []string) error {
	flags := flag.NewFlagSet("summary", flag.ExitOnError)
	variables := flags.String("variables", "", "variables of make that belong into the command that repeats a test")
	_ = flags.Parse(args)
	var results []result
	for _, file := range flags.Args() {
		output, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		results = append(results, parseResults(output)...)
	}
	summarize(os.Stdout, results, *variables)
	return nil
}

// summarize prints each failure, the number of tests by outcome, and why tests were skipped. The numbers include subtests.
func summarize(out io.Writer, results []result, variables string) {
	outcomes := map[string]int{}
	needHigherLevel := 0
	for _, r := range results {
		outcomes[r.outcome]++
		if r.outcome == failed && !r.isSubtest() {
			fmt.Fprintf(out, "FAIL %s\n%s\n", strings.TrimSpace(r.dir+" "+r.test), describeFailure(r, variables))
		}
		if r.outcome == skipped && strings.Contains(r.output, "LEVEL=") {
			needHigherLevel++
		}
	}
	fmt.Fprintf(out, "%d tests passed, %d failed, %d skipped.\n", outcomes[passed], outcomes[failed], outcomes[skipped])
	if outcomes[skipped] > 0 {
		fmt.Fprintf(out, "Of those skipped, %d are slow, and run with LEVEL=gate or LEVEL=long; %d need another machine, tool or target, which bin/test-results names.\n",
			needHigherLevel, outcomes[skipped]-needHigherLevel)
	}
}
