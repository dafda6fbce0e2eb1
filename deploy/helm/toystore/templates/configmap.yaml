{{- $members := list }}
{{- range $index := until (int .Values.nodes) }}
  {{- $pod := printf "toystore-%d.toystore" $index }}
  {{- $http := printf "%s.%s.svc:8101" $pod $.Release.Namespace }}
  {{- $redis := printf "%s.%s.svc:7101" $pod $.Release.Namespace }}
  {{- with $.Values.announce }}
    {{- $http = printf "%s:%d" . (add 30801 $index) }}
    {{- $redis = printf "%s:%d" . (add 30701 $index) }}
  {{- end }}
  {{- $member := dict "id" (printf "n%x" (add1 $index)) "peer" (printf "%s:9101" $pod) "http" $http "redis" $redis }}
  {{- with $.Values.zones }}
    {{- $_ := set $member "zone" (index . (mod $index (len .))) }}
  {{- end }}
  {{- $members = append $members $member }}
{{- end }}

{{- $id := required "Set clusterId to a new GUID (uuidgen makes one), and keep it for every upgrade." .Values.clusterId }}
{{- $fixed := dict "clusterId" $id "members" $members "sentinelPort" (include "toystore.sentinelPort" . | int) }}
{{- range keys $fixed }}
  {{- if hasKey $.Values.settings . }}
    {{- fail (printf "Remove settings.%s: the chart sets it." .) }}
  {{- end }}
{{- end }}
{{- /* The mode is the default one. Volumes of 0.9.0 do not record it, and would mean "cluster" without it. */}}
{{- $defaults := dict "redisMode" "standalone" -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: toystore
  namespace: {{ .Release.Namespace | quote }}
data:
  cluster.json: |
    {{- mergeOverwrite $defaults .Values.settings $fixed | toPrettyJson | nindent 4 }}
