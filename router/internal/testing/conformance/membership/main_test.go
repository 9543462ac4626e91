// Package membership_test runs whole routers that start, stop, crash and lose each other, and checks that they become one cluster.
package membership_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
)

func TestMain(m *testing.M) { suite.Main(m) }
