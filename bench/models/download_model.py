"""Downloads the files of a model that validators read. Reads {"repository", "folder"} from stdin."""

import json
import sys

from huggingface_hub import snapshot_download

given = json.load(sys.stdin)
patterns = ["*.json", "model.safetensors"]
print(json.dumps(snapshot_download(given["repository"], local_dir=given["folder"], allow_patterns=patterns)))
