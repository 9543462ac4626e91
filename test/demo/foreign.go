package demo

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// requiredPermissions lists the permissions that the demonstration needs in an existing cluster, as verb and resource.
var requiredPermissions = [][]string{
	{"create", "namespaces"},
	{"create", "customresourcedefinitions.apiextensions.k8s.io"},
	{"create", "clusterroles.rbac.authorization.k8s.io"},
	{"create", "clusterrolebindings.rbac.authorization.k8s.io"},
	{"create", "pods/exec"},
}

// mayInstall asks the cluster for every permission that is needed, before anything is changed.
func (d *Demo) mayInstall(ctx context.Context) error {
	var missing []string
	for _, n := range requiredPermissions {
		// If the permission is missing, kubectl prints "no" and exits with an error.
		if answer, err := d.Cluster.Kubectl(ctx, "auth", "can-i", n[0], n[1], "--all-namespaces"); strings.TrimSpace(answer) != "yes" {
			if err != nil && strings.TrimSpace(answer) != "no" {
				return err
			}
			missing = append(missing, n[0]+" "+n[1])
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("the user of %s may not %s in this cluster: use one with the role cluster-admin", d.Cluster.Kubeconfig, strings.Join(missing, ", nor "))
	}
	return nil
}

// Push uploads the images to the registry that their names begin with, with the credentials that
// `docker login` keeps (~/.docker/config.json) when there are any.
func (i *Images) Push(ctx context.Context) error {
	for _, image := range i.names() {
		ref, err := name.NewTag(i.ref(image))
		if err != nil {
			return fmt.Errorf("IMAGE_REGISTRY=%s: %w; write a host and a path, such as registry.example.com/wamp", i.Repository, err)
		}
		content, err := tarball.ImageFromPath(i.archive(image), nil)
		if err != nil {
			return fmt.Errorf("reading %s: %w", i.archive(image), err)
		}
		if err := remote.Write(ref, content, remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain)); err != nil {
			return fmt.Errorf("pushing %s: %w; `docker login %s` keeps credentials where they are looked for", ref, err, ref.RegistryStr())
		}
	}
	return nil
}

// provide loads or pushes the images for the nodes. If it can do neither, it prints instructions.
func (d *Demo) provide(ctx context.Context) error {
	if d.Images.Repository == "" {
		loaded, err := d.loadImages(ctx)
		if err == nil && !loaded {
			d.Text(d.needsImages())
		}
		return err
	}
	if err := d.Images.Push(ctx); err != nil {
		return err
	}
	d.Good("pushed the images to %s", d.Images.Repository)
	return nil
}

// minikubeProfile returns the profile of the current context, or "" if minikube has not marked that context as its own.
// The name of such a context is that of the profile, which its user chooses.
func (c *Cluster) minikubeProfile(ctx context.Context) (string, error) {
	out, err := c.Kubectl(ctx, "config", "view", "--minify", "-o",
		"jsonpath={.contexts[0].context.cluster} {.contexts[0].context.extensions[*].extension.provider}")
	words := strings.Fields(out)
	if err != nil || len(words) == 0 || !slices.Contains(words[1:], "minikube.sigs.k8s.io") {
		return "", err
	}
	return words[0], nil
}

// imageLoader returns the command that loads image archives, which follow as arguments, into the nodes of the current context's
// cluster. It is nil unless kind, k3d or minikube has made the cluster, and is in PATH.
func (c *Cluster) imageLoader(ctx context.Context, current string) ([]string, error) {
	profile, err := c.minikubeProfile(ctx)
	if err != nil {
		return nil, err
	}
	var command []string
	maker, cluster, _ := strings.Cut(current, "-")
	switch {
	case profile != "":
		command = []string{"minikube", "image", "load", "--profile", profile}
	case maker == "kind" && cluster != "":
		command = []string{"kind", "load", "image-archive", "--name", cluster}
	case maker == "k3d" && cluster != "":
		command = []string{"k3d", "image", "import", "--cluster", cluster}
	case maker == "minikube":
		command = []string{"minikube", "image", "load", "--profile", current}
	default:
		return nil, nil
	}
	if _, err := exec.LookPath(command[0]); err != nil {
		return nil, nil
	}
	return command, nil
}

// loadImages loads the images into the nodes, and reports false if the cluster has no imageLoader.
func (d *Demo) loadImages(ctx context.Context) (loaded bool, err error) {
	current, err := d.Cluster.Kubectl(ctx, "config", "current-context")
	if err != nil {
		return false, err
	}
	current = strings.TrimSpace(current)
	command, err := d.Cluster.imageLoader(ctx, current)
	if command == nil {
		return false, err
	}
	for _, name := range d.Images.names() {
		command = append(command, d.Images.archive(name))
	}
	if _, err := d.Cluster.run(d.Cluster.Command(ctx, command[0], command[1:]...)); err != nil {
		return false, err
	}
	d.Good("loaded the images into the nodes of %s", current)
	return true, nil
}

// needsImages returns the instructions for nodes that cannot get the images.
func (d *Demo) needsImages() string {
	return fmt.Sprintf(`The nodes have to get the three images. Either name a registry that they pull from, and the
images are pushed there:
  make demo KUBECONFIG=%s IMAGE_REGISTRY=registry.example.com/wamp
or load the archives *.tar of %s into every node:
  kind load image-archive FILE      k3s ctr images import FILE      docker load -i FILE`,
		d.Cluster.Kubeconfig, d.Images.Dir)
}
