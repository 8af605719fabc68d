# SPDX-License-Identifier: Apache-2.0
"""The compiler's and the linker's part of OpenMP. openmp/team.h explains the design."""

# Programs choose their code by this date, so it is GCC 12's.
VERSION = ["-U_OPENMP", "-D_OPENMP=201511"]
OPTIONS = ["-fopenmp", *VERSION]
