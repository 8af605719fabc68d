# SPDX-License-Identifier: Apache-2.0
vcp_module(
  mesh
  SOURCES after.cpp answers.cpp borrowers.cpp comparison.cpp constraints.cpp core.cpp gangs.cpp late.cpp leases.cpp lifecycle.cpp names.cpp node.cpp nodes.cpp pending.cpp
          placement.cpp quorum.cpp ready.cpp refusals.cpp segments.cpp sets.cpp spec_size.cpp task.cpp tasks.cpp trust.cpp
  LINKS base protocol)
