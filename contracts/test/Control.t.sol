// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Governance} from "../src/Governance.sol";
import {Rules} from "../src/Rules.sol";
import {Timelock} from "../src/Timelock.sol";
import {Market} from "./support/Market.sol";
import {Steps} from "./support/Steps.sol";
import {vm} from "./support/Vm.sol";

/// @notice Only present deposits govern, while majorities come and go, and try to keep control.
contract ControlTest is Market, Steps {
    Timelock private timelock;
    bytes32[4] private roles;
    uint40[] private founders = [1000, 1000, 1000];
    address[] private targets = new address[](1);
    uint256[] private values = new uint256[](1);
    bytes[] private calls = new bytes[](1);

    function setUp() public {
        deploy(founders, true);
        for (uint256 i; i < 3; ++i) {
            deposit(i, STAKE);
        }
        wait(2);
        timelock = Timelock(payable(governance.timelock()));
        roles = [bytes32(0), timelock.PROPOSER_ROLE(), timelock.EXECUTOR_ROLE(), timelock.CANCELLER_ROLE()];
    }

    function step(uint256 seed) internal override {
        uint256 r = uint256(keccak256(abi.encode(seed)));
        if (r % 8 == 0) return changeFee(r >> 8);
        (targets[0], calls[0]) = takeover(r % 8, roles[(r >> 8) % 4]);
        vm.prank(owner(0));
        refused(Governance.CallNotAllowed.selector);
        governance.propose(targets, values, calls, "");
        if (targets[0] != address(timelock)) return;
        // The timelock also refuses on its own.
        vm.prank((r >> 16) % 2 == 0 ? address(timelock) : address(governance));
        (bool isDone,) = targets[0].call(calls[0]);
        vm.assertTrue(!isDone);
    }

    function takeover(uint256 kind, bytes32 role) private view returns (address, bytes memory) {
        if (kind == 1) return (address(timelock), abi.encodeCall(timelock.grantRole, (role, STRANGER)));
        if (kind == 2) return (address(timelock), abi.encodeCall(timelock.revokeRole, (role, address(governance))));
        if (kind == 3) return (address(timelock), abi.encodeCall(timelock.renounceRole, (role, address(governance))));
        if (kind == 4) return (address(timelock), abi.encodeCall(timelock.updateDelay, (0)));
        if (kind == 5) return (address(governance), abi.encodeCall(governance.updateTimelock, (timelock)));
        if (kind == 6) return (address(governance), abi.encodeCall(governance.relay, (address(timelock), 0, "")));
        return (address(token), abi.encodeWithSignature("approve(address,uint256)", STRANGER, RICH));
    }

    /// @dev Owners 0 and 1 vote for a fee. Then weights change, and time passes.
    function changeFee(uint256 r) private {
        (targets[0], calls[0]) = (address(rules), abi.encodeCall(Rules.setFee, (uint16(r % 1000))));
        string memory text = vm.toString(vm.getBlockTimestamp());
        vm.prank(owner(0));
        uint256 id = governance.propose(targets, values, calls, text);
        wait(2);
        for (uint256 i; i < 3; ++i) {
            vm.prank(owner(i));
            governance.castVote(id, i < 2 ? 1 : 0);
        }
        bool hasPassed = haveMajority();
        accept(withMember(keys[(r >> 16) % 3], uint40(250 + 250 * ((r >> 24) % 4))));
        (uint256 untilQueued, uint256 untilExecuted) = (1 + (r >> 32) % 17, 13 + (r >> 40) % 20);
        wait(4 + untilQueued);
        succeeds(abi.encodeCall(governance.queue, (targets, values, calls, keccak256(bytes(text)))));
        wait(untilExecuted);
        bool isInTime = untilQueued <= 14 && untilExecuted >= 15 && untilExecuted <= 15 + 14;
        bool isDone = succeeds(abi.encodeCall(governance.execute, (targets, values, calls, keccak256(bytes(text)))));
        vm.assertTrue(isDone == (hasPassed && isInTime && haveMajority()));
    }

    function haveMajority() private view returns (bool) {
        return stakes.limitOf(keys[0]) + stakes.limitOf(keys[1]) > stakes.limitOf(keys[2]);
    }

    function succeeds(bytes memory call) private returns (bool isDone) {
        (isDone,) = address(governance).call(call);
    }

    function invariant_OnlyGovernanceControlsTheTimelock() public view {
        for (uint256 i; i < roles.length; ++i) {
            vm.assertTrue(timelock.hasRole(roles[i], address(governance)) == (i > 0));
            vm.assertTrue(!timelock.hasRole(roles[i], STRANGER));
        }
        vm.assertEq(timelock.getMinDelay(), 15 * DAY);
        vm.assertEq(governance.timelock(), rules.timelock());
    }

    function test_TheRandomStepsChangeTheRules() public {
        recordSteps(100);
        vm.assertTrue(wasEmitted[Rules.FeeSet.selector]);
    }
}
