{{- /*
Fails if an upgrade would delete resources of the release only because a value is unset. Helm forgets all earlier values as
soon as an upgrade passes one. The values below cluster have no defaults, so that an omission differs from an order to delete.
The argument is the list of those values and the stored ConfigMap with the manifests, which is empty if there is none.
*/ -}}
{{- define "wamp-operator.refuseOmissions" -}}
{{- $values := index . 0 }}
{{- $advice := include "wamp-operator.omissionAdvice" . }}
{{- $keys := dict "WampRealm" "realms" "WampProcedure" "procedures" "WampService" "services" }}
{{- range dig "data" "manifests.yaml" "" (index . 1) | splitList "\n---\n" | compact }}
{{- $stored := fromYaml . }}
{{- $object := printf "the %s %s" $stored.kind $stored.metadata.name }}
{{- $key := get $keys $stored.kind }}
{{- if kindIs "invalid" $values.enabled }}
{{- fail (printf "this upgrade would delete %s with its realms, because cluster.enabled is unset. %s To delete it, set cluster.enabled to false" $object $advice) }}
{{- else if not $values.enabled }}
{{- /* The deletion of everything was ordered. */}}
{{- else if $key }}
{{- if kindIs "invalid" (index $values $key) }}
{{- fail (printf "this upgrade would delete %s, because cluster.%s is unset. %s To delete all %s, set cluster.%s to {} in a values file or with --set-json" $object $key $advice $key $key) }}
{{- end }}
{{- else if and (not $values.name) (ne $stored.metadata.name "wamp") }}
{{- fail (printf "this upgrade would delete %s, because cluster.name is unset. %s To replace it, set cluster.name to wamp" $object $advice) }}
{{- else if and (kindIs "invalid" $values.spec) $stored.spec }}
{{- fail (printf "this upgrade would clear the spec of %s, because cluster.spec is unset. %s To clear it, set cluster.spec to {} in a values file or with --set-json" $object $advice) }}
{{- end }}
{{- end }}
{{- end -}}

{{- /*
Fails if an upgrade would give the operator all namespaces only because watchNamespaces is unset. That value has no default,
so that an omission differs from the empty list. A flag in extraArgs restricts the operator too.
*/ -}}
{{- define "wamp-operator.refuseWiderScope" -}}
{{- $flag := "--watch-namespaces=" }}
{{- if and .Release.IsUpgrade (kindIs "invalid" .Values.watchNamespaces) (not (contains $flag (join " " .Values.extraArgs))) }}
{{- $stored := lookup "apps/v1" "Deployment" .Release.Namespace (include "wamp-operator.name" .) }}
{{- range dig "spec" "template" "spec" "containers" list $stored }}
{{- range .args }}
{{- if hasPrefix $flag . }}
{{- fail (printf "this upgrade would let the operator watch all namespaces in place of %s, because watchNamespaces is unset. %s To watch all, set watchNamespaces to [] in a values file or with --set-json" (trimPrefix $flag .) (include "wamp-operator.omissionAdvice" $)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "wamp-operator.omissionAdvice" -}}
Helm forgets the earlier values if an upgrade passes any. Add --reset-then-reuse-values, or pass them all with --reset-values --values FILE.
{{- end -}}
