// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {TimelockController} from "@openzeppelin/contracts/governance/TimelockController.sol";

/// @notice OpenZeppelin's timelock, whose delay and roles cannot be changed, not even by itself.
contract Timelock is TimelockController {
    error DelayIsFixed();
    error RolesAreFixed();

    constructor(uint256 delay, address[] memory governor) TimelockController(delay, governor, governor, address(0)) {}

    function updateDelay(uint256) public pure override {
        revert DelayIsFixed();
    }

    function grantRole(bytes32, address) public pure override {
        revert RolesAreFixed();
    }

    function revokeRole(bytes32, address) public pure override {
        revert RolesAreFixed();
    }

    function renounceRole(bytes32, address) public pure override {
        revert RolesAreFixed();
    }
}
