// Command day runs simulated days of operating examples/shop in parallel, and prints a table of results for each. See
// package day and `make day`.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/wamp-operator/wamp-operator/test/day"
)

var (
	repo     = flag.String("repo", ".", "the root of the repository")
	bin      = flag.String("bin", "bin", "the folder with wamp-router and wamp")
	python   = flag.String("python", "/usr/bin/python3", "a Python that has Autobahn")
	seeds    = flag.Uint64("seeds", 1, "the number of seeds")
	first    = flag.Uint64("first", 1, "the first seed")
	settings = flag.String("settings", "", "default or production; empty for a day with each")
	steps    = flag.String("steps", "", "scenarios, separated by commas; empty for all: "+strings.Join(day.Scenarios(), ","))
	old      = flag.String("previous", "", "what is taken from the previous release: routers, packages or all. "+
		"With compare, each mixture runs, and only has to fail no more calls than the previous release")
	parallel = flag.Int("parallel", 8, "the number of days at once")
	timed    = flag.Bool("timed", true, "also judge how long take-overs and stops take")
	reports  = flag.Bool("reports", true, "also compare with wamp status, wamp events and the page; never with -previous")
	keep     = flag.Bool("keep", false, "keep the logs of days that pass")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := runAll(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "day:", err)
		os.Exit(1)
	}
}

func runAll(ctx context.Context) error {
	scenarios, err1 := choose("-steps", *steps, day.Scenarios())
	allSettings, err2 := choose("-settings", *settings, []string{string(day.Default), string(day.Production)})
	mixtures, err3 := chooseMixtures(*old)
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	if *seeds < 1 || *parallel < 1 {
		return errors.New("-seeds and -parallel must be at least 1")
	}
	dir, err := os.MkdirTemp("", "day-")
	if err != nil {
		return err
	}
	defer func() {
		_ = os.RemoveAll(filepath.Join(dir, "packages"))
		// Remove fails, as intended, if the directory still holds logs.
		_ = os.Remove(dir)
	}()
	var runs []*run
	for _, m := range mixtures {
		programs, err := m.build(ctx, filepath.Join(dir, "packages"))
		if err != nil {
			return err
		}
		for seed := *first; seed < *first+*seeds; seed++ {
			for _, s := range allSettings {
				runs = append(runs, &run{mixture: m, options: day.Options{
					Programs: programs, Settings: day.Settings(s), Seed: seed, Scenarios: scenarios, Timed: *timed,
					Reports: *reports && *old == "",
					Dir:     filepath.Join(dir, fmt.Sprintf("%d-%s-%s", seed, s, m.name)),
				}})
			}
		}
	}
	fmt.Printf("Running %d days, with logs in %s\n", len(runs), dir)
	perform(ctx, runs)
	if *old == compare {
		findRegressions(ctx, runs)
	}
	return conclude(runs)
}

// choose returns the items of a flag's list, or all if the list is empty.
func choose(flagName, list string, all []string) ([]string, error) {
	if list == "" {
		return all, nil
	}
	chosen := strings.Split(list, ",")
	for _, item := range chosen {
		if !slices.Contains(all, item) {
			return nil, fmt.Errorf("%s: %q is not one of %s", flagName, item, strings.Join(all, ", "))
		}
	}
	return chosen, nil
}
