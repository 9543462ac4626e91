package main

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestDefaults(t *testing.T) {
	o, err := parse(nil)
	if err != nil {
		t.Fatal(err)
	}
	if o.leaderElection || !o.metricsSecure || o.metricsAddress != ":8443" || o.probeAddress != ":8081" || o.level() != slog.LevelInfo {
		t.Errorf("default options = %+v, want no leader election, secure metrics at :8443, probes at :8081 and the level info", o)
	}
	if !strings.HasPrefix(o.routerImage, routerRepository+":") {
		t.Errorf("default router image = %q, want a tag of %s", o.routerImage, routerRepository)
	}
}

// The default image's tag is derived from the version in the same way as the tag that a release pushes.
func TestTag(t *testing.T) {
	for version, want := range map[string]string{
		"v1.2.3": "1.2.3", "v1.2.3-4-gabcdef-dirty": "1.2.3-4-gabcdef-dirty", "1.2.3": "1.2.3", "v0.0.0-20260102+dirty": "0.0.0-20260102_dirty",
		"dev": "dev", "vanilla": "vanilla", "v": "v",
	} {
		if have := tag(version); have != want {
			t.Errorf("%s: tag = %s, want %s", version, have, want)
		}
	}
}

func TestFlags(t *testing.T) {
	o, err := parse([]string{"--watch-namespaces=a,b", "--router-image", "r:1", "--leader-elect", "--log-level=debug"})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(o.namespaces, []string{"a", "b"}) || o.routerImage != "r:1" || !o.leaderElection || o.level() != slog.LevelDebug {
		t.Errorf("options = %+v, want the namespaces a and b, the image r:1, leader election and the level debug", o)
	}
}

// An invalid option is rejected with a message that says how to correct it.
func TestRefusals(t *testing.T) {
	for says, args := range map[string][]string{
		"use debug, info or error":        {"--log-level=loud"},
		"set the image of the routers":    {"--router-image="},
		"separate names by single commas": {"--watch-namespaces=a,,b"},
		"all options begin with --":       {"start"},
		"unknown flag":                    {"--metrics"},
	} {
		if _, err := parse(args); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("parse(%v) = %v, want an error with %q", args, err, says)
		}
	}
	if _, err := parse([]string{"--help"}); !errors.Is(err, pflag.ErrHelp) {
		t.Errorf("parse(--help) = %v, want pflag.ErrHelp", err)
	}
}
