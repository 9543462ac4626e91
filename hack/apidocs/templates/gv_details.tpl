{{- define "gvDetails" -}}
{{- range $kind := .SortedKinds }}
- [{{ $kind }}](#{{ lower $kind }})
{{- end }}
{{ range $kind := .SortedKinds }}
{{ template "type" ($.TypeForKind $kind) }}
{{ template "type" ($.TypeForKind (print $kind "Spec")) }}
{{- end }}
## Nested types

{{/* HTTPTarget is embedded, so its fields are in the tables of the types that have it. */ -}}
{{ range .SortedTypes }}{{ if not (or .GVK (eq .Name "HTTPTarget") (has (trimSuffix "Spec" .Name) $.Kinds)) }}{{ template "type" . }}{{ end }}{{ end }}
{{- end -}}
