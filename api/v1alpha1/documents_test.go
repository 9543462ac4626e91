package v1alpha1

import "testing"

// The operator and the routers compute the hash independently, so it must not depend on map order. It must change if the name or the
// content of a file changes.
func TestHashDocuments(t *testing.T) {
	a := map[string][]byte{"a.yaml": []byte("1"), "b.yaml": []byte("2")}
	want := HashDocuments(a)
	if len(want) != 16 {
		t.Fatalf("hash %q has %d characters, want 16", want, len(want))
	}
	for range 50 {
		if got := HashDocuments(map[string][]byte{"b.yaml": []byte("2"), "a.yaml": []byte("1")}); got != want {
			t.Fatalf("the same files have the hashes %s and %s, want equal hashes", want, got)
		}
	}
	for name, other := range map[string]map[string][]byte{
		"a file has different content":                  {"a.yaml": []byte("1"), "b.yaml": []byte("3")},
		"a file is renamed":                             {"a.yaml": []byte("1"), "c.yaml": []byte("2")},
		"two files swap their contents":                 {"a.yaml": []byte("2"), "b.yaml": []byte("1")},
		"a file is removed":                             {"a.yaml": []byte("1")},
		"all files are removed":                         {},
		"an empty file is added":                        {"a.yaml": []byte("1"), "b.yaml": []byte("2"), "c.yaml": nil},
		"content moves to the end of the previous file": {"a.yaml": []byte("12"), "b.yaml": nil},
	} {
		if HashDocuments(other) == want {
			t.Errorf("%s: the hash is the same, want a different hash", name)
		}
	}
}
