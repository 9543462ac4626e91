// Package network_test runs whole routers on networks with partial faults, such as one-way failures, wrong MTUs and slow paths.
package network_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
)

func TestMain(m *testing.M) { suite.Main(m) }
