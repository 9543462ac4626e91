package snapshot

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/grants"
	"github.com/wamp-operator/wamp-operator/internal/ownuris"
)

func TestOlderRoutersGetRolesWithoutAuthID(t *testing.T) {
	r := realm("apps", "r", "realm1", 1)
	call := []v1alpha1.Action{v1alpha1.ActionCall}
	r.Spec.Roles = []v1alpha1.Role{{Name: "device", Permissions: []v1alpha1.Permission{
		{URI: "device.", Match: v1alpha1.PatternPrefix, Allow: call},
		{URI: "device.{authid}.", Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{}},
		{URI: "fleet.", Match: v1alpha1.PatternPrefix, Allow: call},
	}}}
	s := compile(new(Compiler), info(), []v1alpha1.WampRealm{r}, nil)
	var written v1alpha1.WampRealm
	if err := yaml.UnmarshalStrict([]byte(strings.Split(string(s.Content), "\n---\n")[1]), &written); err != nil {
		t.Fatal(err)
	}
	if older := written.Spec.Roles[0].Permissions; len(older) != 2 || len(older[0].Allow) != 0 || len(older[1].Allow) != 1 || written.Validate() != nil {
		t.Errorf("older routers get %+v, want two valid permissions, of which only the second allows an action", older)
	}
	var declared []v1alpha1.Role
	if err := json.Unmarshal([]byte(written.Annotations[ownuris.RolesAnnotation]), &declared); err != nil || !reflect.DeepEqual(declared, r.Spec.Roles) {
		t.Errorf("roles in the annotation = %+v (error: %v), want %+v", declared, err, r.Spec.Roles)
	}
}

func TestOlderRoutersGetValidRolesWithoutAttributes(t *testing.T) {
	r := realm("apps", "r", "realm1", 1)
	r.Spec.Anonymous = nil
	call := []v1alpha1.Action{v1alpha1.ActionCall}
	r.Spec.Roles = []v1alpha1.Role{{Name: "user", Permissions: []v1alpha1.Permission{
		{URI: "shop.", Match: v1alpha1.PatternPrefix, Allow: call, Disclose: v1alpha1.DiscloseAlways},
		{URI: "shop.{attribute:tenant}.", Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{}},
		{URI: "user.{authid}.", Match: v1alpha1.PatternPrefix, Allow: call},
	}}}
	s := compile(new(Compiler), info(), []v1alpha1.WampRealm{r}, nil)
	var written v1alpha1.WampRealm
	if err := yaml.UnmarshalStrict([]byte(strings.Split(string(s.Content), "\n---\n")[1]), &written); err != nil {
		t.Fatal(err)
	}
	if err := written.Validate(); err != nil {
		t.Error(err)
	}
	reduced := []v1alpha1.Permission{{URI: "shop.", Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{}}, r.Spec.Roles[0].Permissions[2]}
	for annotation, want := range map[string][]v1alpha1.Permission{
		ownuris.RolesAnnotation:          reduced,
		ownuris.AttributeRolesAnnotation: r.Spec.Roles[0].Permissions,
	} {
		var got []v1alpha1.Role
		if err := json.Unmarshal([]byte(written.Annotations[annotation]), &got); err != nil || !reflect.DeepEqual(got[0].Permissions, want) {
			t.Errorf("annotation %s = %+v (error: %v), want the permissions %+v", annotation, got, err, want)
		}
	}
}

func TestAcceptedWarnsOfADottedAuthID(t *testing.T) {
	r := realm("apps", "r", "realm1", 1)
	r.Spec.Anonymous = nil
	r.Spec.Roles = []v1alpha1.Role{{Name: "user", Permissions: []v1alpha1.Permission{{URI: "user.{authid}", Allow: []v1alpha1.Action{}}}}}
	r.Spec.Principals = []v1alpha1.Principal{{AuthID: "john.doe", Role: "user", Certificate: &v1alpha1.CertificateCredential{Names: []string{"john"}}}}
	s := compile(new(Compiler), info(), []v1alpha1.WampRealm{r}, nil)
	expect(t, s, key(v1alpha1.KindWampRealm, "apps", "r"), ReasonAccepted, `"john.doe" has a dot`)
}

func TestAcceptedWarnsOfAStar(t *testing.T) {
	r := realm("apps", "r", "realm1", 1)
	r.Spec.Anonymous = nil
	r.Spec.Roles = []v1alpha1.Role{{Name: "user", Permissions: []v1alpha1.Permission{{URI: "com.*", Allow: []v1alpha1.Action{v1alpha1.ActionCall}}}}}
	s := compile(new(Compiler), info(), []v1alpha1.WampRealm{r}, nil)
	expect(t, s, key(v1alpha1.KindWampRealm, "apps", "r"), ReasonAccepted,
		`spec.roles[0].permissions[0]: the uri "com.*" matches '*' alone, not any text: write uri: "com.", match: prefix`)
}

func TestAttributeStaysDeclaredWithoutAGrant(t *testing.T) {
	lab := tenant(t, "lab", "authenticators: [{methods: [ticket], procedure: login, realm: shop, attributes: {fields: {tenant: org}}}]")
	s := compile(new(Compiler), sharedCluster(), []v1alpha1.WampRealm{lab, tenant(t, "shop", "authGrants: []")}, nil)
	if served := load(t, s).Realms[0]; len(served.Spec.Authenticators) > 0 || !grants.DeclaredAttributes(served)["tenant"] {
		t.Errorf("routers get %+v, want no authenticators and the declared attribute tenant", served)
	}
}
