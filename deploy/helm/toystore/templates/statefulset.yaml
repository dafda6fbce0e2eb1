{{- $backup := .Values.backup }}
{{- if and $backup.to $backup.claim }}
  {{- fail "Set either backup.to or backup.claim, not both." }}
{{- else if and $backup.to (not (hasPrefix "s3://" $backup.to)) }}
  {{- fail "backup.to must begin with s3://. For a directory, name a ReadWriteMany claim in backup.claim." }}
{{- else if and (or $backup.every $backup.keep $backup.keySecret $backup.credentialsSecret) (not (or $backup.to $backup.claim)) }}
  {{- fail "Backups need a place: set backup.to or backup.claim." }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: toystore
  {{- include "toystore.metadata" . | nindent 2 }}
spec:
  serviceName: toystore
  replicas: {{ .Values.nodes }} # the members in cluster.json
  podManagementPolicy: Parallel
  updateStrategy: { type: OnDelete } # a rolling update would ignore the disruption budget: use restart.sh
  selector:
    matchLabels: { app: toystore }
  template:
    metadata:
      labels: { app: toystore }
    spec:
      terminationGracePeriodSeconds: 30
      {{- range $name, $value := pick .Values "serviceAccountName" "imagePullSecrets" "nodeSelector" "tolerations" "affinity" }}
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
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: toystore }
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
            - { name: TOYSTORE_REDIS, value: "0.0.0.0:7101" }
            {{- range .Values.env }}
            - {{ toJson . }}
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
            httpGet: { path: /health/ready, port: http }
            periodSeconds: 2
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
