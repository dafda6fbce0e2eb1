{{- define "toystore.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels: { app: toystore }
{{- end }}

{{/* Sentinels are reported at a fixed distance from the announced Redis ports, and there are no NodePorts 1000 below those. */}}
{{- define "toystore.sentinelPort" -}}
{{ if .Values.announce }}7001{{ else }}6101{{ end }}
{{- end }}

{{/* A mesh such as Istio would take the name "http" for plain HTTP. That breaks TLS, and the upgrade to a shared connection. */}}
{{- define "toystore.httpProtocol" -}}
{{ if .Values.tls.enabled }}https{{ else }}tcp{{ end }}
{{- end }}

{{/* The bytes in a quantity like 512Mi, 1.5G or 1e9. */}}
{{- define "toystore.bytes" -}}
{{- $unit := regexFind "[a-zA-Z]*$" (toString .) }}
{{- $factors := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- if not (hasKey $factors $unit) }}
  {{- fail (printf "%v is not a size in Kubernetes: write it like 2Gi." .) }}
{{- end }}
{{- mulf (trimSuffix $unit (toString .)) (get $factors $unit) }}
{{- end }}
