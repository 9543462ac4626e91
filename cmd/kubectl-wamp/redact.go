package main

import (
	"fmt"
	"net/url"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// redactedText replaces a value that may be a secret.
const redactedText = "(removed)"

// redactObject removes possible secrets and the managed fields from an object.
func redactObject(o *unstructured.Unstructured) {
	o.SetManagedFields(nil)
	redact(o.Object)
	if files, ok := o.Object["data"].(map[string]any); ok && o.GetKind() == "ConfigMap" {
		for name, content := range files {
			files[name] = redactDocuments(fmt.Sprint(content))
		}
	}
}

// redact recursively removes possible secrets from v: the values of environment variables and HTTP headers, copies of
// manifests in annotations, and everything in a URL but its origin.
func redact(v any) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			redact(item)
		}
	case map[string]any:
		for key, item := range v {
			switch key {
			case "annotations":
				redactAnnotations(item)
			case "env", "headers", "httpHeaders":
				redactValues(item)
			case "url", "endpoint", "discoveryURL":
				v[key] = redactURL(fmt.Sprint(item))
			default:
				redact(item)
			}
		}
	}
}

func redactAnnotations(v any) {
	annotations, _ := v.(map[string]any)
	for name, value := range annotations {
		// kubectl, kapp, Rancher and others store a copy of the manifest in an annotation, sometimes compressed.
		if strings.Contains(name, "applied") || strings.HasPrefix(fmt.Sprint(value), "{") {
			annotations[name] = redactedText
		}
	}
	redact(v)
}

func redactValues(list any) {
	pairs, _ := list.([]any)
	for _, one := range pairs {
		if pair, ok := one.(map[string]any); ok && pair["value"] != nil {
			pair["value"] = redactedText
		}
	}
}

// redactURL removes everything from a URL but its scheme, host and port. These are needed to see why spec.egress allows or
// refuses the URL.
func redactURL(text string) string {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" {
		return redactedText
	}
	if origin := u.Scheme + "://" + u.Host; origin != text {
		return origin + "/" + redactedText
	}
	return text
}

// redactDocuments redacts a file of YAML documents, such as a snapshot with its copy of each realm.
func redactDocuments(content string) string {
	const separator = "\n---\n"
	documents := strings.Split(content, separator)
	for i, text := range documents {
		documents[i] = redactDocument(text)
	}
	return strings.Join(documents, separator) + "\n"
}

func redactDocument(text string) string {
	var document map[string]any
	if yaml.Unmarshal([]byte(text), &document) != nil {
		return redactedText
	}
	if document == nil {
		return text // only YAML comments, such as the first line of a snapshot
	}
	redact(document)
	redacted, err := yaml.Marshal(document)
	if err != nil {
		return redactedText
	}
	return strings.TrimSuffix(string(redacted), "\n")
}
