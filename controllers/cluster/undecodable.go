package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/controllers/internal/undecodable"
)

var errUndecodable = errors.New("the routers stay as they are until then")

// checkDecoded keeps the pods as they are while a value of spec.pod is missing because it could not be decoded.
func checkDecoded(_ context.Context, s *scope) error {
	if problem := s.cluster.Annotations[undecodable.Annotation]; problem != "" {
		return fmt.Errorf("%.400s; %w", problem, errUndecodable)
	}
	return nil
}
