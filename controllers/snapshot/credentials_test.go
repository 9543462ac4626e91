package snapshot

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

func ref(name, key string) v1alpha1.SecretKeyReference {
	return v1alpha1.SecretKeyReference{Name: name, Key: key}
}

// realmWithPrincipals returns a realm with a principal for every method that needs a Secret, and one principal that needs none.
func realmWithPrincipals() v1alpha1.WampRealm {
	r := realm("apps", "people", "realm1", 1)
	r.Spec.Roles = []v1alpha1.Role{{Name: "user"}}
	r.Spec.Principals = []v1alpha1.Principal{
		{AuthID: "alice", Role: "user", Ticket: &v1alpha1.TicketCredential{SecretRef: ref("people", "alice")}},
		{AuthID: "bob", Role: "user", WampCRA: &v1alpha1.CRACredential{SecretRef: ref("people", "bob")}},
		{AuthID: "carol", Role: "user", SCRAM: &v1alpha1.SCRAMCredential{KDF: v1alpha1.KDFPBKDF2, Iterations: 4096, Salt: "c2FsdCBvZiBjYXJvbA==",

			StoredKeyRef: ref("scram", "stored"), ServerKeyRef: ref("scram", "server")}},
		{AuthID: "dave", Role: "user", Cryptosign: &v1alpha1.CryptosignCredential{PublicKeys: []string{strings.Repeat("00", 32)}}},
	}
	return r
}

var (
	peopleName = types.NamespacedName{Namespace: "apps", Name: "people"}
	scramName  = types.NamespacedName{Namespace: "apps", Name: "scram"}
)

// referencedSecrets returns all Secrets that the realm from realmWithPrincipals refers to.
func referencedSecrets() Secrets {
	key := []byte(base64.StdEncoding.EncodeToString(make([]byte, 32)))
	return Secrets{
		peopleName: {Values: map[string][]byte{"alice": []byte("open sesame\n"), "bob": []byte("1234")}},
		scramName:  {Values: map[string][]byte{"stored": key, "server": []byte(strings.Repeat("0f", 32))}},
	}
}

func resolvedPeople(c *Compiler, secrets Secrets) *Snapshot {
	s := c.Compile(info(), []v1alpha1.WampRealm{realmWithPrincipals()}, nil, nil)
	s.Resolve("salt", secrets)
	return s
}

// The credentials file has only the referenced keys, in Secret documents with the names that realms use. The snapshot file
// reveals none of the values.
func TestCredentials(t *testing.T) {
	secrets := referencedSecrets()
	secrets[peopleName].Values["unasked"] = []byte("hush-hush")
	s := resolvedPeople(new(Compiler), secrets)
	if got, want := s.References(), (map[types.NamespacedName][]string{peopleName: {"alice", "bob"}, scramName: {"server", "stored"}}); !reflect.DeepEqual(got, want) {
		t.Errorf("references %v, want %v", got, want)
	}
	got := map[string]map[string][]byte{}
	for _, part := range strings.Split(string(s.Credentials), "---\n")[1:] {
		var secret struct {
			APIVersion, Kind string
			Metadata         struct{ Name, Namespace string }
			Data             map[string][]byte
		}
		if err := yaml.Unmarshal([]byte(part), &secret); err != nil || secret.APIVersion != "v1" || secret.Kind != "Secret" {
			t.Fatalf("want a v1 Secret (decoding error: %v), got %q", err, part)
		}
		got[secret.Metadata.Namespace+"/"+secret.Metadata.Name] = secret.Data
	}
	delete(secrets[peopleName].Values, "unasked")
	if want := map[string]map[string][]byte{"apps/people": secrets[peopleName].Values, "apps/scram": secrets[scramName].Values}; !reflect.DeepEqual(got, want) {
		t.Errorf("credentials = %s, want %q", s.Credentials, want)
	}
	if want := v1alpha1.HashDocuments(map[string][]byte{resource.SnapshotFile: s.Content, resource.CredentialsFile: s.Credentials}); s.Hash != want {
		t.Errorf("hash %s, routers compute %s", s.Hash, want)
	}
	if state := s.Entries[key("WampRealm", "apps", "people")].ResolvedRefs; !state.IsTrue() {
		t.Errorf("ResolvedRefs = %+v, want True", state)
	}
	for secret, value := range map[string][]byte{"alice": []byte("open sesame"), "in base64": []byte("b3BlbiBzZXNhbWU")} {
		if bytes.Contains(s.Content, value) || strings.Contains(fmt.Sprint(s.Entries), string(value)) {
			t.Errorf("the snapshot or a condition contains a secret value (%s)", secret)
		}
	}
	if SaltOf(s.Credentials) != "salt" {
		t.Errorf("SaltOf = %q, want \"salt\"", SaltOf(s.Credentials))
	}
	if one, other := NewSalt(), NewSalt(); len(one) != 32 || one == other {
		t.Errorf("the salts of two clusters are %q and %q, want different salts of 32 characters", one, other)
	}
}

// The message for a missing credential names the Secret, the key and the remedy, but no secret value. The realm is still served.
func TestMissingSecrets(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(Secrets)
		reason string
		says   []string
	}{
		{"no Secret", func(s Secrets) { delete(s, peopleName) }, ReasonSecretNotFound, []string{
			"Principal alice cannot authenticate with ticket: Secret apps/people not found: create it with the key alice.",
			"Principal bob cannot authenticate with wampcra:", "Other principals are not affected."}},
		{"no key", func(s Secrets) { delete(s[peopleName].Values, "bob") }, ReasonKeyNotFound, []string{"Secret apps/people has no key bob: add it."}},
		{"white space only", func(s Secrets) { s[peopleName].Values["alice"] = []byte(" \n") }, ReasonValueUnusable, []string{"the key alice of Secret apps/people is empty"}},
		{"no SCRAM key", func(s Secrets) { s[scramName].Values["stored"] = []byte("hush-hush") }, ReasonValueUnusable,
			[]string{"Principal carol cannot authenticate with scram: the key stored of Secret apps/scram is not 32 bytes in base64 or hex"}},
		{"an unreadable Secret", func(s Secrets) {
			s[scramName] = Secret{Reason: ReasonSecretUnreadable, Trouble: "the operator may not."}
		}, ReasonSecretUnreadable,
			[]string{"carol cannot authenticate with scram: the operator may not."}},
		{"all Secrets are missing", func(s Secrets) { clear(s) }, ReasonSecretNotFound, []string{"And 1 more."}},
	} {
		secrets := referencedSecrets()
		c.change(secrets)
		s := resolvedPeople(new(Compiler), secrets)
		entry := s.Entries[key("WampRealm", "apps", "people")]
		if !entry.Accepted.IsTrue() || entry.DocumentHash == "" || s.Realms != 1 {
			t.Errorf("%s: the realm is not served: %+v", c.name, entry)
		}
		if entry.ResolvedRefs.IsTrue() || entry.ResolvedRefs.Reason != c.reason {
			t.Errorf("%s: ResolvedRefs = %+v, want the reason %s", c.name, entry.ResolvedRefs, c.reason)
		}
		for _, says := range c.says {
			if !strings.Contains(entry.ResolvedRefs.Message, says) {
				t.Errorf("%s: %q does not say %q", c.name, entry.ResolvedRefs.Message, says)
			}
		}
		if strings.Contains(entry.ResolvedRefs.Message, "hush") {
			t.Errorf("%s: the condition's message contains a secret value", c.name)
		}
	}
}

// A changed Secret value changes the snapshot's hash, and the document hash of only those realms that refer to the value.
func TestChangedSecretIsAnotherDocument(t *testing.T) {
	other := realm("apps", "other", "realm2", 1)
	c := new(Compiler)
	compiled := func(secrets Secrets) *Snapshot {
		s := c.Compile(info(), []v1alpha1.WampRealm{realmWithPrincipals(), other}, []v1alpha1.WampProcedure{procedure("apps", "p", "realm1", "com.example.a", 1)}, nil)
		s.Resolve("salt", secrets)
		return s
	}
	before, secrets := compiled(referencedSecrets()), referencedSecrets()
	secrets[peopleName].Values["alice"] = []byte("open barley")
	after := compiled(secrets)
	if before.Hash == after.Hash || !bytes.Equal(before.Content, after.Content) {
		t.Error("after a Secret has changed, want a new snapshot hash and unchanged content")
	}
	for key, entry := range after.Entries {
		if changed := entry.DocumentHash != before.Entries[key].DocumentHash; changed != (key.Name == "people") {
			t.Errorf("%s: document hash changed = %v, want %v", key, changed, !changed)
		}
	}

	// The store knows what a router serves if it has the new credentials with the old realms, or the reverse, even after an
	// operator restart.
	name := types.NamespacedName{Namespace: "apps", Name: "demo"}
	store := NewStore()
	store.Recall(name, before.Parts, before.Credentials)
	realms := []v1alpha1.WampRealm{realmWithPrincipals(), other, realm("apps", "third", "realm3", 1)}
	third := c.Compile(info(), realms, nil, nil)
	third.Resolve("salt", secrets)
	store.Publish(name, third)
	mixed := func(content, credentials []byte) string {
		return v1alpha1.HashDocuments(map[string][]byte{resource.SnapshotFile: content, resource.CredentialsFile: credentials})
	}
	for _, c := range []struct {
		name, hash             string
		people, other, another bool
	}{
		{"old realms and old credentials", before.Hash, false, true, false},
		{"new realms and new credentials", third.Hash, true, true, true},
		{"old realms and new credentials", mixed(before.Content, third.Credentials), true, true, false},
		{"new realms and old credentials", mixed(third.Content, before.Credentials), false, true, true},
	} {
		for realm, served := range map[string]bool{"people": c.people, "other": c.other, "third": c.another} {
			key := key("WampRealm", "apps", realm)
			if store.Serves(name, c.hash, key, third.Entries[key].DocumentHash) != served {
				t.Errorf("%s: the realm %s is served as it is: want %v", c.name, realm, served)
			}
		}
	}
	if !store.Published(name, third) {
		t.Error("Published = false for the latest snapshot, want true")
	}
}

// parseCredentials reads back published credentials, and tolerates any garbage in the Secret that an earlier operator left.
func TestParseCredentials(t *testing.T) {
	s := resolvedPeople(new(Compiler), referencedSecrets())
	if got, want := parseCredentials(s.Credentials), referencedSecrets(); !reflect.DeepEqual(got, want) {
		t.Errorf("read %d Secrets, want %d", len(got), len(want))
	}
	for _, garbage := range []string{"", "---\n", "{}", "{\"metadata\":{}}", "null\n[1]\n"} {
		if got := parseCredentials([]byte(garbage)); len(got) != 0 || SaltOf([]byte(garbage)) != "" {
			t.Errorf("%q has the Secrets %v, want no Secrets and no salt", garbage, got)
		}
	}
	if !json.Valid(bytes.SplitN(s.Credentials, []byte("---\n"), 3)[1]) {
		t.Error("a document is not JSON")
	}
}
