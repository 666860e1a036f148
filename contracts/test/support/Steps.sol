// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Vm, vm} from "./Vm.sol";

/// @notice Makes Forge take random steps between its checks of the invariants.
abstract contract Steps {
    struct Selectors {
        address target;
        bytes4[] selectors;
    }

    mapping(bytes32 topic => bool) internal wasEmitted;

    function step(uint256 seed) internal virtual;

    /// @dev Several steps for each check of the invariants, which takes longer than a step.
    function act(uint256 seed) external {
        for (uint256 i; i < 10; ++i) {
            step(uint256(keccak256(abi.encode(seed, i, vm.getBlockTimestamp()))));
        }
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(this);
    }

    function targetSelectors() external view returns (Selectors[] memory targets) {
        targets = new Selectors[](1);
        targets[0] = Selectors(address(this), new bytes4[](1));
        targets[0].selectors[0] = this.act.selector;
    }

    /// @dev Fills `wasEmitted`, to show that invariants do not hold merely because nothing happens.
    function recordSteps(uint256 count) internal {
        vm.recordLogs();
        for (uint256 i; i < count; ++i) {
            step(i);
        }
        Vm.Log[] memory logs = vm.getRecordedLogs();
        for (uint256 i; i < logs.length; ++i) {
            wasEmitted[logs[i].topics[0]] = true;
        }
    }
}
