{{- if .Values.rbac.create }}
{{- $name := include "murmuration.fullname" . }}
{{- $labels := include "murmuration.labels" . | nindent 4 }}
{{- $annotations := include "murmuration.annotations" (dict "root" .) }}
{{- $subjects := printf "- kind: ServiceAccount\n  name: %s\n  namespace: %s" (include "murmuration.serviceAccount" .) .Release.Namespace }}
# Permissions in each namespace in which the operator manages fleets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-fleets
  labels: {{- $labels }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  # Fleets and networks are created by users. The operator reads them and updates their status.
  - apiGroups: [murmuration.dev]
    resources: [validatorfleets, networks]
    verbs: [get, list, watch]
  # For the finalizer of a network with debts.
  - apiGroups: [murmuration.dev]
    resources: [networks]
    verbs: [patch]
  # Created by users, or by the operator for an agreement or a job. It deletes only the models of jobs.
  - apiGroups: [murmuration.dev]
    resources: [models]
    verbs: [get, list, watch, create, patch, delete]
  # Created by users, or by the operator for a fleet or a model.
  - apiGroups: [murmuration.dev]
    resources: [validatornodes, modelshards]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [murmuration.dev]
    resources: [validatornodes/status, validatorfleets/status, models/status, modelshards/status, networks/status]
    verbs: [get, update, patch]
  # Needed for owner references if the admission plugin OwnerReferencesPermissionEnforcement is enabled.
  - apiGroups: [murmuration.dev]
    resources: [validatornodes/finalizers, validatorfleets/finalizers, models/finalizers, modelshards/finalizers, networks/finalizers]
    verbs: [update]
  # Pods, Services, volumes and charters of validators, and Services of models.
  - apiGroups: [""]
    resources: [pods, services, persistentvolumeclaims, configmaps]
    verbs: [get, list, watch, create, update, patch, delete]
  # Keys of validators. The operator watches the Secrets with its label, and gets those that a spec names. Rules cannot select
  # by label. Set watchNamespaces to keep it from all other namespaces. It never changes a Secret.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch, create, delete]
  # Limits how many validators of a fleet can be evicted at once.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
---
# Cluster-wide permissions: stake key reservations, NetworkPolicies, and reading the state of nodes and namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-cluster
  labels: {{- $labels }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  - apiGroups: [murmuration.dev]
    resources: [stakekeyreservations]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [murmuration.dev]
    resources: [stakekeyreservations/status]
    verbs: [get, update, patch]
  - apiGroups: [""]
    resources: [nodes, namespaces]
    verbs: [get, list, watch]
  {{- if not .Values.watchNamespaces }}
  # Copies of the chart's NetworkPolicies, in each namespace with validators. It can write no other policy.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    resourceNames:
      {{- range list "validators" "published" "training" "seats" }}
      - {{ $name }}-{{ . }}-copy
      {{- end }}
    verbs: [create, patch, delete]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-cluster
  labels: {{- $labels }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-cluster
subjects:
  {{- $subjects | nindent 2 }}
{{- if .Values.watchNamespaces }}
{{- range .Values.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-fleets
  namespace: {{ . }}
  labels: {{- $labels }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-fleets
subjects:
  {{- $subjects | nindent 2 }}
{{- end }}
{{- else }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-fleets
  labels: {{- $labels }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-fleets
subjects:
  {{- $subjects | nindent 2 }}
{{- end }}
---
# Permissions in the operator's own namespace: leader election, the authority key and its record. It may not delete them.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, update, patch]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [murmuration-authority]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch, create, update, patch]
  # Its own pod, for events about it.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  {{- $subjects | nindent 2 }}
{{- end }}
