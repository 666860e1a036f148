from collections.abc import Iterator
from pathlib import Path

import pytest
from scripted_validator import ScriptedValidator


@pytest.fixture
def validator(tmp_path: Path) -> Iterator[ScriptedValidator]:
    scripted = ScriptedValidator(tmp_path)
    yield scripted
    scripted.close()
