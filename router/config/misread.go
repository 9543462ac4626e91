package config

import (
	"fmt"
	"os"
	"reflect"

	"go.yaml.in/yaml/v3"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Misread returns what a router accepts in its configuration file and its peers file, but does not use as it is written.
// LoadRouter and LoadPeers report the errors in these files.
func Misread(configuration string) []*Problem {
	return append(misreadIn[v1alpha1.RouterConfiguration](configuration, v1alpha1.KindRouterConfiguration),
		misreadIn[v1alpha1.RouterPeers](PeersFile(configuration), v1alpha1.KindRouterPeers)...)
}

// misreadIn is Misread for one file, which should have a T.
func misreadIn[T any](path, kind string) []*Problem {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // a second read of a named pipe would block
		return nil
	}
	var doc yaml.Node
	content, err := readFile(path)
	if err != nil || yaml.Unmarshal(rewriteJSONEscapes(content), &doc) != nil || len(doc.Content) == 0 {
		return nil
	}
	if written, line := top(doc.Content[0], "kind"); written != kind {
		return []*Problem{{File: path, Line: line, Message: fmt.Sprintf("the kind %s is not %s, so the router runs without a %[2]s", written, kind)}}
	}
	d := &decoder{file: path}
	d.value(&doc, reflect.TypeFor[T](), "")
	return d.rounded
}
