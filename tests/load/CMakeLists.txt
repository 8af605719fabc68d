# SPDX-License-Identifier: Apache-2.0
vcp_test(load)
