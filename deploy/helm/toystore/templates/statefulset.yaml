{{- $backup := .Values.backup }}
{{- if and $backup.to $backup.claim }}
  {{- fail "Set either backup.to or backup.claim, not both." }}
{{- else if and $backup.to (not (hasPrefix "s3://" $backup.to)) }}
  {{- fail "backup.to must begin with s3://. For a directory, name a ReadWriteMany claim in backup.claim." }}
{{- else if and (or $backup.every $backup.keep $backup.keySecret $backup.credentialsSecret) (not (or $backup.to $backup.claim)) }}
  {{- fail "Backups need a place: set backup.to or backup.claim." }}
{{- end }}
{{- with ((.Values.resources).limits).memory }}
  {{- if lt (include "toystore.bytes" . | float64) 1073741824.0 }}
    {{- fail (printf "resources.limits.memory is %v, but a node needs at least 1Gi." .) }}
  {{- end }}
{{- end }}

{{- $scheme := ternary "https" "http" .Values.tls.enabled }}
{{- $variables := list (list "TOYSTORE_PODS_JOIN" (print $scheme "://toystore-clients:8101")) }}
{{- if .Values.tls.enabled }}
  {{- $variables = concat $variables (list (list "TOYSTORE_CA" "/etc/toystore-tls/ca.crt") (list "TOYSTORE_NODES" "https://127.0.0.1:8101")) }}
{{- end }}
{{- /* NodePorts hide the clients' addresses, by which the Sentinels would otherwise choose a master. */}}
{{- if and .Values.announce (not .Values.settings.redisMaster) }}
  {{- $variables = append $variables (list "TOYSTORE_REDIS_MASTER" "hub") }}
{{- end }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace "toystore" -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: toystore
  {{- include "toystore.metadata" . | nindent 2 }}
spec:
  serviceName: toystore
  replicas: {{ dig "spec" "replicas" .Values.nodes $running }} # an upgrade keeps what scale.sh has set
  podManagementPolicy: Parallel
  updateStrategy: { type: OnDelete } # a rolling update would ignore the disruption budget: use restart.sh
  selector:
    matchLabels: { app: toystore }
  template:
    metadata:
      labels: { app: toystore }
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      terminationGracePeriodSeconds: 45 # for the drain and the stop
      {{- range $name, $value := pick .Values "serviceAccountName" "priorityClassName" "imagePullSecrets" "nodeSelector" "tolerations" "affinity" }}
      {{- if $value }}
      {{ $name }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        {{- range .Values.topologySpreadConstraints }}
        - {{ merge (deepCopy .) (dict "labelSelector" (dict "matchLabels" (dict "app" "toystore"))) | toJson }}
        {{- else }}
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: toystore }
        {{- if .Values.zones }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app: toystore }
        {{- end }}
        {{- end }}
      containers:
        - name: toystore
          image: {{ required "Set image to the Toystore image that you have built and pushed." .Values.image | quote }}
          args:
            - serve
            - --config
            - /etc/toystore/cluster.json
            {{- if .Values.tls.enabled }}
            - --peer-names=any
            - --certificate=/etc/toystore-tls/tls.crt
            - --certificate-key=/etc/toystore-tls/tls.key
            - --peer-certificate=/etc/toystore-tls/tls.crt
            - --peer-key=/etc/toystore-tls/tls.key
            - --peer-ca=/etc/toystore-tls/ca.crt
            {{- end }}
            {{- if or $backup.to $backup.claim }}
            - {{ print "--backup-to=" ($backup.to | default "/backups") | quote }}
            {{- end }}
            {{- with $backup.every }}
            - {{ print "--backup-every=" . | quote }}
            {{- end }}
            {{- with $backup.keep }}
            - {{ print "--backup-keep=" . | quote }}
            {{- end }}
            {{- if $backup.keySecret }}
            - --backup-key=/etc/toystore-backup/backup.key
            {{- end }}
          env:
            - name: TOYSTORE_ID # the member at this host: toystore-0 is n1
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - { name: TOYSTORE_REDIS, value: "[::]:7101" }
            {{- $given := dict }}
            {{- range .Values.env }}
            {{- $_ := set $given .name true }}
            - {{ toJson . }}
            {{- end }}
            {{- range $variables }}
            {{- if not (hasKey $given (first .)) }}
            - { name: {{ first . }}, value: {{ last . | quote }} }
            {{- end }}
            {{- end }}
          envFrom:
            - secretRef: { name: {{ .Values.secret | quote }} }
            {{- with $backup.credentialsSecret }}
            - secretRef: { name: {{ quote . }} }
            {{- end }}
          ports:
            - { name: http, containerPort: 8101 }
            - { name: redis, containerPort: 7101 }
            - { name: sentinel, containerPort: {{ include "toystore.sentinelPort" . }} }
            - { name: peers, containerPort: 9101 }
            - { name: gossip, containerPort: 9101, protocol: UDP }
          startupProbe: # the health checks answer plain HTTP even with a certificate, so no probe needs a scheme
            httpGet: { path: /health/startup, port: http }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /health/live, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: "/health/ready?settled=true", port: http }
            periodSeconds: 2
            timeoutSeconds: 5
          lifecycle:
            preStop:
              exec:
                command: [/app/toystore, drain, --force, --timeout=5s, "--node={{ $scheme }}://127.0.0.1:8101"]
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /home/app }
            - { name: cluster, mountPath: /etc/toystore }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.tls.enabled }}
            - { name: tls, mountPath: /etc/toystore-tls, readOnly: true }
            {{- end }}
            {{- if $backup.claim }}
            - { name: backups, mountPath: /backups }
            {{- end }}
            {{- if $backup.keySecret }}
            - { name: backup-key, mountPath: /etc/toystore-backup, readOnly: true }
            {{- end }}
      volumes:
        - name: cluster
          configMap: { name: toystore }
        {{- if .Values.tls.enabled }}
        - name: tls
          secret: { secretName: {{ .Values.tls.secret | quote }}, defaultMode: 288 } # 0440
        {{- end }}
        {{- with $backup.claim }}
        - name: backups
          persistentVolumeClaim: { claimName: {{ quote . }} }
        {{- end }}
        {{- with $backup.keySecret }}
        - name: backup-key
          secret: { secretName: {{ quote . }}, defaultMode: 288 }
        {{- end }}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size | quote }} }
