apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: toystore
  {{- include "toystore.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: toystore }
