// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Basis, Terms} from "../src/Budgets.sol";
import {Market} from "./support/Market.sol";
import {vm} from "./support/Vm.sol";

/// @notice Prices and penalties, simulated on the contracts. `npm run bench -- market` prints the tables.
contract SimulationTest is Market {
    uint256 private constant WANTED = 1e6;
    uint256 private constant PHASE = 50;

    uint256 private seed = vm.envOr("SEED", uint256(1));
    /// @dev Each validator works only if the price is at least its minimum.
    uint256[] private minimums;

    function test_ThePriceSettlesWhenSupplyDoublesOrHalves() public {
        open(1);
        for (uint256 i; i < 200; ++i) {
            minimums.push(500 + random(1500));
        }
        submit(Terms(Basis.Audits, uint64(WANTED), 1000, 100, 400, 4000), 1e9);
        emit log("| supply | first price | clearing price | periods until within 5 % | last ten periods | work, % of wanted |");
        phase("start", 12_500);
        phase("doubles", 25_000);
        phase("halves", 12_500);
        phase("halves again", 6250);
    }

    function test_ACartelReachesTheMaximumPriceAndNoMore() public {
        open(1);
        submit(terms(40), 1e9);
        for (uint256 i; i < 30; ++i) {
            wait(1);
            settle(report(1, WANTED / 2, 0, 0));
        }
        vm.assertEq(jobs.priceOf(1), 400_000);
    }

    function test_AnAccidentIsCheapAndAnAttackByAThirdCostsAll() public {
        emit log("| equal keys | slashed together | each loses, % |");
        vm.assertEq(loss(100, 1), 400);
        loss(100, 5);
        loss(100, 20);
        vm.assertEq(loss(100, 34), 10_000);
        loss(21, 1);
        vm.assertEq(loss(21, 7), 10_000);
        loss(12, 1);
        loss(4, 1);
    }

    /// @param capacity of each validator in a period. What it really does differs by up to half, at random.
    function phase(string memory name, uint256 capacity) private {
        uint256 clearing = clearingPrice(capacity);
        string memory line = cell(cell(string.concat("| ", name, " |"), jobs.priceOf(1)), clearing);
        (uint256 settledAfter, uint256 prices, uint256 works) = (0, 0, 0);
        for (uint256 period; period < PHASE; ++period) {
            uint256 price = jobs.priceOf(1);
            uint256 work = supplyAt(price, capacity, true);
            if (20 * (Math.max(price, clearing) - Math.min(price, clearing)) > clearing) settledAfter = period + 1;
            if (period >= PHASE - 10) (prices, works) = (prices + price, works + work);
            wait(1);
            settle(report(1, work, 0, 0));
        }
        emit log(cell(cell(cell(line, settledAfter), prices / 10), works * 10 / WANTED));
        vm.assertLe(settledAfter, PHASE - 10);
    }

    /// @dev The lowest price at which the expected supply is the wanted work.
    function clearingPrice(uint256 capacity) private returns (uint256 price) {
        for (uint256 stride = 2048; stride > 0; stride /= 2) {
            if (supplyAt(price + stride, capacity, false) < WANTED) price += stride;
        }
        return price + 1;
    }

    function supplyAt(uint256 price, uint256 capacity, bool isNoisy) private returns (uint256 work) {
        for (uint256 i; i < minimums.length; ++i) {
            if (minimums[i] <= price) work += isNoisy ? capacity / 2 + random(capacity) : capacity;
        }
    }

    /// @dev Returns what the first offender has lost after its withdrawal, in basis points.
    function loss(uint256 count, uint256 offenders) private returns (uint256 lost) {
        open(count);
        for (uint256 i; i < offenders; ++i) {
            slash(i);
            vm.warp(vm.getBlockTimestamp() + random(8 hours));
        }
        wait(14);
        stakes.withdraw(keys[0]);
        lost = 10_000 - stakes.owed(owner(0)) * 10_000 / STAKE;
        emit log(cell(cell(cell("|", count), offenders), (lost + 50) / 100));
    }

    function random(uint256 below) private returns (uint256) {
        seed = uint256(keccak256(abi.encode(seed)));
        return seed % below;
    }
}
