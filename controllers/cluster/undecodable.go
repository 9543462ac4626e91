package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/controllers/internal/undecodable"
)

var errQuantity = errors.New("write a quantity such as 500m or 2Gi")

// checkQuantities keeps the pods as they are while spec.pod is incomplete.
func checkQuantities(_ context.Context, s *scope) error {
	if problem := s.cluster.Annotations[undecodable.Annotation]; problem != "" {
		return fmt.Errorf("%.300s: %w", problem, errQuantity)
	}
	return nil
}
