{{- with .Values.archive }}
{{- if .target }}
# The archive is a setting of the cluster, so one command starts it, or changes how long it keeps.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-archive
  labels: {{ include "basalt.allLabels" (list $) }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  # It fails until the cluster has formed.
  backoffLimit: 10
  template:
    # Without the selector's label, so that the services and the disruption budget do not count this pod.
    metadata:
      labels: {{ toJson (omit (fromJson (include "basalt.allLabels" (list $ $.Values.podLabels))) "app.kubernetes.io/name") }}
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
            - { name: BASALT_ADDRESS, value: "{{ $.Release.Name }}-1.{{ $.Release.Name }}-nodes:7379" }
            {{- include "basalt.credentials" $ | nindent 12 }}
          volumeMounts:
            {{- include "basalt.mounts" $ | nindent 12 }}
{{- end }}
{{- end }}
