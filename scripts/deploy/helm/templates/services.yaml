# Clients connect here. Any node that is ready serves all keys.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "basalt.allLabels" (list .) }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- with .Values.service.ipFamilyPolicy }}
  ipFamilyPolicy: {{ . }}
  {{- end }}
  selector: {{ include "basalt.labels" . }}
  ports:
    - { name: redis, port: 6379, targetPort: redis }
    - { name: dynamodb, port: 8000, targetPort: dynamodb }
    - { name: ordered-keys, port: 50051, targetPort: ordered-keys{{ if not .Values.tls.clientsSecret }}, appProtocol: kubernetes.io/h2c{{ end }} }
    - { name: router, port: 8080, targetPort: router }
    - { name: manager, port: 8081, targetPort: manager }
---
# Gives each node a name that stays. Nodes must find each other before they are ready, because they need a leader to become so.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{ include "basalt.allLabels" (list .) }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "basalt.labels" . }}
  ports:
    - { name: grpc, port: 7379, targetPort: grpc }
    - { name: metrics, port: 9090, targetPort: metrics }
