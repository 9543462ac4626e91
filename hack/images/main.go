// Command images builds container images from Go programs or finished static binaries, without
// Docker and without a registry.
//
//	images -out DIR [-repo ghcr.io/wamp-operator] [-tag dev[,TAG...]] NAME=SOURCE[,SOURCE...]...
//
// Each NAME becomes DIR/NAME.tar, an archive of REPO/NAME:TAG for `ctr images import` or `docker load`. The image gets one
// name for each tag. A SOURCE is a static binary, or the directory of a main package, which is built in its own module with
// cgo off. Each program is installed in /usr/local/bin under its base name, and the first is the entrypoint.
package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/hack/images/archive"
)

func main() {
	out := flag.String("out", "", "directory for the archives (required)")
	repo := flag.String("repo", "ghcr.io/wamp-operator", "prefix of the image names")
	tags := flag.String("tag", "dev", "tag of the image names; several with commas between them")
	version := flag.String("version", "", "version that the programs tell (main.version); what Go knows of the source when empty")
	arch := flag.String("arch", runtime.GOARCH, "architecture of the images, as in GOARCH")
	flag.Parse()
	if *out == "" || flag.NArg() == 0 {
		fmt.Fprintln(os.Stderr, "usage: images -out DIR [-repo PREFIX] [-tag TAG[,TAG...]] [-version VERSION] [-arch ARCH] NAME=SOURCE[,SOURCE...]...")
		os.Exit(2)
	}
	if err := os.MkdirAll(*out, 0o755); err != nil {
		fmt.Fprintln(os.Stderr, "images:", err)
		os.Exit(1)
	}
	for _, arg := range flag.Args() {
		if err := build(*out, *repo, *tags, *version, *arch, arg); err != nil {
			fmt.Fprintln(os.Stderr, "images:", err)
			os.Exit(1)
		}
	}
}

func build(out, repo, tags, version, arch, arg string) error {
	name, sources, ok := strings.Cut(arg, "=")
	if !ok || name == "" || sources == "" {
		return fmt.Errorf("argument %q: write NAME=SOURCE, such as wamp-router=./cmd/wamp-router", arg)
	}
	var refs []string
	for tag := range strings.SplitSeq(tags, ",") {
		if ref := repo + "/" + name + ":" + tag; !slices.Contains(refs, ref) {
			refs = append(refs, ref)
		}
	}
	img := archive.Image{Ref: refs[0], Aliases: refs[1:], Arch: arch, Files: map[string]string{}}
	for src := range strings.SplitSeq(sources, ",") {
		bin, err := binary(filepath.Join(out, "bin"), src, version, arch)
		if err != nil {
			return fmt.Errorf("image %s: %w", name, err)
		}
		dst := "/usr/local/bin/" + filepath.Base(bin)
		img.Files[dst] = bin
		if img.Entrypoint == nil {
			img.Entrypoint = []string{dst}
		}
	}

	// Replace the archive atomically, so that a concurrent reader never sees a partial file.
	file := filepath.Join(out, name+".tar")
	tmp, err := os.CreateTemp(out, name+".*.tmp")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(tmp.Name()) }()
	if err := archive.Write(tmp, img); err != nil {
		return err
	}
	if err := tmp.Chmod(0o644); err != nil {
		return err
	}
	if err := tmp.Close(); err != nil {
		return err
	}
	if err := os.Rename(tmp.Name(), file); err != nil {
		return err
	}
	fmt.Printf("%s  %s\n", strings.Join(refs, " "), file)
	return nil
}

// binary returns the path of a static binary for source, compiling it when source is a directory.
func binary(binDir, source, version, arch string) (string, error) {
	info, err := os.Stat(source)
	if err != nil {
		return "", err
	}
	if !info.IsDir() {
		return source, nil
	}
	abs, err := filepath.Abs(source)
	if err != nil {
		return "", err
	}
	bin, err := filepath.Abs(filepath.Join(binDir, filepath.Base(abs)))
	if err != nil {
		return "", err
	}
	cmd := exec.Command("go", "build", "-trimpath", "-ldflags="+strings.TrimSpace("-s -w "+versionFlag(version)), "-o", bin, ".")
	cmd.Dir = abs
	// GOGC trades the compiler's memory for processor time.
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+arch, "GOGC=400")
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("building %s: %w", source, err)
	}
	return bin, nil
}

// versionFlag returns the linker flag that sets main.version, or "" if version is empty.
func versionFlag(version string) string {
	if version == "" {
		return ""
	}
	return "-X main.version=" + version
}
