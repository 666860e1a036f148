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
{{- define "murmuration.policyMetadata" -}}
name: {{ include "murmuration.fullname" .root }}-{{ .name }}
namespace: {{ .namespace }}
labels:
  {{- include "murmuration.labels" .root | nindent 2 }}
  # The operator copies it from its own namespace to those with validators that lack it.
  murmuration.dev/for-validators: "true"
{{- with include "murmuration.annotations" (dict "root" .root) }}
{{- . | nindent 0 }}
{{- end }}
{{- end }}
{{- /* Who reads metrics: Prometheus, and users through the proxy of the API server, whose addresses only a connected Helm finds. */}}
{{- $readers := .Values.networkPolicy.operator.metricsFrom | default list }}
{{- if .Values.networkPolicy.enabled }}
{{- $scrapesValidators := and (.Values.metrics.podMonitor).enabled .Values.networkPolicy.validators.enabled (not .Values.networkPolicy.validators.httpFrom) }}
{{- if and (not $readers) (or (.Values.metrics.serviceMonitor).enabled $scrapesValidators) }}
{{- fail "The NetworkPolicies would keep Prometheus out. Name its namespace: --set-json 'networkPolicy.operator.metricsFrom=[{\"namespaceSelector\":{\"matchLabels\":{\"kubernetes.io/metadata.name\":\"monitoring\"}}}]'" }}
{{- end }}
{{- range (lookup "discovery.k8s.io/v1" "EndpointSlice" "default" "kubernetes").endpoints }}
{{- range .addresses }}
{{- $readers = append $readers (dict "ipBlock" (dict "cidr" (printf "%s/%s" . (contains ":" . | ternary "128" "32")))) }}
{{- end }}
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
      from:
        {{- with $readers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if .Values.networkPolicy.operator.metricsFrom }}
        # The pod of `helm test`.
        - podSelector:
            matchLabels:
              {{- include "murmuration.testLabels" $ | nindent 14 }}
        {{- else }}
        - podSelector: {}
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
{{- $named := .Values.networkPolicy.validators.namespaces | default list }}
{{- $namespaces := append ($named | default (list "default")) .Release.Namespace }}
{{- with .Values.watchNamespaces }}
{{- $namespaces = concat $named . }}
{{- end }}
{{- range $namespaces | uniq }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "murmuration.policyMetadata" (dict "root" $ "name" "validators" "namespace" .) | nindent 2 }}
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
      from:
        {{- with $.Values.networkPolicy.validators.httpFrom }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - podSelector: {}
        {{- end }}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ $.Release.Namespace }}
          podSelector:
            matchLabels:
              {{- include "murmuration.selector" $ | nindent 14 }}
        {{- with $readers }}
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
{{- if not $.Values.networkPolicy.validators.httpFrom }}
---
# Validators behind a Model's Service of type NodePort or LoadBalancer. The operator labels all others.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "murmuration.policyMetadata" (dict "root" $ "name" "published" "namespace" .) | nindent 2 }}
spec:
  podSelector:
    matchExpressions:
      - key: murmuration.dev/network
        operator: Exists
      - key: murmuration.dev/http-internal
        operator: DoesNotExist
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 8080
{{- end }}
---
# Training pods connect to their validators, and nobody connects to them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "murmuration.policyMetadata" (dict "root" $ "name" "training" "namespace" .) | nindent 2 }}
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
  {{- include "murmuration.policyMetadata" (dict "root" $ "name" "seats" "namespace" .) | nindent 2 }}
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
