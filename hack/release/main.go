// Command release builds all artifacts of a release into a folder. With -push it only uploads the images and the chart from
// that folder. With -check it only compares the version with the chart and the changelog. Package home supplies the
// addresses of the repository and the registry.
//
//	release -version v1.2.3 -out dist -helm HELM -kubectl KUBECTL
//	release -push -out dist -helm HELM
//	release -check -version v1.2.3
//
// The folder contains:
//   - a multi-architecture OCI archive of each image, and the images' digests
//   - archives of kubectl-wamp, wamp and wamp-router for each platform, and a manifest for krew
//   - the wheel and the npm archive of wamp-service
//   - the packaged chart, and crds.yaml and install.yaml for kubectl
//   - a CycloneDX bill of materials for each program, and the dependencies' licenses
//   - the release notes and SHA256SUMS
//
// The output is reproducible, given the same commit and the same versions of Go and helm.
package main

import (
	"context"
	"debug/buildinfo"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/hack/internal/home"
)

// tools lists the programs that are released as downloadable archives.
var tools = []string{"kubectl-wamp", "wamp", "wamp-router"}

var (
	imagePrograms = []string{"wamp-operator", "wamp-router"}
	programs      = append([]string{"wamp-operator"}, tools...)
	architectures = []string{"amd64", "arm64"}
	// toolSystems lists the GOOS values for which the downloadable archives are built.
	toolSystems = []string{"linux", "darwin", "windows"}
)

// systems returns the GOOS values for which a program is built.
func systems(program string) []string {
	var list []string
	if slices.Contains(tools, program) {
		list = slices.Clone(toolSystems)
	}
	if slices.Contains(imagePrograms, program) && !slices.Contains(list, "linux") {
		list = append(list, "linux")
	}
	return list
}

// release holds the version, directories and helper programs of the release that is being built.
type release struct {
	version  string // without the leading v, as in image tags and chart versions
	revision string // the commit's hash
	created  time.Time
	home     home.Home
	changes  string // this version's section of the changelog
	out      string
	temp     string // directory for intermediate files
	helm     string
	kubectl  string
}

func main() {
	var r release
	version := flag.String("version", "", "version to release, such as v1.2.3 (required)")
	flag.StringVar(&r.out, "out", "dist", "folder for the release; what is in it is removed")
	flag.StringVar(&r.helm, "helm", "helm", "the helm program")
	flag.StringVar(&r.kubectl, "kubectl", "kubectl", "the kubectl program")
	systems := flag.String("systems", strings.Join(toolSystems, ","), "systems that kubectl-wamp, wamp and wamp-router are built for")
	pushImages := flag.Bool("push", false, "upload the images and the chart of the release in the folder, and print their digests")
	checkOnly := flag.Bool("check", false, "only check that the chart and the changelog are ready for the version")
	flag.Parse()
	toolSystems = strings.Split(*systems, ",")
	var err error
	r.home, err = home.FromEnvironment()
	switch {
	case err != nil:
	case *checkOnly:
		err = r.check(*version)
	case *pushImages:
		err = push(context.Background(), r.out, os.Stdout)
		if err == nil {
			err = r.pushChart(os.Stdout)
		}
	default:
		err = r.make(*version)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

var versionTagPattern = regexp.MustCompile(`^v[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$`)

func (r *release) make(version string) error {
	if err := r.check(version); err != nil {
		return err
	}
	if err := r.readCommit(); err != nil {
		return err
	}
	if err := os.RemoveAll(r.out); err != nil {
		return err
	}
	if err := os.MkdirAll(r.out, 0o755); err != nil {
		return err
	}
	var err error
	if r.temp, err = os.MkdirTemp("", "release-"); err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(r.temp) }()
	for _, step := range []func() error{r.binaries, r.writeSBOMs, r.licenses, r.assemble} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// assemble creates the remaining artifacts. The binaries and the license file must already exist.
func (r *release) assemble() error {
	for _, step := range []func() error{r.images, r.archives, r.packages, r.krew, r.chart, r.manifests, r.notes, r.sums} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// readCommit sets r.revision and r.created from HEAD. It fails if there are uncommitted changes, because nobody could
// reproduce such a release.
func (r *release) readCommit() error {
	changed, err := output("git", "status", "--porcelain")
	if err != nil {
		return err
	}
	if changed != "" {
		return fmt.Errorf("there are changes that are not committed; a release is made of a commit:\n%s", changed)
	}
	line, err := output("git", "log", "-1", "--format=%H %ct")
	if err != nil {
		return err
	}
	revision, seconds, _ := strings.Cut(line, " ")
	unix, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		return err
	}
	r.revision, r.created = revision, time.Unix(unix, 0).UTC()
	return nil
}

// binaries builds every program for every system and architecture.
func (r *release) binaries() error {
	ldflags := "-ldflags=-s -w -X main.version=v" + r.version + " -X main.routerRepository=" + r.home.Registry + "/wamp-router"
	for _, program := range programs {
		for _, system := range systems(program) {
			for _, arch := range architectures {
				cmd := exec.Command("go", "build", "-trimpath", "-buildvcs=false", ldflags, "-o", r.binary(program, system, arch), "./cmd/"+program)
				// For reproducible binaries, override the shell's Go settings. -buildvcs=false keeps the checkout's Git tags
				// out of them.
				cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+system, "GOARCH="+arch, "GOAMD64=v1", "GOARM64=v8.0", "GOFLAGS=", "GOWORK=off", "GOEXPERIMENT=")
				cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
				if err := cmd.Run(); err != nil {
					return fmt.Errorf("building %s for %s/%s: %w", program, system, arch, err)
				}
			}
		}
	}
	return nil
}

func (r *release) binary(program, system, arch string) string {
	return filepath.Join(r.temp, "bin", system, arch, program)
}

// buildInfos returns the build information of a program's binaries, one for each platform.
func (r *release) buildInfos(program string) (infos []*debug.BuildInfo, err error) {
	for _, system := range systems(program) {
		for _, arch := range architectures {
			info, err := buildinfo.ReadFile(r.binary(program, system, arch))
			if err != nil {
				return nil, err
			}
			infos = append(infos, info)
		}
	}
	return infos, nil
}

// output runs a program and returns its standard output, without the final newline.
func output(name string, args ...string) (string, error) {
	cmd := exec.Command(name, args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", name, strings.Join(args, " "), err)
	}
	return strings.TrimSuffix(string(out), "\n"), nil
}
