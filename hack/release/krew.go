package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"

	"sigs.k8s.io/yaml"
)

// krewFile is the name of the krew manifest. krew requires it to match the plugin's name.
const krewFile = "wamp.yaml"

// krew writes the manifest with which krew installs the archives of kubectl-wamp.
func (r *release) krew() error {
	var platforms []map[string]any
	for _, system := range toolSystems {
		for _, arch := range architectures {
			archive := archiveName("kubectl-wamp", system, arch)
			data, err := os.ReadFile(filepath.Join(r.out, archive))
			if err != nil {
				return err
			}
			platforms = append(platforms, map[string]any{
				"selector": map[string]any{"matchLabels": map[string]string{"os": system, "arch": arch}},
				"uri":      r.downloads() + archive,
				"sha256":   fmt.Sprintf("%x", sha256.Sum256(data)),
				"bin":      executableName("kubectl-wamp", system),
			})
		}
	}
	manifest, err := yaml.Marshal(map[string]any{
		"apiVersion": "krew.googlecontainertools.github.com/v1alpha2",
		"kind":       "Plugin",
		"metadata":   map[string]string{"name": "wamp"},
		"spec": map[string]any{
			"version":          "v" + r.version,
			"homepage":         r.home.URL,
			"shortDescription": "Inspect and call WAMP routers of wamp-operator",
			"description":      "Shows the routers, procedures and callees of a WampCluster, calls procedures,\nand switches the active callee. Requires wamp-operator in the cluster.\n",
			"platforms":        platforms,
		},
	})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(r.out, krewFile), manifest, 0o644)
}
