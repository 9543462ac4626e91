package config

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/ownuris"
)

// restoreRoles replaces the roles that the operator has reduced for older routers by the declared ones.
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
	decoder.DisallowUnknownFields() // they may restrict access
	realm.Spec.Roles = nil
	if err := decoder.Decode(&realm.Spec.Roles); err != nil {
		return fmt.Errorf("annotation %s: %w", annotation, err)
	}
	realm.Default()
	return realm.Validate()
}
