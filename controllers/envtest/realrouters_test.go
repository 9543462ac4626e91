package envtest

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/router"
	routerconfig "github.com/wamp-operator/wamp-operator/router/config"
)

// mountRoot is the directory below which a router pod mounts all its volumes.
const mountRoot = "/etc/wamp/"

// realRouters are the pods of a WampCluster, with routers that run in the test's process.
type realRouters struct {
	fx  *fixture
	pod corev1.PodSpec
	// root is the temporary directory that serves as the pods' root directory.
	root    string
	routers []*router.Router
}

// startRealRouters starts a router for each pod of the StatefulSet, with the files that the pod would mount. Only the
// addresses differ from those in Kubernetes: the routers use free ports of the loopback interface.
func (fx *fixture) startRealRouters(cluster string) *realRouters {
	fx.t.Helper()
	set := &appsv1.StatefulSet{}
	fx.Eventually(func() error { return admin.Get(fx.ctx, fx.key(cluster), set) }).Should(Succeed())
	pods := &realRouters{fx: fx, pod: set.Spec.Template.Spec, root: fx.t.TempDir()}
	fx.Eventually(pods.mount).Should(Succeed())

	const free = "127.0.0.1:0"
	var join []string
	for i := range *set.Spec.Replicas {
		name := fmt.Sprintf("%s-%d", cluster, i)
		cfg, err := routerconfig.LoadRouter(filepath.Join(pods.root, mountRoot, "router", resource.ConfigFile))
		fx.Expect(err).NotTo(HaveOccurred())
		cfg.Listen = free
		cfg.Admin.Listen = free
		cfg.Cluster.Replica = name
		cfg.Cluster.Gossip = free
		cfg.Cluster.Links = free
		cfg.Cluster.Advertise = "127.0.0.1"
		cfg.Cluster.Join = slices.Clone(join)
		r, err := router.Start(router.Config{Configuration: cfg, Version: "test", Logger: slog.New(slog.DiscardHandler)})
		fx.Expect(err).NotTo(HaveOccurred())
		fx.t.Cleanup(r.Close)
		pods.routers = append(pods.routers, r)
		join = append(join, r.GossipAddress())
		fx.routers.real.Store(name, r.AdminAddress())
	}
	fx.startPods(cluster, len(pods.routers))
	return pods
}

// mount writes the current content of the pod's volumes, as the kubelet does.
func (p *realRouters) mount() error {
	for _, mount := range p.pod.Containers[0].VolumeMounts {
		at := slices.IndexFunc(p.pod.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name })
		for _, source := range projections(p.pod.Volumes[at]) {
			files, err := p.read(source)
			if err != nil {
				return err
			}
			for name, content := range files {
				err := p.write(filepath.Join(p.root, mount.MountPath, name), content)
				if err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// projections returns the ConfigMaps and Secrets of a volume.
func projections(volume corev1.Volume) []corev1.VolumeProjection {
	switch {
	case volume.ConfigMap != nil:
		return []corev1.VolumeProjection{{ConfigMap: &corev1.ConfigMapProjection{LocalObjectReference: volume.ConfigMap.LocalObjectReference}}}
	case volume.Secret != nil:
		name := corev1.LocalObjectReference{Name: volume.Secret.SecretName}
		return []corev1.VolumeProjection{{Secret: &corev1.SecretProjection{LocalObjectReference: name}}}
	}
	return volume.Projected.Sources
}

// read returns the files of a ConfigMap or Secret. The operator names each file after its key.
func (p *realRouters) read(source corev1.VolumeProjection) (map[string][]byte, error) {
	if source.Secret != nil {
		var secret corev1.Secret
		err := admin.Get(p.fx.ctx, p.fx.key(source.Secret.Name), &secret)
		return secret.Data, err
	}
	var configMap corev1.ConfigMap
	err := admin.Get(p.fx.ctx, p.fx.key(source.ConfigMap.Name), &configMap)
	if ptr.Deref(source.ConfigMap.Optional, false) {
		err = client.IgnoreNotFound(err)
	}
	files := map[string][]byte{}
	for name, content := range configMap.Data {
		files[name] = []byte(content)
	}
	return files, err
}

// write replaces a file in one step, if its content has changed. Paths in the router's configuration are moved below root.
func (p *realRouters) write(path string, content []byte) error {
	if filepath.Base(path) == resource.ConfigFile {
		content = bytes.ReplaceAll(content, []byte(mountRoot), []byte(p.root+mountRoot))
	}
	old, err := os.ReadFile(path)
	if err == nil && bytes.Equal(old, content) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	temporary := filepath.Join(p.root, "next")
	if err := os.WriteFile(temporary, content, 0o600); err != nil {
		return err
	}
	return os.Rename(temporary, path)
}
