package previous

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
)

// Release is a released version.
type Release struct{ Tag, Commit string }

var latest = Release{Tag: Tag, Commit: Commit}

// Releases lists the releases that tests compare with the current source, oldest first. The last entry is the previous release.
var Releases = []Release{
	{Tag: "0.4.0", Commit: "06eabda155fd0b57900603b86972d54f5fb45e92"},
	{Tag: "0.5.0", Commit: "7e3660bfb54469075da71a9449b70c29f89a0a7d"},
	{Tag: "0.6.0", Commit: "59266c52a40a83c8c1936e94052adca7d2678a4a"},
	{Tag: "0.7.0", Commit: "7fde2f0474fa66db299d53f8b836b3b9c5d4c38e"},
	{Tag: "0.8.0", Commit: "f17d5eba3ebc74384b4520aac719a388d8042e39"},
	{Tag: "0.9.0", Commit: "89fe80b3f01a4d9613248af7820a951fbf53e57d"},
	{Tag: "0.10.0", Commit: "b6d27b0e09122a62472a1b3ed25652b3528c326d"},
	{Tag: "0.11.0", Commit: "97a43f3cc5cce6a4f69d054a62a288d862b2692b"},
	{Tag: "0.12.0", Commit: "998c19b4ac5d991cd26b2f84cb2aa0a203bd048f"},
	{Tag: "0.13.0", Commit: "4e8ae9a2e49cf645a139c6280eb5113982851d95"},
	latest,
}

// Find returns the release with a tag, such as 0.5.0.
func Find(tag string) (Release, error) {
	var tags []string
	for _, r := range Releases {
		if r.Tag == tag {
			return r, nil
		}
		tags = append(tags, r.Tag)
	}
	return Release{}, fmt.Errorf("%q is not one of the releases %s", tag, strings.Join(tags, ", "))
}

// Program builds the release's cmd/NAME unless it is cached, and returns the binary's path.
func (r Release) Program(ctx context.Context, repo, name string) (string, error) {
	dir, err := r.cachedDir(ctx, repo, name, func(src, out string) error {
		return run(ctx, src, "go", "build", "-trimpath", "-o", filepath.Join(out, name), "./cmd/"+name)
	})
	if err != nil {
		return "", fmt.Errorf("building %s of release %s: %w", name, r.Tag, err)
	}
	return filepath.Join(dir, name), nil
}
