# SPDX-License-Identifier: Apache-2.0
"""Makes wheels, so that tests of packages need no index."""

import zipfile


def make_wheel(folder, name, version="1.0", files=None, metadata=(), tag="py3-none-any"):
    """Writes a wheel and returns its path. By default it has one module."""
    info = f"{name}-{version}.dist-info"
    headers = ["Metadata-Version: 2.1", f"Name: {name}", f"Version: {version}", *metadata]
    contents = {**(files or {f"{name}.py": f"VERSION = {version!r}\n"}),
                f"{info}/METADATA": "".join(f"{header}\n" for header in headers),
                f"{info}/WHEEL": f"Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: {tag}\n"}
    contents[f"{info}/RECORD"] = "".join(f"{path},,\n" for path in [*contents, f"{info}/RECORD"])
    path = folder / f"{name}-{version}-{tag}.whl"
    with zipfile.ZipFile(path, "w") as wheel:
        for file, content in contents.items():
            wheel.writestr(file, content)
    return path


def use_only_wheels_in(folder, cache, monkeypatch):
    """Makes pip and uv see nothing but a folder of wheels, and gives the client an empty cache."""
    settings = {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": folder, "PIP_CONFIG_FILE": "/dev/null",
                "UV_OFFLINE": "1", "UV_FIND_LINKS": folder, "XDG_CACHE_HOME": cache}
    for name, value in settings.items():
        monkeypatch.setenv(name, str(value))
