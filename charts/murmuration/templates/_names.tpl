{{- /*
`helm upgrade --reuse-values` renders this chart with the default values of the installed release. Values that release 0.1.0 did not
have are therefore missing, and need a default here as well.
*/ -}}
{{- define "murmuration.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 40 | trimSuffix "-" }}
{{- end }}

{{- define "murmuration.fullname" -}}
{{- if .Values.fullnameOverride }}
{{- .Values.fullnameOverride | trunc 40 | trimSuffix "-" }}
{{- else if contains (include "murmuration.name" .) .Release.Name }}
{{- .Release.Name | trunc 40 | trimSuffix "-" }}
{{- else }}
{{- printf "%s-%s" .Release.Name (include "murmuration.name" .) | trunc 40 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{- define "murmuration.selector" -}}
app.kubernetes.io/name: {{ include "murmuration.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: operator
{{- end }}

{{- /* Labels of the pod of `helm test`. */ -}}
{{- define "murmuration.testLabels" -}}
app.kubernetes.io/name: {{ include "murmuration.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: test
{{- end }}

{{- define "murmuration.ownLabels" -}}
{{ include "murmuration.selector" . }}
app.kubernetes.io/part-of: murmuration
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version }}
{{- end }}

{{- /* Labels of all objects. commonLabels cannot change the chart's own ones, which selectors use. */ -}}
{{- define "murmuration.labels" -}}
{{- toYaml (merge (include "murmuration.ownLabels" . | fromYaml) (.Values.commonLabels | default dict)) }}
{{- end }}

{{- define "murmuration.podLabels" -}}
{{- toYaml (merge (include "murmuration.ownLabels" . | fromYaml) .Values.podLabels (.Values.commonLabels | default dict)) }}
{{- end }}

{{- /* The field annotations, or nothing if it would be empty. Takes the root context and the object's own annotations. */ -}}
{{- define "murmuration.annotations" -}}
{{- with merge (dict) (.own | default dict) (.root.Values.commonAnnotations | default dict) -}}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "murmuration.crdMetadata" -}}
labels:
  {{- toYaml (merge (dict "app.kubernetes.io/name" "murmuration") (.Values.commonLabels | default dict)) | nindent 2 }}
{{- /* Kept on uninstall. Deleting a CRD would delete all objects of its kind. */}}
{{- $own := merge (dict "helm.sh/resource-policy" "keep") (.Values.crds.annotations | default dict) }}
{{ include "murmuration.annotations" (dict "root" . "own" $own) }}
{{- end }}

{{- /* Not empty if the operator serves the web page. */ -}}
{{- define "murmuration.servesPage" -}}
{{- if (.Values.ui | default dict).enabled }}yes{{ end }}
{{- end }}

{{- /* The apiVersion of the admission policy, or nothing if there is none. Kubernetes 1.29 has the kind only behind a feature gate. */ -}}
{{- define "murmuration.admissionApi" -}}
{{- if (.Values.admissionPolicy | default (dict "enabled" true)).enabled }}
{{- if semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version -}}
admissionregistration.k8s.io/v1
{{- else if .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1beta1/ValidatingAdmissionPolicy" -}}
admissionregistration.k8s.io/v1beta1
{{- end }}
{{- end }}
{{- end }}

{{- define "murmuration.serviceAccount" -}}
{{- if .Values.serviceAccount.create }}
{{- default (include "murmuration.fullname" .) .Values.serviceAccount.name }}
{{- else }}
{{- default "default" .Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{- /* Adds the registry to the name of an image that names none. Takes the root context and the name. */ -}}
{{- define "murmuration.inRegistry" -}}
{{- $global := .root.Values.global | default dict }}
{{- $registry := $global.imageRegistry | default .root.Values.image.registry | default "" | trimSuffix "/" }}
{{- if and $registry (not (regexMatch "^(localhost|[^/]*[.:][^/]*)/" .name)) -}}
{{ $registry }}/{{ .name }}
{{- else -}}
{{ .name }}
{{- end }}
{{- end }}

{{- define "murmuration.image" -}}
{{- $name := include "murmuration.inRegistry" (dict "root" . "name" .Values.image.repository) }}
{{- if .Values.image.digest -}}
{{ $name }}@{{ .Values.image.digest }}
{{- else -}}
{{ $name }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}
{{- end }}

{{- define "murmuration.validatorImage" -}}
{{- if .Values.validators.image }}
{{- include "murmuration.inRegistry" (dict "root" . "name" .Values.validators.image) }}
{{- else }}
{{- include "murmuration.image" . }}
{{- end }}
{{- end }}

{{- /* The field imagePullSecrets of the operator's pods, or nothing. */ -}}
{{- define "murmuration.pullSecrets" -}}
{{- $global := .Values.global | default dict }}
{{- with concat ($global.imagePullSecrets | default list) .Values.imagePullSecrets | uniq -}}
imagePullSecrets:
  {{- range . }}
  - name: {{ kindIs "string" . | ternary . (get (kindIs "map" . | ternary . dict) "name") }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* Names of the pull secrets of validators, separated by commas. */ -}}
{{- define "murmuration.validatorPullSecrets" -}}
{{- $secrets := (include "murmuration.pullSecrets" . | fromYaml).imagePullSecrets }}
{{- if kindIs "slice" .Values.validators.imagePullSecrets }}
{{- $secrets = .Values.validators.imagePullSecrets }}
{{- end }}
{{- $names := list }}
{{- range $secrets }}
{{- $names = append $names .name }}
{{- end }}
{{- join "," $names }}
{{- end }}

{{- define "murmuration.podSecurityContext" -}}
{{- $context := .Values.podSecurityContext }}
{{- if kindIs "invalid" $context }}
{{- $context = dict "runAsNonRoot" true "runAsUser" 65532 "runAsGroup" 65532 "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- end }}
{{- if .Values.openshift }}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}
{{- end }}
{{- toYaml $context }}
{{- end }}

{{- define "murmuration.securityContext" -}}
{{- $context := .Values.securityContext }}
{{- if kindIs "invalid" $context }}
{{- $context = dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- end }}
{{- toYaml $context }}
{{- end }}
