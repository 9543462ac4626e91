package config

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/ownuris"
)

// restoreRoles replaces spec.roles with the full roles from the WampRealm's annotation, if it has one. The operator writes
// reduced roles to spec.roles for older routers, which do not support placeholders in permissions.
func restoreRoles(realm *v1alpha1.WampRealm) error {
	annotation := ownuris.AttributeRolesAnnotation
	if realm.Annotations[annotation] == "" {
		annotation = ownuris.RolesAnnotation
	}
	text, reduced := realm.Annotations[annotation]
	if !reduced {
		return nil
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields() // an unknown field might restrict access
	realm.Spec.Roles = nil
	if err := decoder.Decode(&realm.Spec.Roles); err != nil {
		return fmt.Errorf("annotation %s: %w", annotation, err)
	}
	realm.Default()
	return realm.Validate()
}
