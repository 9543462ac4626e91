{{- define "type" -}}
{{- $type := . -}}
{{- if markdownShouldRenderType $type -}}
{{ if $type.GVK }}##{{ else }}###{{ end }} {{ $type.Name }}

{{ $type.Doc }}

{{ $in := list -}}
{{ range $r := $type.SortedReferences }}{{ if not (or (hasPrefix "Router" $r.Name) (eq $r.Name "HTTPTarget")) }}{{ $in = append $in (markdownRenderTypeLink $r) }}{{ end }}{{ end -}}
{{ if $in -}}
In {{ join ", " $in }}.

{{ end -}}
{{ if $type.Members -}}
| field | type | description | default |
|---|---|---|---|
{{ range $type.Members -}}
| `{{ .Name  }}` | {{ markdownRenderType .Type }}{{ if has "Required: {}" .Validation }}, required{{ end }} | {{ template "type_members" . }} | {{ with .Default }}`{{ . }}`{{ end }} |
{{ end }}
{{ end -}}
{{ if and $type.EnumValues (not (first $type.EnumValues).Doc) -}}
{{ $values := list -}}
{{ range $type.EnumValues }}{{ $values = append $values (printf "`%s`" .Name) }}{{ end -}}
The values are {{ join ", " $values }}.

{{ else if $type.EnumValues -}}
| value | meaning |
|---|---|
{{ range $type.EnumValues -}}
| `{{ .Name }}` | {{ regexReplaceAll "^[A-Za-z]+ (means that )?" (markdownRenderFieldDoc .Doc | replace "<br />" " " | trim) "" }} |
{{ end }}
{{ end -}}
{{- end -}}
{{- end -}}
