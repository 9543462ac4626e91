{{- include "wamp-operator.refuseWiderScope" . -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "wamp-operator.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "wamp-operator.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {{- include "wamp-operator.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- /* This label lets it reach the routers, whatever the chart is called. */}}
        {{- $operator := dict "wamp-operator.io/operator" "true" }}
        {{- merge (include "wamp-operator.labels" . | fromYaml) (.Values.podLabels | default dict) | merge $operator | toYaml | nindent 8 }}
      annotations:
        {{- $container := dict "kubectl.kubernetes.io/default-container" "operator" }}
        {{- /* Routers exclude their admin port from their sidecars, so the operator's must not send mTLS to it. */}}
        {{- $mesh := dict "traffic.sidecar.istio.io/excludeOutboundPorts" "9090" "config.linkerd.io/skip-outbound-ports" "9090" }}
        {{- merge (dict) (.Values.podAnnotations | default dict) $mesh | mergeOverwrite $container | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "wamp-operator.serviceAccount" . | quote }}
      terminationGracePeriodSeconds: 10
      {{- include "wamp-operator.imagePullSecrets" . | nindent 6 }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      securityContext: {{- include "wamp-operator.podSecurity" . | nindent 8 }}
      containers:
      - name: operator
        image: {{ include "wamp-operator.image" (dict "image" .Values.image "root" .) }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        - --leader-elect
        - --router-image={{ include "wamp-operator.image" (dict "image" .Values.router.image "root" .) }}
        {{- with .Values.router.imagePullSecrets }}
        - --router-image-pull-secrets={{ join "," . }}
        {{- end }}
        - --log-level={{ .Values.logLevel }}
        {{- if .Values.metrics.enabled }}
        - --metrics-bind-address=:{{ .Values.metrics.port }}
        - --metrics-secure={{ .Values.metrics.secure }}
        {{- else }}
        - --metrics-bind-address=0
        {{- end }}
        {{- with .Values.watchNamespaces }}
        - --watch-namespaces={{ join "," . }}
        {{- end }}
        {{- with .Values.scaler }}{{ if .enabled }}
        - --scaler-bind-address=:{{ .port }}
        - --scaler-service={{ include "wamp-operator.name" $ }}-scaler
        {{- if .tlsSecret }}
        - --scaler-certificate=/etc/wamp-operator/scaler
        {{- if .clientCertificates }}
        - --scaler-client-ca=/etc/wamp-operator/scaler/ca.crt
        {{- end }}
        {{- end }}
        {{- end }}{{ end }}
        {{- range .Values.extraArgs }}
        - {{ . | quote }}
        {{- end }}
        env:
        - name: POD_NAME # that the lease is held by
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: WAMP_OPERATOR_NODE # a router that answers from another node shows that this one is not cut off
          valueFrom:
            fieldRef:
              fieldPath: spec.nodeName
        {{- if (.Values.scaler).enabled }}
        - name: POD_IP # one for each IP family; the Service of the scaler leads to that of its own family
          valueFrom:
            fieldRef:
              fieldPath: status.podIPs
        {{- end }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        ports:
        {{- if .Values.metrics.enabled }}
        - name: metrics
          containerPort: {{ .Values.metrics.port }}
        {{- end }}
        {{- if (.Values.scaler).enabled }}
        - name: scaler
          containerPort: {{ .Values.scaler.port }}
        {{- end }}
        - name: probes
          containerPort: 8081
        livenessProbe:
          httpGet:
            path: /healthz
            port: probes
          {{- with .Values.probes.liveness }}
          {{- toYaml . | nindent 10 }}
          {{- end }}
        readinessProbe:
          httpGet:
            path: /readyz
            port: probes
          {{- with .Values.probes.readiness }}
          {{- toYaml . | nindent 10 }}
          {{- end }}
        {{- with .Values.resources }}
        resources: {{- toYaml . | nindent 10 }}
        {{- end }}
        securityContext: {{- include "wamp-operator.containerSecurity" . | nindent 10 }}
        {{- if and (.Values.scaler).enabled .Values.scaler.tlsSecret }}
        volumeMounts:
        - name: scaler
          mountPath: /etc/wamp-operator/scaler
          readOnly: true
      volumes:
      - name: scaler
        secret:
          secretName: {{ .Values.scaler.tlsSecret | quote }}
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{- toYaml .Values.topologySpreadConstraints | nindent 8 }}
      {{- else if gt (int .Values.replicas) 1 }}
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        matchLabelKeys: [pod-template-hash] # the pods that a rollout replaces do not count
        labelSelector:
          matchLabels: {{- include "wamp-operator.selector" . | nindent 12 }}
      {{- end }}
