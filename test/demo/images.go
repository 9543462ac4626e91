package demo

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// Images are the three images of the demonstration: operator, routers, and the WAMP application.
type Images struct {
	// Repository is the prefix of the image names. If it is empty, the chart's default is used.
	Repository string
	// Dir is where the archives are written.
	Dir string
	// Extra are further images that Deploy provides with the tag dev, each as NAME=SOURCE.
	Extra []string

	// deployed is true for the images of Deploy. They omit the application, and have their digest in their tag, because nodes do not
	// pull the same tag again.
	deployed bool
	arch     string // the target architecture, or empty for this machine's
	tag      string
	digest   string // a hash of all archives, which changes whenever a program does
}

const chartRepository = "ghcr.io/wamp-operator"

// imageSources holds the NAME=SOURCE arguments for hack/images. imageNames lists the same names.
var imageSources = []string{"wamp-operator=./cmd/wamp-operator", "wamp-router=./cmd/wamp-router", "wamp-demo=./test/demo/cmd/wamp-demo"}

var imageNames = []string{"wamp-operator", "wamp-router", "wamp-demo"}

func (i *Images) names() []string {
	names := slices.Clone(i.ownNames())
	for _, extra := range i.Extra {
		name, _, _ := strings.Cut(extra, "=")
		names = append(names, name)
	}
	return names
}

// ownNames returns the names of the standard images, excluding those in Extra.
func (i *Images) ownNames() []string {
	if i.deployed {
		return imageNames[:2]
	}
	return imageNames
}

func (i *Images) repository() string {
	if i.Repository == "" {
		return chartRepository
	}
	return i.Repository
}

// Router is the image of the routers, under the tag that the chart asks for.
func (i *Images) Router() string { return i.ref("wamp-router") }

// Demo is the image of the WAMP application.
func (i *Images) Demo() string { return i.ref("wamp-demo") }

func (i *Images) ref(name string) string {
	if !slices.Contains(i.ownNames(), name) {
		return i.repository() + "/" + name + ":dev"
	}
	return i.repository() + "/" + name + ":" + i.tag
}

func (i *Images) archive(name string) string { return filepath.Join(i.Dir, name+".tar") }

// values returns the helm arguments that select the images. There are none if the images have the chart's default names.
func (i *Images) values() (helmArgs []string) {
	if i.deployed {
		for n, key := range []string{"image", "router.image"} {
			helmArgs = append(helmArgs, "--set", key+".repository="+i.repository()+"/"+imageNames[n], "--set", key+".tag="+i.tag, "--set", key+".digest=")
		}
		return helmArgs
	}
	if i.repository() == chartRepository {
		return nil
	}
	return []string{
		"--reset-then-reuse-values",
		"--set", "image.repository=" + i.repository() + "/wamp-operator",
		"--set", "router.image.repository=" + i.repository() + "/wamp-router",
	}
}

var appVersion = regexp.MustCompile(`(?m)^appVersion:\s*"?([^"\s]+)`)

// Build writes the image archives, tagged with the chart's default tag.
func (i *Images) Build(ctx context.Context, c *Cluster, progress io.Writer) error {
	chart, err := os.ReadFile(filepath.Join(c.Repo, "charts/wamp-operator/Chart.yaml"))
	if err != nil {
		return err
	}
	version := appVersion.FindSubmatch(chart)
	if version == nil {
		return fmt.Errorf("charts/wamp-operator/Chart.yaml has no appVersion")
	}
	i.tag = string(version[1])
	if err := i.build(ctx, c, progress, i.tag+",dev"); err != nil || !i.deployed {
		return err
	}
	if len(i.Extra) > 0 {
		if err := i.write(ctx, c, progress, "dev", i.Extra); err != nil {
			return err
		}
	}
	i.tag += "-dev." + i.digest
	return i.build(ctx, c, progress, i.tag)
}

// write writes an archive for each source. The programs report i.tag as their version.
func (i *Images) write(ctx context.Context, c *Cluster, progress io.Writer, tags string, sources []string) error {
	args := []string{"run", "./hack/images", "-out", i.Dir, "-repo", i.repository(), "-version", "v" + i.tag, "-tag", tags, "-arch", cmp.Or(i.arch, runtime.GOARCH)}
	build := c.Command(ctx, "go", append(args, sources...)...)
	build.Stdout, build.Stderr = io.Discard, progress
	if err := build.Run(); err != nil {
		return fmt.Errorf("building images: %w", err)
	}
	return nil
}

// build writes the archives of ownNames, and sets their digest.
func (i *Images) build(ctx context.Context, c *Cluster, progress io.Writer, tags string) error {
	if err := i.write(ctx, c, progress, tags, imageSources[:len(i.ownNames())]); err != nil {
		return err
	}
	sum := sha256.New()
	for _, name := range i.ownNames() {
		f, err := os.Open(i.archive(name))
		if err != nil {
			return err
		}
		_, err = io.Copy(sum, f)
		_ = f.Close()
		if err != nil {
			return err
		}
	}
	i.digest = hex.EncodeToString(sum.Sum(nil))[:16]
	return nil
}

// BuildRouter makes an archive of the routers' image under another tag, from the program that Build has compiled.
func (i *Images) BuildRouter(ctx context.Context, c *Cluster, tag string) (ref, archive string, err error) {
	dir := filepath.Join(i.Dir, tag)
	build := c.Command(ctx, "go", "run", "./hack/images", "-out", dir, "-repo", i.repository(), "-tag", tag, "wamp-router="+filepath.Join(i.Dir, "bin", "wamp-router"))
	if _, err := c.run(build); err != nil {
		return "", "", fmt.Errorf("building the router's image as %s: %w", tag, err)
	}
	return i.repository() + "/wamp-router:" + tag, filepath.Join(dir, "wamp-router.tar"), nil
}

// Load imports the images into the nodes of the local cluster.
func (i *Images) Load(ctx context.Context, c *Cluster, progress io.Writer) error {
	args := []string{"load"}
	for _, name := range i.names() {
		args = append(args, i.archive(name))
	}
	load := c.Command(ctx, c.Tool, args...)
	load.Stdout, load.Stderr = io.Discard, progress
	if err := load.Run(); err != nil {
		return fmt.Errorf("loading images: %w", err)
	}
	return nil
}
