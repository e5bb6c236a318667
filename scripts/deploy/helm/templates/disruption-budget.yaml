# Two of a shard's three copies are a majority, so maintenance may take only one node away.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "basalt.allLabels" (list .) }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "basalt.labels" . }}
