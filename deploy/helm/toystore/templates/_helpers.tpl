{{- define "toystore.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels: { app: toystore }
{{- end }}

{{/* Sentinels are reported at a fixed distance from the announced Redis ports, and there are no NodePorts 1000 below those. */}}
{{- define "toystore.sentinelPort" -}}
{{ if .Values.announce }}7001{{ else }}6101{{ end }}
{{- end }}
