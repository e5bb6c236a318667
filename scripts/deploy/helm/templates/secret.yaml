{{- if not .Values.existingSecret }}
{{- $present := (lookup "v1" "Secret" .Release.Namespace .Release.Name).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "basalt.allLabels" (list .) }}
  # The volumes outlast the release, so their secrets do, too.
  annotations: { helm.sh/resource-policy: keep }
data:
  {{- range list "password" "cluster-secret" }}
  {{ . }}: {{ get $present . | default (randAlphaNum 32 | b64enc) }}
  {{- end }}
{{- end }}
