"""Describes an adapter of peft, so that `murmur pull` can write it as a folder that peft loads."""

import dataclasses
import json
import sys
from collections.abc import Collection
from typing import Any

from ..errors import warn

# They may differ between sites, and say nothing about the result.
_LEFT_OUT = (
    *("base_model_name_or_path", "revision", "auto_mapping", "peft_version"),
    *("inference_mode", "runtime_config", "lora_dropout"),
)
_ALWAYS = ("peft_type", "task_type", "r", "lora_alpha")
_MAX_CONFIG_BYTES = 3000


def is_of_peft(model: Any) -> bool:
    return any(hasattr(module, "peft_config") for module in model.modules())


def adapter_of(model: Any, exchanged: Collection[str]) -> dict[str, Any] | None:
    """Returns its name and its config, or None unless the exchanged tensors are exactly those of one adapter."""
    peft = sys.modules.get("peft")
    while hasattr(model, "_orig_mod") or type(model).__name__ in ("DistributedDataParallel", "DataParallel"):
        model = getattr(model, "_orig_mod", None) or model.module
    if peft is None or not isinstance(model, peft.PeftModel):
        return None
    name = model.active_adapter
    saved = peft.get_peft_model_state_dict(model, adapter_name=name, save_embedding_layers=False)
    config = _config_of(model.peft_config[name])
    if {saved_name(one, name) for one in exchanged} == saved.keys() and len(json.dumps(config)) <= _MAX_CONFIG_BYTES:
        return {"name": name, "config": config}
    warn(
        "murmur pull cannot write this adapter as a folder for peft. To get one, call "
        "model.save_pretrained(murmuration.outputs()) after the training."
    )
    return None


def saved_name(name: str, adapter: str) -> str:
    """The name of a tensor in the file of peft. src/client/pull/code-adapter.ts has the same rule."""
    name = name.replace(f".modules_to_save.{adapter}.", ".")
    name = name.replace(f".lora_magnitude_vector.{adapter}.weight", ".lora_magnitude_vector")
    return f"{name}.".replace(f".{adapter}.", ".")[:-1]


def _config_of(config: Any) -> dict[str, Any]:
    """Defaults are left out, since each release of peft adds some."""
    defaults = {field.name: field.default for field in dataclasses.fields(config)}
    plain = json.loads(
        json.dumps(config.to_dict(), default=lambda value: sorted(value) if isinstance(value, set) else None)
    )
    changed = {name: value for name, value in plain.items() if value != defaults.get(name) and value not in ({}, None)}
    kept = {**changed, **{name: plain[name] for name in _ALWAYS if name in plain}}
    return {name: kept[name] for name in sorted(kept) if name not in _LEFT_OUT}
