// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {TimelockController} from "@openzeppelin/contracts/governance/TimelockController.sol";

/// @notice OpenZeppelin's timelock, with a delay that cannot be changed and without an administrator.
contract Timelock is TimelockController {
    error DelayIsFixed();

    constructor(uint256 delay, address[] memory governor) TimelockController(delay, governor, governor, address(0)) {}

    function updateDelay(uint256) public pure override {
        revert DelayIsFixed();
    }
}
