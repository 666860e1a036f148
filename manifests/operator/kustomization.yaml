# A base for kustomize. Your own kustomization names the image, which the operator and the validators use:
#   resources: [path/to/manifests/operator, path/to/manifests/operator/admission]
#   images:
#     - name: murmuration
#       newName: registry.example/team/murmuration
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - install.yaml
