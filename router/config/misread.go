package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"reflect"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Misread returns a Problem for each setting that a router accepts but does not use as written, such as a fraction in an
// integer field. It checks the configuration file and the peers file beside it. Errors in these files are left to LoadRouter
// and LoadPeers.
func Misread(configuration string) []*Problem {
	return append(misreadSettingsIn[v1alpha1.RouterConfiguration](configuration, v1alpha1.KindRouterConfiguration),
		misreadSettingsIn[v1alpha1.RouterPeers](PeersFile(configuration), v1alpha1.KindRouterPeers)...)
}

// misreadSettingsIn returns a Problem for each setting in one file that a router accepts but does not use as written. The
// file should contain a document of type T with the given kind.
func misreadSettingsIn[T any](path, kind string) []*Problem {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // a second read of a named pipe would block
		return nil
	}
	var doc yaml.Node
	content, err := readFile(path)
	if err != nil || yaml.Unmarshal(rewriteJSONEscapes(content), &doc) != nil || len(doc.Content) == 0 {
		return nil
	}
	if written, line := topLevelField(doc.Content[0], "kind"); written != kind {
		return []*Problem{{File: path, Line: line, Message: fmt.Sprintf("the kind %s is not %s, so the router runs without a %[2]s", written, kind)}}
	}
	d := &decoder{file: path}
	d.value(&doc, reflect.TypeFor[T](), "")
	return slices.Concat(d.fractionWarnings, gossipHostName(path, doc.Content[0]), checkSingleDocument(path, content))
}

// checkSingleDocument returns a problem if anything but empty documents follows the first YAML document of a file.
func checkSingleDocument(path string, content []byte) []*Problem {
	stream := yaml.NewDecoder(bytes.NewReader(rewriteJSONEscapes(content)))
	for first := true; ; first = false {
		var doc yaml.Node
		err := stream.Decode(&doc)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil || !first && doc.Content[0].Tag != "!!null" {
			return []*Problem{{File: path, Line: doc.Line, Message: "only the first YAML document of this file is read"}}
		}
	}
}

// gossipHostName returns a problem if the host in cluster.gossip is a name, because gossip then listens on all addresses.
// The router does not resolve the name: Debian maps a machine's own name to 127.0.1.1, which no other router could reach.
func gossipHostName(path string, root *yaml.Node) []*Problem {
	var written struct {
		Cluster struct{ Gossip, Advertise string }
	}
	_ = root.Decode(&written) // LoadRouter reports errors
	host, _, _ := net.SplitHostPort(written.Cluster.Gossip)
	if host == "" || gossipsOnLoopback(host, written.Cluster.Advertise) || net.ParseIP(host) != nil {
		return nil
	}
	const field = "cluster.gossip"
	return []*Problem{{File: path, Line: lineOf(root, field), Path: field,
		Message: "with a name as its host, gossip listens on all addresses: write an IP address"}}
}
