package config

import "testing"

func TestEscapesOfJSON(t *testing.T) {
	for text, want := range map[string]string{
		`{"note": "\ud83d\ude00"}`:            "😀",
		`{"note": "a\uD83D\uDE00\u00e4\/"}`:   "a😀ä/",
		`{"note": "\\ud83d\\ude00"}`:          `\ud83d\ude00`,
		`{"note": "\\\ud83d\ude00"}`:          `\😀`,
		"---\n{\"note\": \"\\ud83d\\ude00\"}": "😀",
		`note: '\ud83d\ude00'`:                `\ud83d\ude00`,
	} {
		root, err := ParseYAML("file", []byte(text))
		if err != nil {
			t.Errorf("ParseYAML(%s) failed: %v", text, err)
			continue
		}
		if got := root.Content[1].Value; got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestDocumentsInJSONWithAnEmoji(t *testing.T) {
	realm := func(name string) string {
		return `{"apiVersion": "wamp-operator.io/v1alpha1", "kind": "WampRealm",
			"metadata": {"name": "` + name + `", "annotations": {"note": "\ud83d\ude00"}},
			"spec": {"clusterRef": {"name": "x"}, "realm": "` + name + `"}}`
	}
	docs, err := ParseDocuments("realms.json", []byte(realm("a")+"\n---\n"+realm("b")))
	if err != nil {
		t.Fatal(err)
	}
	if len(docs.Realms) != 2 {
		t.Errorf("got %d realms, want 2", len(docs.Realms))
	}
}
