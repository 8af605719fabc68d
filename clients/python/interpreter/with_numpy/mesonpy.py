# SPDX-License-Identifier: Apache-2.0
"""A build backend that only reports the metadata of a source archive.

`pip download` asks an archive's backend for its metadata, and numpy's own would compile the whole
package to answer.
"""

import shutil
from pathlib import Path


def prepare_metadata_for_build_wheel(directory: str, config_settings: object = None) -> str:
    """Copies the metadata that the archive contains, and returns the name of their folder."""
    name = Path.cwd().name.rpartition("_")[0].replace("-", "_")  # pip unpacks into NAME_RANDOM.
    folder = Path(directory, f"{name}.dist-info")
    folder.mkdir()
    shutil.copy("PKG-INFO", folder / "METADATA")
    return folder.name
