package config

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// PeersFile returns the path of the RouterPeers file, which is in the same directory as the configuration file. The file
// need not exist.
func PeersFile(configuration string) string {
	return filepath.Join(filepath.Dir(configuration), v1alpha1.RouterPeersFile)
}

// LoadPeers reads a RouterPeers manifest. It returns an empty value if the file does not exist or has another kind. Unknown
// fields are skipped, since a later operator may write them; their paths are passed to the callback.
func LoadPeers(path string, unknown func(field string)) (*v1alpha1.RouterPeers, error) {
	peers := &v1alpha1.RouterPeers{}
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return peers, nil
	}
	doc, err := readConfiguration(path, v1alpha1.KindRouterPeers)
	if err != nil {
		return nil, err
	}
	switch kind, line := topLevelField(doc.Node, "kind"); kind {
	case v1alpha1.KindRouterPeers:
	case "":
		return nil, &Problem{File: path, Line: line, Message: "a document without kind: write kind: " + v1alpha1.KindRouterPeers}
	default:
		return peers, nil // an unrelated manifest that happens to have this file name
	}
	if version, line := topLevelField(doc.Node, "apiVersion"); version != v1alpha1.GroupVersion.String() {
		return nil, &Problem{File: path, Line: line, Path: "apiVersion",
			Message: fmt.Sprintf("%q is not served: write apiVersion: %s", version, v1alpha1.GroupVersion)}
	}
	if found := doc.decode(peers, unknown); len(found) > 0 {
		return nil, joinProblems(found)
	}
	if err := validatePeers(peers); err != nil {
		return nil, joinProblems(validationProblems(doc, err))
	}
	return peers, nil
}

func validatePeers(p *v1alpha1.RouterPeers) error {
	var errs field.ErrorList
	if p.Replicas < 1 {
		errs = append(errs, field.Invalid(field.NewPath("replicas"), p.Replicas, "write how many routers there should be, 1 or more"))
	}
	for i, address := range p.Join {
		if at, err := netip.ParseAddrPort(address); err != nil || at.Port() == 0 {
			errs = append(errs, field.Invalid(field.NewPath("join").Index(i), address, "write an IP address and the port of gossip, for example 10.0.0.1:7946"))
		}
	}
	return errs.ToAggregate()
}

// WatchPeers calls apply whenever the content of the file has changed, until ctx ends. It also
// calls apply at the start if the file exists. Besides notifications it polls the folder, like
// [Watch].
func WatchPeers(ctx context.Context, log *slog.Logger, path string, apply func(*v1alpha1.RouterPeers, error)) {
	last, failed := &v1alpha1.RouterPeers{}, ""
	var unknown []string
	watchFolders(ctx, log, []string{path}, nil, func() {
		logged := unknown
		unknown = nil
		peers, err := LoadPeers(path, func(field string) {
			unknown = append(unknown, field)
			if !slices.Contains(logged, field) {
				log.Warn("not used: this version of the router does not know the field", "file", path, "field", field)
			}
		})
		if err != nil {
			if err.Error() != failed {
				failed = err.Error()
				apply(nil, err)
			}
			return
		}
		if failed == "" && reflect.DeepEqual(peers, last) {
			return
		}
		last, failed = peers, ""
		apply(peers, nil)
	})
}
