{{- $name := .Release.Name }}
{{- $members := list }}
{{- range list 1 2 3 }}
{{- $members = append $members (printf "%d=%s" . (include "basalt.address" (list $name .))) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.nodes }}
  # The number of a pod is the id of its node, and ids begin at 1.
  ordinals: { start: 1 }
  # No node of a new cluster is ready until all have met, so they must start together. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: 30
  selector:
    matchLabels: {{ include "basalt.labels" . }}
  template:
    metadata:
      labels: {{ include "basalt.labels" . }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ include "basalt.labels" . }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          {{- if gt (int .Values.zones) 1 }}
          minDomains: {{ .Values.zones }}
          whenUnsatisfiable: DoNotSchedule
          {{- else }}
          whenUnsatisfiable: ScheduleAnyway
          {{- end }}
          labelSelector:
            matchLabels: {{ include "basalt.labels" . }}
      # The wait for health, and a minute to hand the shards over.
      terminationGracePeriodSeconds: {{ add .Values.healthWaitSeconds 60 }}
      {{- include "basalt.pod" . | nindent 6 }}
      containers:
        - name: basalt
          {{- include "basalt.container" . | nindent 10 }}
          # --cluster and --join matter only while the volume is empty.
          command:
            - sh
            - -c
            - |
              set -- serve --node-id "$POD_NUMBER" ${ZONE:+--zone "$ZONE"}
              [ "$POD_NUMBER" -gt 3 ] || exec basalt "$@" --cluster "$FIRST_MEMBERS" --shards "$FIRST_SHARDS"
              exec basalt "$@" --join "$FIRST_NODE" --advertise-host "$POD_HOST"
          env:
            - name: POD_NUMBER
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
            # Kubernetes 1.35 and later copy this label from the machine.
            - name: ZONE
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
            - { name: POD_HOST, value: "{{ $name }}-$(POD_NUMBER).{{ $name }}-nodes" }
            - { name: FIRST_NODE, value: "{{ include "basalt.address" (list $name 1) }}" }
            - { name: FIRST_MEMBERS, value: "{{ join "," $members }}" }
            - { name: FIRST_SHARDS, value: "{{ .Values.shards }}" }
            # The root of a volume may have other entries, such as lost+found.
            - { name: BASALT_DATA_DIR, value: /data/basalt }
            - { name: BASALT_REQUIREPASS_FILE, value: /run/secrets/basalt/password }
            {{- include "basalt.credentials" . | nindent 12 }}
            {{- if .Values.tls.clientsSecret }}
            - { name: BASALT_REDIS_PORT, value: "off" }
            - { name: BASALT_REDIS_TLS_PORT, value: "6379" }
            - { name: BASALT_REDIS_TLS_CERT, value: /run/secrets/basalt/clients.crt }
            - { name: BASALT_REDIS_TLS_KEY, value: /run/secrets/basalt/clients.key }
            {{- end }}
            {{- range $option, $value := .Values.options }}
            - { name: BASALT_{{ $option | upper | replace "-" "_" }}, value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }} }
            {{- end }}
          {{- with .Values.archive.credentialsSecret }}
          envFrom:
            - secretRef: { name: {{ . }} }
          {{- end }}
          ports:
            - { name: redis, containerPort: 6379 }
            - { name: grpc, containerPort: 7379 }
            - { name: metrics, containerPort: 9090 }
            - { name: dynamodb, containerPort: 8000 }
            - { name: ordered-keys, containerPort: 50051 }
            - { name: router, containerPort: 8080 }
            - { name: manager, containerPort: 8081 }
            - { name: manager-metrics, containerPort: 9091 }
          # Allows ten minutes for opening the data.
          startupProbe:
            httpGet: { path: /health, port: metrics }
            periodSeconds: 2
            failureThreshold: 300
          # /health does not depend on other nodes, so the loss of a majority restarts nobody.
          livenessProbe:
            httpGet: { path: /health, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /ready, port: metrics }
            periodSeconds: 2
            timeoutSeconds: 2
          # A ready node may still lag. So a node stops only when all others are up and have caught up.
          lifecycle:
            preStop:
              exec:
                command: [timeout, "{{ .Values.healthWaitSeconds }}", sh, -c, "until basalt status; do sleep 2; done"]
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secrets, mountPath: /run/secrets/basalt, readOnly: true }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size }} }
