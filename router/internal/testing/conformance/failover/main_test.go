package failover_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
)

func TestMain(m *testing.M) { suite.Main(m) }
