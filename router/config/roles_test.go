package config

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestOnlyASnapshotHasItsRolesInAnAnnotation(t *testing.T) {
	const realm = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  name: fleet
  annotations:
    wamp-operator.io/roles: '[{"name":"device","permissions":[{"uri":"device.{authid}.status","allow":["publish"]}]}]'
spec: {clusterRef: {name: wamp}, realm: fleet, roles: [{name: device}]}
`
	for header, permissions := range map[string]int{v1alpha1.SnapshotHeader + "\n": 1, "": 0} {
		dir := t.TempDir()
		write(t, dir, "snapshot.yaml", header+realm)
		docs, err := LoadDocuments([]string{dir})
		if err != nil {
			t.Fatal(err)
		}
		if got := docs.Realms[0].Spec.Roles[0].Permissions; len(got) != permissions {
			t.Errorf("with the header %q: permissions = %+v, want %d", header, got, permissions)
		}
	}
}

func TestRolesWithAttributesReplaceTheReducedOnes(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "snapshot.yaml", v1alpha1.SnapshotHeader+`
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  name: shop
  annotations:
    wamp-operator.io/roles: '[{"name":"user"}]'
    wamp-operator.io/roles-with-attributes: '[{"name":"user","permissions":[{"uri":"{attribute:tenant}","allow":["call"]}]}]'
spec: {clusterRef: {name: wamp}, realm: shop, roles: [{name: user}]}
`)
	docs, err := LoadDocuments([]string{dir})
	if err != nil {
		t.Fatal(err)
	}
	if got := docs.Realms[0].Spec.Roles[0].Permissions; len(got) != 1 {
		t.Errorf("the role has %+v, want one permission", got)
	}
}
