{{- with .Values.serviceMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $.Release.Name }}
  labels: {{ include "basalt.allLabels" (list $ .labels) }}
spec:
  selector:
    matchLabels: {{ include "basalt.labels" $ }}
  # Only the service of the nodes has this port. It also lists pods that are not ready.
  endpoints:
    - port: metrics
      interval: {{ .interval }}
      # The alert rules need one job for each cluster, whose name begins with "basalt".
      relabelings:
        - { action: replace, targetLabel: job, replacement: "basalt/{{ $.Release.Namespace }}/{{ $.Release.Name }}" }
{{- end }}
{{- end }}
