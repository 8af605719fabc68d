# SPDX-License-Identifier: Apache-2.0
vcp_test(mesh automatic_test.cpp clock_test.cpp fairness_test.cpp gang_test.cpp lease_test.cpp lifecycle_test.cpp node_test.cpp
         outcomes_test.cpp placement_test.cpp quorum_test.cpp ready_test.cpp referee_test.cpp refusals_test.cpp sets_test.cpp
         simulation_test.cpp training_test.cpp trust_test.cpp)
