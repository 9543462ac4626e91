package contract

import (
	"cmp"
	"slices"
	"strings"
	"testing"
)

// probes are the scenarios in which a test client has to agree with a router. Each is a procedure of programs/probe.py,
// programs/probe.js and goProbe, whose answer describes what it has observed. The service belongs to the tenant acme.
var probes = []struct {
	name, want string
	// byDefault holds, by language, the different answer of a test client without the option realistic. Users' tests rely on
	// these answers.
	byDefault map[string]string
	// except names a language that skips this scenario, because its client lacks the feature.
	except string
}{
	{name: "hook", want: "com.refused"},
	{name: "concurrency", want: "2", byDefault: map[string]string{"python": "5", "javascript": "5", "go": "5"}},
	{name: "canceled_call_ran", want: "false", byDefault: map[string]string{"python": "true", "javascript": "true", "go": "true"}},
	{name: "missing", want: "wamp.error.no_such_procedure, not executed"},
	{name: "passed_on", want: "wamp.error.runtime_error", byDefault: map[string]string{"go": "wamp.error.no_such_procedure"}},
	{name: "session", want: "true", byDefault: map[string]string{"javascript": "false"}, except: "go"},
	{name: "job_reads_own_event", want: "true", byDefault: map[string]string{"javascript": "false"}},
	{name: "handler_gets_own_event", want: "if asked", byDefault: map[string]string{"javascript": "never"}},
	{name: "custom_of_own_event", want: "true", byDefault: map[string]string{"javascript": "false"}},
	{name: "events_of_acme", want: "eligible acme, exclude globex", byDefault: map[string]string{"javascript": "none"}},
}

func TestTestClients(t *testing.T) {
	t.Parallel()
	for _, l := range languages {
		if l.variant {
			continue
		}
		for _, mode := range []string{"router", "realistic", "default"} {
			t.Run(l.name+"/"+mode, func(t *testing.T) {
				t.Parallel()
				var names, want []string
				for _, p := range probes {
					if p.except == l.name {
						continue
					}
					if mode == "default" {
						p.want = cmp.Or(p.byDefault[l.name], p.want)
					}
					names = append(names, p.name)
					want = append(want, p.want)
				}
				if got := runProbes(t, l, mode, names); !slices.Equal(got, want) {
					t.Errorf("answers to the scenarios %q:\ngot  %q\nwant %q", names, got, want)
				}
			})
		}
	}
}

// runProbes returns the answer of each scenario.
func runProbes(t *testing.T, l language, mode string, names []string) []string {
	t.Helper()
	f := newFixture(t)
	if mode == "router" {
		f.start(withTenants)
	}
	if l.name == "go" {
		return runGoProbes(f, mode, names)
	}
	command, env := l.prepare(t)
	last := len(command) - 1
	command[last] = strings.Replace(command[last], "program.", "probe.", 1)
	probe := startProcess(t, "probe", slices.Concat(command, []string{mode}, names), slices.Concat(env, f.settings("probe"), f.logInAs("acme"))...)
	if code := probe.exitCode(); code != 0 {
		t.Errorf("the probe has exited with %d, want status 0", code)
	}
	return strings.Split(strings.TrimSpace(probe.output()), "\n")
}
