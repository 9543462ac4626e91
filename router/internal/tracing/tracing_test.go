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

func TestDefaultPort(t *testing.T) {
	for endpoint, want := range map[string]string{
		"http://collector":     "http://collector:4317",
		"http://collector/":    "http://collector:4317/",
		"http://[2001:db8::1]": "http://[2001:db8::1]:4317",
		"http://collector:80":  "http://collector:80",
		"https://collector":    "https://collector",
	} {
		if got := withDefaultPort(endpoint); got != want {
			t.Errorf("withDefaultPort(%q) = %q, want %q", endpoint, got, want)
		}
	}
}
