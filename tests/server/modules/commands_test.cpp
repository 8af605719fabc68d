// SPDX-License-Identifier: Apache-2.0
#include "modules/commands.hpp"

#include "server/fixture.hpp"

namespace vcp::server {
namespace {

class ModuleCommands : public CoordinatorTest {
 protected:
  Result<Stored<Module>> put(std::string_view bytes, PutModule::Naming naming = {}) {
    Module module{.digest = sha256(bytes),
                  .owner = "ann",
                  .size = bytes.size(),
                  .description = "{}",
                  .created_at = clock_.now()};
    return await(
        parts_->coordinator.send(PutModule{.module = std::move(module),
                                           .pin = parts_->services.contents.put(bytes).value(),
                                           .naming = std::move(naming)}));
  }

  Result<model::TaskPtr> submit_with(std::string_view bytes) {
    SubmitTask command{.spec = spec("ann")};
    command.spec.module = sha256(bytes);
    return await(parts_->coordinator.send(std::move(command)));
  }

  Result<> erase(std::string_view bytes) {
    return await(parts_->coordinator.send(DeleteModule{"ann", sha256(bytes)}));
  }
};

TEST_F(ModuleCommands, AModuleIsKeptUntilItsTasksHaveEnded) {
  ASSERT_TRUE(put("program").has_value());
  const model::TaskPtr task = submit_with("program").value();
  EXPECT_EQ(erase("program").error().code, Code::conflict);
  ASSERT_TRUE(await(cancel(task->id)).has_value());
  EXPECT_TRUE(erase("program").has_value());
  EXPECT_EQ(submit_with("program").error().code, Code::invalid);
}

TEST_F(ModuleCommands, ANameMovesToAnotherModuleOnlyOnRequest) {
  ASSERT_TRUE(put("first", {.name = "sum"}).has_value());
  EXPECT_EQ(put("second", {.name = "sum"}).error().code, Code::conflict);
  ASSERT_TRUE(put("second", {.name = "sum", .replaces = true}).has_value());
  EXPECT_EQ(parts_->services.views.modules.find_named("ann", "sum")->digest, sha256("second"));
  EXPECT_EQ(parts_->services.views.modules.find("ann", sha256("first"))->name, "");
}

TEST_F(ModuleCommands, AnOwnerAtItsQuotaCanUploadOnlyModulesThatItHas) {
  options_.mesh.any_owner.max_objects = 1;
  open();
  EXPECT_TRUE(put("first").value().is_new);
  EXPECT_FALSE(put("first").value().is_new);
  EXPECT_EQ(put("second").error().code, Code::no_space);
}

}  // namespace
}  // namespace vcp::server
