package chart

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

const renamingKustomization = `
namePrefix: lab-
configurations: [references.yaml]
resources: [resources.yaml]
secretGenerator: [{name: target}]
configMapGenerator: [{name: target}]
`

const referencedObjects = `
{apiVersion: v1, kind: ServiceAccount, metadata: {name: target}}
---
{apiVersion: cert-manager.io/v1, kind: Issuer, metadata: {name: target}}
`

// referencePath matches the path of a field that names another object.
var referencePath = regexp.MustCompile(`(Ref/name|Secrets/name|/serviceAccount/name|/secretName|/configMapName)$`)

// withAllReferences returns a value of a schema in which each reference names "target", or nil if the schema has no reference.
func withAllReferences(path string, schema *apiextensionsv1.JSONSchemaProps) any {
	if referencePath.MatchString(path) {
		return "target"
	}
	if schema.Items != nil {
		if item := withAllReferences(path, schema.Items.Schema); item != nil {
			return []any{item}
		}
	}
	fields := map[string]any{}
	for name, property := range schema.Properties {
		if value := withAllReferences(path+"/"+name, &property); value != nil {
			fields[name] = value
		}
	}
	if len(fields) == 0 {
		return nil
	}
	return fields
}

// With config/kustomize/references.yaml, kustomize updates every reference in the custom resources when it renames their target.
func TestKustomizeUpdatesAllReferences(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	serve(t) // serve explains how to install kubectl if it is missing
	files, err := filepath.Glob("../../config/crd/wamp-operator.io_*.yaml")
	must.Succeed(t, err)
	resources := []string{referencedObjects}
	for _, file := range files {
		content, err := os.ReadFile(file)
		must.Succeed(t, err)
		var crd apiextensionsv1.CustomResourceDefinition
		must.Succeed(t, yaml.Unmarshal(content, &crd))
		spec := crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"]
		resource, err := yaml.Marshal(map[string]any{
			"apiVersion": "wamp-operator.io/v1alpha1",
			"kind":       crd.Spec.Names.Kind,
			"metadata":   map[string]string{"name": "target"},
			"spec":       withAllReferences("spec", &spec),
		})
		must.Succeed(t, err)
		resources = append(resources, string(resource))
	}
	dir := t.TempDir()
	must.Succeed(t, os.CopyFS(dir, os.DirFS("../../config/kustomize")))
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "kustomization.yaml"), []byte(renamingKustomization), 0o600))
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "resources.yaml"), []byte(strings.Join(resources, "---\n")), 0o600))
	out, err := exec.CommandContext(t.Context(), filepath.Join(os.Getenv("KUBEBUILDER_ASSETS"), "kubectl"), "kustomize", dir).CombinedOutput()
	if err != nil || strings.Contains(string(out), ": target") || !strings.Contains(string(out), "secretName: lab-target-") {
		t.Errorf("not all references are updated (%v):\n%s", err, out)
	}
}
