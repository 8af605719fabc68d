# SPDX-License-Identifier: Apache-2.0
"""Fixtures for the Debian packages and for machines to install them on.

A test file names this module in `pytest_plugins`, so that several files share one set of packages.
"""

import os
import shutil
import tempfile
from pathlib import Path

import pytest

from .machine import Machine, check, debian_tree, remove_abandoned_cgroups, skip_unless_permitted


def control_field(deb, name):
    return check("dpkg-deb", "--field", deb, name).strip()


def given_old_debs():
    """Returns the packages of an earlier release from the folder VCP_OLD_PACKAGES, if it is set."""
    folder = os.environ.get("VCP_OLD_PACKAGES")
    if not folder:
        return []
    found = sorted(Path(folder).glob("*.deb"))
    assert found, f"VCP_OLD_PACKAGES: there are no .deb files in {folder}"
    return found


def as_earlier_version(deb, folder):
    """Repacks a package with a lower version and different settings files, like a real release."""
    tree = folder / deb.stem
    check("dpkg-deb", "--raw-extract", deb, tree)
    version = f"Version: {control_field(deb, 'Version')}"
    control = tree / "DEBIAN/control"
    control.write_text(control.read_text().replace(version, f"{version}~earlier"))
    for settings in tree.glob("etc/vcp/*.toml"):
        settings.write_text(settings.read_text() + "# The earlier version has this line.\n")
    (tree / "DEBIAN/md5sums").unlink()
    check("dpkg-deb", "--build", "-Znone", tree, folder)
    shutil.rmtree(tree)


@pytest.fixture(scope="session")
def debs(programs):
    """The packages built from the build directory that holds the programs."""
    skip_unless_permitted()
    with tempfile.TemporaryDirectory(prefix="vcp-debs-") as folder:
        # zstd saves seconds here, and again at each installation.
        check("cpack", "-G", "DEB", "-B", folder, "-D", "CPACK_DEBIAN_COMPRESSION_TYPE=zstd",
              cwd=programs.bin_dir.parent, timeout=1200)
        yield sorted(Path(folder).glob("*.deb"))


@pytest.fixture(scope="session")
def old_debs(debs):
    """The packages to upgrade from."""
    with tempfile.TemporaryDirectory(prefix="vcp-debs-") as folder:
        given = given_old_debs()
        for deb in [] if given else debs:
            as_earlier_version(deb, Path(folder))
        yield given or sorted(Path(folder).glob("*.deb"))


@pytest.fixture(scope="session")
def machine_tree(debs):
    """A Debian tree with everything that the packages depend on, since machines cannot download."""
    ours = {control_field(deb, "Package") for deb in debs}
    needed = {dependency.split()[0] for deb in [*debs, *given_old_debs()]
              for dependency in control_field(deb, "Depends").split(",") if dependency}
    remove_abandoned_cgroups()
    return debian_tree(needed - ours)


@pytest.fixture
def boot(machine_tree):
    """Boots a machine with the given host name, and shuts it down at the end of the test."""
    booted = []

    def boot_machine(name):
        booted.append(Machine(machine_tree, name))
        return booted[-1]

    yield boot_machine
    try:
        for machine in booted:  # pytest shows this if the test has failed.
            print(f"The journal of {machine.name}:\n{machine.journal('vcpd', 'vcp-node')}")
    finally:
        for machine in booted:
            machine.end()
