package tracing

import "testing"

func TestEnvironmentHasPrecedence(t *testing.T) {
	t.Setenv("OTEL_SERVICE_NAME", "shop-router")
	about, err := newResource(t.Context(), Config{Replica: "demo-0"})
	name, _ := about.Set().Value("service.name")
	instance, _ := about.Set().Value("service.instance.id")
	if err != nil || name.AsString() != "shop-router" || instance.AsString() != "demo-0" {
		t.Errorf("newResource() = %v, %v, want service.name shop-router and service.instance.id demo-0", about, err)
	}
}
