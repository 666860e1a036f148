{{- define "murmuration.trainRules" -}}
# Generated from src/cli/doctor/permissions.ts by `npm run chart`.
- {apiGroups: ["murmuration.dev"], resources: [validatorfleets], verbs: [list, watch]}
- {apiGroups: ["murmuration.dev"], resources: [validatornodes], verbs: [list, watch]}
- {apiGroups: ["murmuration.dev"], resources: [models], verbs: [list, get, watch, patch, create, delete]}
- {apiGroups: ["murmuration.dev"], resources: [modelshards], verbs: [list, watch]}
- {apiGroups: ["murmuration.dev"], resources: [networks], verbs: [list, watch]}
- {apiGroups: [""], resources: [pods/proxy], verbs: [get, create]}
- {apiGroups: [""], resources: [pods/portforward], verbs: [get, create]}
- {apiGroups: [""], resources: [events], verbs: [list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [list, get]}
- {apiGroups: [""], resources: [pods/log], verbs: [get]}
- {apiGroups: [""], resources: [configmaps], verbs: [get]}
{{- end }}
