{{- define "gvList" -}}
# API reference

The resources of `wamp-operator.io/v1alpha1`, made from the types in `api/v1alpha1` by `make api-reference`.
`kubectl explain wampcluster.spec` prints the same text. [RouterConfiguration](wamp-router.md) is the
configuration file of a router outside Kubernetes.
{{ range . }}
{{ template "gvDetails" . }}
{{ end -}}
{{- end -}}
