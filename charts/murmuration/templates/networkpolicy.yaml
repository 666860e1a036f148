{{- define "murmuration.dnsEgress" -}}
# DNS.
- ports:
    - port: 53
      protocol: UDP
    - port: 53
      protocol: TCP
    {{- if .Values.openshift }}
    # The DNS pods of OpenShift. Policies apply to the port of the pod, not of its Service.
    - port: 5353
      protocol: UDP
    - port: 5353
      protocol: TCP
    {{- end }}
{{- end }}
{{- /* `helm upgrade --reuse-values` brings no defaults of new values. */}}
{{- $training := .Values.networkPolicy.training | default dict }}
{{- if and $training.limitEgress (not (and .Values.networkPolicy.enabled .Values.networkPolicy.validators.enabled)) }}
{{- fail "networkPolicy.training.limitEgress needs networkPolicy.enabled and networkPolicy.validators.enabled." }}
{{- end }}
{{- if and $training.extraEgress (not $training.limitEgress) }}
{{- fail "networkPolicy.training.extraEgress has no effect without networkPolicy.training.limitEgress." }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "murmuration.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "murmuration.labels" . | nindent 4 }}
  {{- with include "murmuration.annotations" (dict "root" $) }}
  {{- . | nindent 2 }}
  {{- end }}
spec:
  podSelector:
    matchLabels:
      {{- include "murmuration.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - port: metrics
      {{- with .Values.networkPolicy.operator.metricsFrom }}
      from:
        {{- toYaml . | nindent 8 }}
        # The pod of `helm test`.
        - podSelector:
            matchLabels:
              {{- include "murmuration.testLabels" $ | nindent 14 }}
      {{- end }}
    # Probes come from the kubelet.
    - ports:
        - port: health
    {{- if include "murmuration.servesPage" . }}
    # The web page, which shows nothing without a token.
    - ports:
        - port: ui
    {{- end }}
    {{- with .Values.networkPolicy.operator.extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  egress:
    {{- include "murmuration.dnsEgress" . | nindent 4 }}
    # The API server. It has no pod that a selector could match.
    - ports:
        {{- range .Values.networkPolicy.operator.apiServerPorts }}
        - port: {{ . }}
        {{- end }}
    {{- with .Values.networkPolicy.operator.rpcPorts }}
    # RPC endpoints of chains.
    - ports:
        {{- range . }}
        - port: {{ . }}
        {{- end }}
    {{- end }}
    # Validators in all namespaces, since the operator is a peer in their networks.
    - to:
        - namespaceSelector: {}
          podSelector:
            matchExpressions:
              - key: murmuration.dev/network
                operator: Exists
      ports:
        - port: 4001
        - port: 4002
    # The pod of `murmur chain start`.
    - to:
        - podSelector:
            matchLabels:
              murmuration.dev/trial-chain: "true"
      ports:
        - port: 8545
    {{- with .Values.networkPolicy.operator.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- if .Values.networkPolicy.validators.enabled }}
{{- $namespaces := .Values.networkPolicy.validators.namespaces | default .Values.watchNamespaces | default (list "default" .Release.Namespace) }}
{{- range $namespaces | uniq }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "murmuration.fullname" $ }}-validators
  namespace: {{ . }}
  labels:
    {{- include "murmuration.labels" $ | nindent 4 }}
  {{- with include "murmuration.annotations" (dict "root" $) }}
  {{- . | nindent 2 }}
  {{- end }}
spec:
  podSelector:
    matchExpressions:
      - key: murmuration.dev/network
        operator: Exists
  policyTypes: [Ingress]
  ingress:
    # Connections between peers: validators of the same namespace, and operators.
    - from:
        - podSelector:
            matchExpressions:
              - key: murmuration.dev/network
                operator: Exists
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ $.Release.Namespace }}
          podSelector:
            matchLabels:
              {{- include "murmuration.selector" $ | nindent 14 }}
        {{- with $.Values.networkPolicy.validators.overlayFrom }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - port: 4001
        - port: 4002
        # Seats of one owner pass on the gossip of a joint network to each other.
        - port: 4003
    # Health, metrics and predictions.
    - ports:
        - port: 8080
      {{- with $.Values.networkPolicy.validators.httpFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    # Invited workers. Nothing listens unless a Model has learning.workers.
    - ports:
        - port: 4004
      {{- with $.Values.networkPolicy.validators.workersFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    # Training pods of the same namespace.
    - from:
        - podSelector:
            matchExpressions:
              - key: murmuration.dev/training-model
                operator: Exists
      ports:
        - port: 4005
    {{- with $.Values.networkPolicy.validators.extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
---
# Training pods connect to their validators, and nobody connects to them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "murmuration.fullname" $ }}-training
  namespace: {{ . }}
  labels:
    {{- include "murmuration.labels" $ | nindent 4 }}
  {{- with include "murmuration.annotations" (dict "root" $) }}
  {{- . | nindent 2 }}
  {{- end }}
spec:
  podSelector:
    matchExpressions:
      - key: murmuration.dev/training-model
        operator: Exists
  {{- if $training.limitEgress }}
  policyTypes: [Ingress, Egress]
  egress:
    {{- include "murmuration.dnsEgress" $ | nindent 4 }}
    # Validators of the same namespace.
    - to:
        - podSelector:
            matchExpressions:
              - key: murmuration.dev/network
                operator: Exists
      ports:
        - port: 4005
    {{- with $training.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- else }}
  policyTypes: [Ingress]
  {{- end }}
---
# Seats that have an address or a Service. They admit only the seats of the agreement and the buyers of jobs.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "murmuration.fullname" $ }}-seats
  namespace: {{ . }}
  labels:
    {{- include "murmuration.labels" $ | nindent 4 }}
  {{- with include "murmuration.annotations" (dict "root" $) }}
  {{- . | nindent 2 }}
  {{- end }}
spec:
  podSelector:
    matchLabels:
      murmuration.dev/exposed-seat: "true"
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 4003
      {{- with $.Values.networkPolicy.validators.seatsFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
