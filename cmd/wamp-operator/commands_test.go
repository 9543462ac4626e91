package main

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/controllers"
)

// The subcommands accept the names and flags that the chart's Job and test pod use, and reject malformed arguments.
func TestCommands(t *testing.T) {
	flags := map[string]string{"apply": "configmap", "check": "deployment"}
	for _, k := range commands {
		object, timeout, err := k.parse([]string{"--" + flags[k.name] + "=ns/it", "--timeout=3s"})
		if err != nil || object.Namespace != "ns" || object.Name != "it" || timeout != 3*time.Second {
			t.Errorf("%s: parse = %v, %s, %v; want ns/it, 3s, nil", k.name, object, timeout, err)
		}
		for says, args := range map[string][]string{
			"does not have the form NAMESPACE/NAME":        nil,
			"\"it\" does not have the form NAMESPACE/NAME": {"--" + flags[k.name] + "=it"},
			"all options begin with --":                    {"now"},
			"unknown flag: --watch":                        {"--watch"},
			"\"a/b/c\" does not have the form":             {"--" + flags[k.name] + "=a/b/c"},
		} {
			if _, _, err := k.parse(args); err == nil || !strings.Contains(err.Error(), says) {
				t.Errorf("%s: parse(%v) = %v, want an error with %q", k.name, args, err, says)
			}
		}
	}
}

// The chart's Job does not retry after the exit status for a permanent error.
func TestStatusOfChart(t *testing.T) {
	template, err := os.ReadFile("../../charts/wamp-operator/templates/cluster.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(template), "values: ["+strconv.Itoa(refusedStatus)+"]") {
		t.Errorf("the chart's Job has no rule for the exit status %d", refusedStatus)
	}
}

// The role of the chart's test pod allows reading the operator's leader election Lease.
func TestLeaseOfChart(t *testing.T) {
	template, err := os.ReadFile("../../charts/wamp-operator/templates/tests/check.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(template), "resourceNames: ["+controllers.LeaseName+"]") {
		t.Errorf("the role of helm test does not name the lease %s", controllers.LeaseName)
	}
}
