package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
)

var errUndecodable = errors.New("the routers stay as they are until then")

// checkDecoded returns an error if a value of spec.pod was dropped because it could not be decoded. The error stops the
// phases that change pods.
func checkDecoded(_ context.Context, s *scope) error {
	if problem := s.cluster.Annotations[kubeapi.UndecodableAnnotation]; problem != "" {
		return fmt.Errorf("%.400s; %w", problem, errUndecodable)
	}
	return nil
}
