# Gives each pod a name even before it is ready, because a node is not ready until it has found the others.
apiVersion: v1
kind: Service
metadata:
  name: toystore
  {{- include "toystore.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: toystore }
  ports:
    - { name: http, appProtocol: {{ include "toystore.httpProtocol" $ }}, port: 8101 }
    - { name: redis, port: 7101 }
    - { name: sentinel, port: {{ include "toystore.sentinelPort" . }} }
    - { name: peers, port: 9101 }
    - { name: gossip, port: 9101, protocol: UDP }
---
# For clients: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: toystore-clients
  {{- include "toystore.metadata" . | nindent 2 }}
spec:
  selector: { app: toystore }
  ports:
    - { name: http, appProtocol: {{ include "toystore.httpProtocol" $ }}, port: 8101 }
    - { name: redis, port: 7101 }
    - { name: sentinel, port: 6101, targetPort: sentinel }
{{- if .Values.announce }}
{{- range $index := until (int .Values.nodes) }}
---
# For clients outside Kubernetes: the addresses of one member in cluster.json.
apiVersion: v1
kind: Service
metadata:
  name: toystore-{{ $index }}
  {{- include "toystore.metadata" $ | nindent 2 }}
spec:
  type: NodePort
  publishNotReadyAddresses: true # a drained node still serves
  selector: { statefulset.kubernetes.io/pod-name: toystore-{{ $index }} }
  ports:
    - { name: http, appProtocol: {{ include "toystore.httpProtocol" $ }}, port: 8101, nodePort: {{ add 30801 $index }} }
    - { name: redis, port: 7101, nodePort: {{ add 30701 $index }} }
    - { name: sentinel, port: {{ include "toystore.sentinelPort" $ }}, nodePort: {{ add 30601 $index }} }
{{- end }}
{{- end }}
