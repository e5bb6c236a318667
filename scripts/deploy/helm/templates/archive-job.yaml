{{- with .Values.archive }}
{{- if .target }}
# The archive is a setting of the cluster, so one command starts it, or changes how long it keeps.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-archive
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  # It fails until the cluster has formed.
  backoffLimit: 10
  template:
    spec:
      restartPolicy: OnFailure
      {{- include "basalt.pod" $ | nindent 6 }}
      containers:
        - name: archive
          {{- include "basalt.container" $ | nindent 10 }}
          args:
            - archive
            - start
            - {{ quote .target }}
            - --keep={{ .keep }}
            {{- with .s3Endpoint }}
            - --s3-endpoint={{ . }}
            {{- end }}
            {{- if .keySecret }}
            - --key-file=/run/secrets/basalt/archive.key
            {{- end }}
          env:
            - { name: BASALT_ADDRESS, value: "{{ include "basalt.address" (list $.Release.Name 1) }}" }
            {{- include "basalt.credentials" $ | nindent 12 }}
          volumeMounts:
            - { name: secrets, mountPath: /run/secrets/basalt, readOnly: true }
{{- end }}
{{- end }}
