{{- define "type_members" -}}
{{- if eq .Name "metadata" -}}
Standard object metadata.
{{- else -}}
{{ markdownRenderFieldDoc .Doc | replace "<br />" " " }}{{ range .Validation }}{{ if hasPrefix "Enum: " . }} One of {{ . | trimPrefix "Enum: [" | trimSuffix "]" | replace " " ", " }}.{{ end }}{{ end }}
{{- end -}}
{{- end -}}
