{{- define "gvDetails" -}}
{{- range $kind := .SortedKinds }}
- [{{ $kind }}](#{{ lower $kind }})
{{- end }}
{{ range $kind := .SortedKinds }}
{{ template "type" ($.TypeForKind $kind) }}
{{ template "type" ($.TypeForKind (print $kind "Spec")) }}
{{- end }}
## Nested types

{{ range .SortedTypes }}{{ if not (or .GVK (has (trimSuffix "Spec" .Name) $.Kinds)) }}{{ template "type" . }}{{ end }}{{ end }}
{{- end -}}
