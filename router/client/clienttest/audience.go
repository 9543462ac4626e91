package clienttest

import (
	"slices"
	"strings"
)

// admitsService reports whether the options eligible_NAME and exclude_NAME of a PUBLISH admit the service's attributes.
func (r *router) admitsService(options map[string]any) bool {
	if r.serviceAttributes == nil {
		return true
	}
	for option, value := range options {
		verb, name, _ := strings.Cut(option, "_")
		if name == "" || name == "authid" || name == "authrole" {
			continue
		}
		values, _ := value.([]any)
		own := r.serviceAttributes[name]
		listed := own != "" && slices.Contains(values, any(own))
		if verb == "eligible" && !listed || verb == "exclude" && listed {
			return false
		}
	}
	return true
}
