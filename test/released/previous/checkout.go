package previous

import (
	"context"
	"fmt"
	"os"
)

// Checkout returns a directory with all files of the previous release. Callers must not write there.
func Checkout(ctx context.Context, repo string) (string, error) {
	return latest.Checkout(ctx, repo)
}

// Checkout returns a directory with all files of the release. Callers must not write there.
func (r Release) Checkout(ctx context.Context, repo string) (string, error) {
	dir, err := r.cachedDir(ctx, repo, "checkout", func(src, out string) error {
		if err := os.Remove(out); err != nil {
			return err
		}
		return os.Rename(src, out)
	})
	if err != nil {
		return "", fmt.Errorf("unpacking release %s: %w", r.Tag, err)
	}
	return dir, nil
}
