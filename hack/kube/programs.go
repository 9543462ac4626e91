package main

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// sourceVariable is the environment variable that forces where programs come from: conda-forge, archives or modules.
const sourceVariable = "PROGRAMS_FROM"

// source is a way to obtain programs such as kube-apiserver, by download or by building them. Each source has its own
// directory in the cache.
type source interface {
	// name returns the value of PROGRAMS_FROM that selects this source.
	name() string
	// offers returns the subset of the missing programs that this source can supply.
	offers(missing []string) []string
	// fetch downloads or builds the named programs into the cache.
	fetch(names []string) error
	// path returns a program's path in the cache, which may not exist yet. It returns "" if the source does not supply the
	// program, and may do so until fetch has succeeded.
	path(name string) string
	// version returns the version of a program in the cache.
	version(name string) string
}

// provider finds programs such as kube-apiserver. It tries the user's own binaries, then the cache, and then each source in
// order. Programs of the same project come from the same source, so that their versions match.
type provider struct {
	// modules builds programs from their Go modules. It is the last resort, and supplies every program at its pinned
	// version.
	modules source
	// downloads are the sources of prebuilt programs, which are tried before building.
	downloads []source
	// forced is true if PROGRAMS_FROM selects a source. A failure of that source is then an error, and the user's own
	// binaries are ignored.
	forced bool
	cache  string
}

// newProvider returns a provider that uses all sources of programs, or the source that PROGRAMS_FROM selects.
func newProvider(l layout) (*provider, error) {
	modules, err := newModuleSource(l)
	if err != nil {
		return nil, err
	}
	kubeVersion := modules.version("kube-apiserver")
	helmVersion := modules.version("helm")
	p := &provider{
		modules: modules,
		downloads: []source{
			newCondaKubernetes(l, kubeVersion, helmVersion),
			newCondaCoreDNS(l, modules.version("coredns")),
			newArchiveSource(l, kubeVersion, helmVersion),
		},
		cache: l.Cache,
	}
	return p, p.force(os.Getenv(sourceVariable))
}

// force removes all download sources except the named one. Programs that it does not supply are still built from their
// modules. If name is empty, force does nothing.
func (p *provider) force(name string) error {
	if name == "" {
		return nil
	}
	var known []string
	for _, s := range p.sources() {
		known = append(known, s.name())
	}
	if !slices.Contains(known, name) {
		return fmt.Errorf("%s is %q; use one of %s, or leave it unset", sourceVariable, name, strings.Join(slices.Compact(known), ", "))
	}
	p.forced = true
	p.downloads = slices.DeleteFunc(p.downloads, func(s source) bool { return s.name() != name })
	return nil
}

func (p *provider) sources() []source { return append(slices.Clone(p.downloads), p.modules) }

// provide returns a directory that contains all the named programs, and prints the source and version of each. given maps
// program names to the paths of the user's own binaries.
func (p *provider) provide(names []string, given map[string]string) (string, error) {
	found := map[string]string{}
	missing := func() []string {
		return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return found[name] != "" })
	}
	useCached := func(s source, note string) {
		cached := slices.DeleteFunc(missing(), func(name string) bool { return !isFile(s.path(name)) })
		for _, set := range fullyAvailableGroups(missing(), cached) {
			logProgress("%s %s: from %s%s", strings.Join(set, ", "), s.version(set[0]), s.name(), note)
			for _, name := range set {
				found[name] = s.path(name)
			}
		}
	}

	if !p.forced {
		for _, name := range names {
			if path := given[name]; path != "" {
				logProgress("%s %s: from %s", name, reportedVersion(name, path), path)
				found[name] = path
			}
		}
		// The pinned versions are preferred once they have been built.
		useCached(p.modules, " (cached)")
		for _, s := range p.downloads {
			useCached(s, " (cached)")
		}
	}
	for _, s := range p.sources() {
		useCached(s, " (cached)")
		offered := slices.Concat(fullyAvailableGroups(missing(), s.offers(missing()))...)
		if len(offered) == 0 {
			continue
		}
		err := s.fetch(offered)
		if err != nil && (p.forced || s == p.modules) {
			return "", fmt.Errorf("getting programs from %s: %w", s.name(), err)
		}
		if err != nil {
			logProgress("skipping %s: %v", s.name(), err)
		}
		useCached(s, "")
	}
	return p.linkIntoOneDir(found)
}

// fullyAvailableGroups divides the wanted programs by the Go module that builds them. It returns only the sets whose programs are all
// available.
func fullyAvailableGroups(wanted, available []string) [][]string {
	var sets [][]string
	for _, g := range buildGroups {
		set := slices.DeleteFunc(sortedKeys(g.Bins), func(name string) bool { return !slices.Contains(wanted, name) })
		lacking := slices.ContainsFunc(set, func(name string) bool { return !slices.Contains(available, name) })
		if len(set) > 0 && !lacking {
			sets = append(sets, set)
		}
	}
	return sets
}

// linkIntoOneDir returns a single directory that contains the programs in paths, which maps names to files. Unless they already
// share one, it creates a directory of symbolic links. Existing links never change, so a running cluster keeps its programs.
func (p *provider) linkIntoOneDir(paths map[string]string) (string, error) {
	dirs := map[string]bool{}
	digest := sha256.New()
	renamed := false
	for _, name := range sortedKeys(paths) {
		dirs[filepath.Dir(paths[name])] = true
		renamed = renamed || filepath.Base(paths[name]) != name
		_, _ = fmt.Fprintln(digest, name, paths[name])
	}
	if len(dirs) == 1 && !renamed {
		return slices.Collect(maps.Keys(dirs))[0], nil
	}
	dir := filepath.Join(p.cache, "links", hex.EncodeToString(digest.Sum(nil))[:12])
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	for name, path := range paths {
		err := os.Symlink(path, filepath.Join(dir, name))
		if err != nil && !errors.Is(err, os.ErrExist) {
			return "", err
		}
	}
	return dir, nil
}

// userPrograms returns the paths of the binaries that the user supplies through $KUBEBUILDER_ASSETS and $HELM, by name.
func userPrograms() (map[string]string, error) {
	given := map[string]string{}
	if assets := os.Getenv("KUBEBUILDER_ASSETS"); assets != "" {
		for _, name := range envtestBins {
			path, err := filepath.Abs(filepath.Join(assets, name))
			if err == nil && isFile(path) {
				given[name] = path
			}
		}
		if len(given) == 0 {
			return nil, fmt.Errorf("KUBEBUILDER_ASSETS is %s, which has none of %s", assets, strings.Join(envtestBins, ", "))
		}
	}
	if helm := os.Getenv("HELM"); helm != "" {
		path, err := exec.LookPath(helm)
		if err != nil {
			return nil, fmt.Errorf("HELM names no program: %w", err)
		}
		given["helm"], err = filepath.Abs(path)
		if err != nil {
			return nil, err
		}
	}
	return given, nil
}

var versionPattern = regexp.MustCompile(`\d+\.\d+\.\d+`)

// reportedVersion returns the version that the program at path prints.
func reportedVersion(name, path string) string {
	args := []string{"--version"}
	switch name {
	case "kubectl":
		args = []string{"version", "--client"}
	case "helm":
		args = []string{"version", "--short"}
	}
	out, err := exec.Command(path, args...).Output()
	version := versionPattern.Find(out)
	if err != nil || version == nil {
		return "(unknown version)"
	}
	return "v" + string(version)
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
