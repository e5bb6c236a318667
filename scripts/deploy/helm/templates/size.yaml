# All pods found a new cluster together, so empty ones cannot do so while another pod has data.
# The number is not in the pods' template, because each change of it would then restart all pods.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-size
  labels: {{ include "basalt.allLabels" (list .) }}
data:
  nodes: "{{ .Values.nodes }}"
