{{- if .Values.serviceMonitor.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: toystore
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ mergeOverwrite (dict "app" "toystore") .Values.serviceMonitor.labels | toJson }}
spec:
  selector:
    matchLabels: { app: toystore }
  endpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval | quote }}
      authorization:
        credentials: {{ .Values.serviceMonitor.credentials | default (dict "name" .Values.secret "key" "TOYSTORE_TOKEN") | toJson }}
      {{- if .Values.tls.enabled }}
      scheme: https
      tlsConfig:
        serverName: toystore-clients.{{ .Release.Namespace }}.svc # Prometheus connects to the pods' IP addresses
        ca:
          secret: { name: {{ .Values.tls.secret | quote }}, key: ca.crt }
      {{- end }}
      # Scrapes each pod once, through the headless service. The job gets that service's name, which the alerts expect.
      relabelings:
        - { action: keep, sourceLabels: [__meta_kubernetes_service_name], regex: toystore }
{{- end }}
