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

// sourceVariable is the environment variable that forces one source, by its name.
const sourceVariable = "PROGRAMS_FROM"

// source is a place that programs come from. It keeps them in a directory of its own in the cache.
type source interface {
	// name is the source's value of sourceVariable.
	name() string
	// offers returns those of the missing programs that fetch can get.
	offers(missing []string) []string
	// fetch puts programs into the cache.
	fetch(names []string) error
	// path returns the file that a program has in the cache, or will have. It is empty for a program that the source never has.
	path(name string) string
	// version returns the version of a program in the cache.
	version(name string) string
}

// provider finds programs. Each comes from the first of these places that has it: the user's environment, the cache,
// and the sources in their order. The wanted programs of one group come from one source, so that their versions match.
type provider struct {
	// modules is the last source. It has every program, at the pinned version.
	modules source
	// downloads are the sources that are tried before modules.
	downloads []source
	// forced is set if a source was chosen by name. Its failure is then an error, and the user's programs are ignored.
	forced bool
	cache  string
}

// newProvider returns the provider that sourceVariable selects.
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

// force drops all sources but the named one and modules, which builds the programs that the named one does not offer.
// An empty name drops none.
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

// provide returns one directory that has all the named programs, and prints the source and version of each.
// given has the user's own programs, by name.
func (p *provider) provide(names []string, given map[string]string) (string, error) {
	found := map[string]string{}
	missing := func() []string {
		return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return found[name] != "" })
	}
	take := func(s source, note string) {
		cached := slices.DeleteFunc(missing(), func(name string) bool { return !isFile(s.path(name)) })
		for _, set := range wholeGroups(missing(), cached) {
			say("%s %s: from %s%s", strings.Join(set, ", "), s.version(set[0]), s.name(), note)
			for _, name := range set {
				found[name] = s.path(name)
			}
		}
	}

	if !p.forced {
		for _, name := range names {
			if path := given[name]; path != "" {
				say("%s %s: from %s", name, reportedVersion(name, path), path)
				found[name] = path
			}
		}
		// The pinned versions are preferred once they have been built.
		take(p.modules, " (cached)")
		for _, s := range p.downloads {
			take(s, " (cached)")
		}
	}
	for _, s := range p.sources() {
		take(s, " (cached)")
		offered := slices.Concat(wholeGroups(missing(), s.offers(missing()))...)
		if len(offered) == 0 {
			continue
		}
		err := s.fetch(offered)
		if err != nil && (p.forced || s == p.modules) {
			return "", fmt.Errorf("getting programs from %s: %w", s.name(), err)
		}
		if err != nil {
			say("skipping %s: %v", s.name(), err)
		}
		take(s, "")
	}
	return p.gather(found)
}

// wholeGroups returns the wanted programs of each group for which all of them are available.
func wholeGroups(wanted, available []string) [][]string {
	var sets [][]string
	for _, g := range groups {
		set := slices.DeleteFunc(sortedKeys(g.Bins), func(name string) bool { return !slices.Contains(wanted, name) })
		lacking := slices.ContainsFunc(set, func(name string) bool { return !slices.Contains(available, name) })
		if len(set) > 0 && !lacking {
			sets = append(sets, set)
		}
	}
	return sets
}

// gather returns a directory with the programs at these paths: their own if they share one, or else one with links.
// The links of a directory never change, so a running cluster keeps its programs.
func (p *provider) gather(paths map[string]string) (string, error) {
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

// givenPrograms returns the paths of the programs that KUBEBUILDER_ASSETS and HELM name.
func givenPrograms() (map[string]string, error) {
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
