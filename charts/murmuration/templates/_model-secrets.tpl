{{- define "murmuration.modelSecrets" }}
# Generated from src/api by `npm run crds`. Change the schema there, not here.
architecture.pretrained.tokenSecretRef:
  - architecture.pretrained.endpoint
  - architecture.pretrained.hub
serving.apiKeySecretRef: []
{{- end }}
