// Package network_test runs whole routers on networks that are broken in other ways than by a clean cut.
package network_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
)

func TestMain(m *testing.M) { suite.Main(m) }
