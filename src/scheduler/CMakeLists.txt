# SPDX-License-Identifier: Apache-2.0
vcp_module(scheduler LINKS base model)
