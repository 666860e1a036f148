{{- $roles := .Values.rbac.userRoles | default (dict "create" true "aggregate" true) }}
{{- if $roles.create }}
{{- $name := include "murmuration.fullname" . }}
{{- $labels := include "murmuration.labels" . }}
{{- $annotations := include "murmuration.annotations" (dict "root" .) }}
{{- $aggregate := $roles.aggregate }}
# For people who look at fleets and models. No Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-view
  labels:
    {{- $labels | nindent 4 }}
    {{- if $aggregate }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    {{- end }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  - apiGroups: [murmuration.dev]
    resources: [validatorfleets, validatornodes, models, modelshards, networks, stakekeyreservations]
    verbs: [get, list, watch]
---
# For people who run fleets and models. No Secrets, no stake key reservations, which are locks, and no changes of Networks.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-edit
  labels:
    {{- $labels | nindent 4 }}
    {{- if $aggregate }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    {{- end }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  - apiGroups: [murmuration.dev]
    resources: [validatorfleets, validatornodes, models, modelshards, networks, stakekeyreservations]
    verbs: [get, list, watch]
  - apiGroups: [murmuration.dev]
    resources: [validatorfleets, validatornodes, models, modelshards]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [murmuration.dev]
    resources: [validatorfleets/scale]
    verbs: [get, update, patch]
{{- if include "murmuration.admissionApi" . }}
---
# For people who train Models on fleets that others run. No Secrets. It exists only with the admission policy, without which a Model
# could name any Secret of its namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-train
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  # For kubectl get and describe, to which messages refer.
  - apiGroups: [murmuration.dev]
    resources: [validatorfleets, validatornodes, modelshards, networks]
    verbs: [get]
  {{- include "murmuration.trainRules" . | nindent 2 }}
{{- end }}
---
# For people who manage keys with `murmur key`, and agreements with `murmur network`. Whoever has this role can read every Secret where it is bound.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-key-admin
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  - apiGroups: [murmuration.dev]
    resources: [validatornodes]
    verbs: [get, list, watch, patch]
  - apiGroups: [murmuration.dev]
    resources: [stakekeyreservations]
    verbs: [get, list, watch, create, patch, delete]
  # Whoever can change a Network can have the authority key sign agreements with other owners.
  - apiGroups: [murmuration.dev]
    resources: [networks]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, update, patch]
{{- end }}
