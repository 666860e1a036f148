# Health checks for Argo CD, which otherwise counts every object of an unknown kind as healthy. This is a patch for its ConfigMap:
#   kubectl patch configmap argocd-cm -n argocd --patch-file manifests/argocd/argocd-cm.yaml
data:
  resource.customizations.health.murmuration.dev_Model: &health |
    local status = obj.status or {}
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    local function is(name)
      return conditions[name] ~= nil and conditions[name].status == "True"
    end

    local ready = conditions.Ready
    if ready == nil or status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "The operator has not seen this spec yet." }
    end
    if is("Stalled") then
      local isPaused = conditions.Stalled.reason == "Paused"
      return { status = isPaused and "Suspended" or "Degraded", message = conditions.Stalled.message }
    end
    if is("Reconciling") then
      return { status = "Progressing", message = conditions.Reconciling.message }
    end
    -- Sleep is what the spec asks for, and ends by itself.
    if obj.spec.suspend ~= true and (is("Ready") or ready.reason == "Asleep") then
      return { status = "Healthy", message = ready.message }
    end
    return { status = "Suspended", message = ready.message }
  resource.customizations.health.murmuration.dev_ModelShard: *health
  resource.customizations.health.murmuration.dev_Network: *health
  resource.customizations.health.murmuration.dev_ValidatorFleet: *health
  resource.customizations.health.murmuration.dev_ValidatorNode: *health
