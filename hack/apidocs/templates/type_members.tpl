{{- define "type_members" -}}
{{- if eq .Name "metadata" -}}
Standard object metadata.
{{- else if contains "are valid here" (replace "\n" " " .Doc) -}}
{{- /* The field allows fewer values than its type, and its comment names them. */ -}}
{{ markdownRenderFieldDoc .Doc | replace "<br />" " " }}
{{- else -}}
{{ markdownRenderFieldDoc .Doc | replace "<br />" " " }}{{ range .Validation }}{{ if hasPrefix "Enum: " . }} One of {{ . | trimPrefix "Enum: [" | trimSuffix "]" | replace " " ", " }}.{{ end }}{{ end }}
{{- end -}}
{{- end -}}
