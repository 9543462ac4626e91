package home

import "testing"

func TestRewrite(t *testing.T) {
	t.Setenv("GITHUB_REPOSITORY", "Some-Team/routers")
	h, err := FromEnvironment()
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"ghcr.io/wamp-operator/wamp-operator:1":                  "ghcr.io/some-team/wamp-operator:1",
		"git+https://github.com/wamp-operator/wamp-operator.git": "git+https://github.com/Some-Team/routers.git",
		"https://wamp-operator.github.io/wamp-operator/docs":     "https://some-team.github.io/routers/docs",
		`import "github.com/wamp-operator/wamp-operator/router"`: `import "github.com/wamp-operator/wamp-operator/router"`,
		"wamp-operator.io/v1alpha1":                              "wamp-operator.io/v1alpha1",
	} {
		if got := h.Rewrite(text); got != want {
			t.Errorf("%s became %s, want %s", text, got, want)
		}
	}
}

func TestInvalidRepository(t *testing.T) {
	for _, repository := range []string{"", "team", "team/", "a/b/c", "https://github.com/a/b", "a/b c"} {
		_, err := Of(repository)
		if err == nil {
			t.Errorf("Of(%q) succeeded, want an error", repository)
		}
	}
}
