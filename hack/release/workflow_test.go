package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

const workflowFile = "../../.github/workflows/release.yml"

type step struct{ Run string }

type job struct {
	Needs    []string
	If, Uses string
	Steps    []step
}

func readJobs(t *testing.T) map[string]job {
	t.Helper()
	data, err := os.ReadFile(workflowFile)
	must.Succeed(t, err)
	if strings.Contains(string(data), "ghcr.io/") {
		t.Error("the workflow names the registry of an owner")
	}
	var workflow struct{ Jobs map[string]job }
	must.Succeed(t, yaml.Unmarshal(data, &workflow))
	return workflow.Jobs
}

func TestNothingIsPublishedBeforeTheGate(t *testing.T) {
	jobs := readJobs(t)
	for name, needed := range map[string]string{"gate": "tag", "build": "gate", "publish": "build", "pypi": "publish", "npm": "publish"} {
		if !slices.Contains(jobs[name].Needs, needed) {
			t.Errorf("the job %s does not wait for %s", name, needed)
		}
	}
	if jobs["gate"].Uses != "./.github/workflows/ci.yml" || !strings.Contains(jobs["pypi"].If, "vars.") || !strings.Contains(jobs["npm"].If, "vars.") {
		t.Errorf("the gate is %q, and the packages are published if %q and %q; want ci.yml, and conditions on repository variables", jobs["gate"].Uses, jobs["pypi"].If, jobs["npm"].If)
	}
}

func TestVulnerabilitiesAreCheckedBeforeTheGateAndEachNight(t *testing.T) {
	check := step{Run: "make vulncheck"}
	if !slices.Contains(readJobs(t)["tag"].Steps, check) {
		t.Errorf("the first job of a release does not run %s", check.Run)
	}
	data, err := os.ReadFile("../../.github/workflows/nightly.yml")
	must.Succeed(t, err)
	var nightly struct{ Jobs map[string]job }
	must.Succeed(t, yaml.Unmarshal(data, &nightly))
	if !slices.Contains(nightly.Jobs["vulncheck"].Steps, check) {
		t.Errorf("the nightly workflow does not run %s", check.Run)
	}
}

// Each action is pinned to the same commit in all workflows, so that ordinary runs test the versions that a release will use.
func TestEachActionIsPinnedToOneCommit(t *testing.T) {
	files, err := filepath.Glob("../../.github/workflows/*.yml")
	must.Succeed(t, err)
	use := regexp.MustCompile(`uses: (\S+)@(.*)`)
	commit := regexp.MustCompile(`^[0-9a-f]{40} # v[\d.]+$`)
	pins := map[string]string{}
	for _, file := range append(files, "../../.github/actions/setup/action.yml") {
		data, err := os.ReadFile(file)
		must.Succeed(t, err)
		for _, found := range use.FindAllStringSubmatch(string(data), -1) {
			action := found[1]
			pin := found[2]
			if other, seen := pins[action]; !commit.MatchString(pin) || seen && other != pin {
				t.Errorf("%s uses %s at %q, want a commit with its version; another use has %q", file, action, pin, other)
			}
			pins[action] = pin
		}
	}
}

// The workflow publishes no release while an image or the chart is private. It prints where to make the package public, and waits.
func TestPrivatePackages(t *testing.T) {
	steps := readJobs(t)["publish"].Steps
	check := slices.IndexFunc(steps, func(s step) bool { return strings.Contains(s.Run, "--no-creds") })
	publish := slices.IndexFunc(steps, func(s step) bool { return strings.Contains(s.Run, "gh release create") })
	if check < 0 || check > publish {
		t.Fatalf("step %d checks whether everybody can pull, step %d publishes; want the check first", check, publish)
	}
	for _, test := range []struct {
		private, says string
		// opened makes the package public while the workflow waits for the first time. fails is whether the step must fail.
		opened, fails bool
	}{
		{private: "nothing"},
		{private: "/wamp-router:1.2.3", says: "team/routers/pkgs/container/wamp-router", opened: true},
		{private: "/charts/wamp-operator:1.2.3", says: "team/routers/pkgs/container/charts%2Fwamp-operator", fails: true},
	} {
		bin := t.TempDir()
		skopeo := filepath.Join(bin, "skopeo")
		must.Succeed(t, os.WriteFile(skopeo, []byte("#!/bin/sh\ncase \"$*\" in *"+test.private+") exit 1;; esac\n"), 0o700))
		sleep := "sleep() { :; }\n"
		if test.opened {
			sleep = "sleep() { echo '#!/bin/sh' >" + skopeo + "; }\n"
		}
		command := exec.CommandContext(t.Context(), "bash", "-e", "-c", sleep+steps[check].Run)
		command.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "GITHUB_REF_NAME=v1.2.3", "GITHUB_REPOSITORY=team/routers", "REGISTRY=example.com/team")
		out, err := command.CombinedOutput()
		if (err != nil) != test.fails || !strings.Contains(string(out), test.says) || strings.Count(string(out), "::warning::") > 1 {
			t.Errorf("%s is private: the step returned %v, want failure = %t, the text %q and at most one warning:\n%s", test.private, err, test.fails, test.says, out)
		}
	}
}
