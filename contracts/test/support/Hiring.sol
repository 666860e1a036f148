// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Statement} from "../../src/Stakes.sol";
import {Workers} from "../../src/Workers.sol";
import {Market} from "./Market.sol";
import {vm} from "./Vm.sol";

/// @notice A market in which operator 0 hires workers.
abstract contract Hiring is Market {
    uint128 internal constant PRICE = 10;
    uint256 internal constant DEPOSIT = 100 * PRICE;

    Workers internal workers;

    function setUp() public {
        open(2);
        workers = Workers(create("workers", abi.encode(stakes)));
        offer(0, "model", PRICE);
    }

    function offer(uint256 i, bytes32 model, uint128 price) internal {
        vm.prank(operator(i));
        workers.offer(model, keys[i], price, 1000, "place");
    }

    function enlist(address lender, uint256 identity, uint256 amount) internal returns (address) {
        vm.prank(lender);
        workers.enlist("model", PRICE, amount, bytes32(identity), [bytes32("r"), "s"]);
        return workers.keyOf(bytes32(identity), lender);
    }

    function pay(address from, address key, uint128 total) internal {
        vm.prank(from);
        workers.pay(key, total);
    }

    function release(address from, address key) internal {
        vm.prank(from);
        workers.giveNotice(key);
    }

    function verdictOn(address key) internal view returns (Statement memory it) {
        it = withVerdict(0, "forged");
        it.verdicts[0].key = key;
    }
}
