# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: ambient-vcp
description: Coordinators and ephemeral nodes of Ambient VCP
version: 0.8.0
appVersion: 0.8.0
