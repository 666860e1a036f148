// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {ReentrancyGuardTransient} from "@openzeppelin/contracts/utils/ReentrancyGuardTransient.sol";
import {Statement} from "../src/Stakes.sol";
import {Workers} from "../src/Workers.sol";
import {Hiring} from "./support/Hiring.sol";
import {Steps} from "./support/Steps.sol";
import {Token} from "./support/Token.sol";
import {vm} from "./support/Vm.sol";

contract WorkersTest is Hiring {
    function test_OnlyValidatorsOfferWorkAndNoneChangesTheOfferOfAnother() public {
        refused(Workers.NotActingForKey.selector);
        workers.offer("other", keys[0], 1, 1, "");
        refused(Workers.OnlyEmployer.selector);
        offer(1, "model", 1);
        refused(Workers.OnlyEmployer.selector);
        workers.close("model");
    }

    function test_OffersAreLimitedInSizeAndNumber() public {
        refused(Workers.BadWorkOffer.selector);
        vm.prank(operator(0));
        workers.offer("model", keys[0], 1, 1, new bytes(4097));
        for (uint256 i = 1; i < 64; ++i) {
            offer(0, bytes32(i), 1);
        }
        refused(Workers.TooManyOffers.selector);
        offer(0, "other", 1);
        offer(0, "model", 1);
    }

    function test_ANewGasAccountTakesOverAndPaysOnlyTheRest() public {
        address key = enlist(STRANGER, 1, DEPOSIT);
        pay(operator(0), key, 30);
        vm.prank(owner(0));
        stakes.setOperator(keys[0], BUYER);
        vm.prank(BUYER);
        workers.offer("model", keys[0], PRICE, 1, "");
        pay(BUYER, key, 50);
        vm.assertEq(token.balanceOf(BUYER), RICH - 20);
        refused(Workers.OnlyEmployer.selector);
        pay(operator(0), key, 60);
    }

    function test_ADepositNeedsAnOpenOfferAtThePriceThatWasSeen() public {
        offer(0, "model", PRICE - 1);
        refused(Workers.OfferChanged.selector);
        enlist(STRANGER, 1, DEPOSIT);
        vm.prank(operator(0));
        workers.close("model");
        refused(Workers.OfferChanged.selector);
        workers.enlist("model", 0, 0, "identity", [bytes32(0), 0]);
    }

    function test_AHundredPricesMustArrive() public {
        refused(Workers.DepositTooSmall.selector);
        enlist(STRANGER, 1, DEPOSIT - 1);
        token.behave(10, Token.Answer.Nothing);
        refused(Workers.DepositTooSmall.selector);
        enlist(STRANGER, 1, DEPOSIT);
        vm.assertEq(workers.depositOf(enlist(STRANGER, 1, 2000)).amount, 1800);
    }

    function test_ACopiedEnlistmentBlocksNobodyAndAKeyEnlistsOnce() public {
        vm.assertTrue(enlist(BUYER, 1, DEPOSIT) != enlist(STRANGER, 1, DEPOSIT));
        refused(Workers.AlreadyDeposited.selector);
        enlist(STRANGER, 1, DEPOSIT);
    }

    function test_TheEmployerClearsAFullListWhileItsDepositsStayLocked() public {
        address key;
        for (uint256 i; i < 256; ++i) {
            key = enlist(STRANGER, i, DEPOSIT);
        }
        refused(Workers.TooManyWorkers.selector);
        enlist(BUYER, 1, DEPOSIT);
        refused(Workers.OnlyOwner.selector);
        release(BUYER, key);
        release(operator(0), key);
        enlist(BUYER, 1, DEPOSIT);
        refused(Workers.NotFreeYet.selector);
        workers.withdraw(key);
    }

    function testFuzz_TotalsInAnyOrderPayTheLargestOnce(uint64[6] memory totals) public {
        address key = enlist(STRANGER, 1, DEPOSIT);
        uint256 largest;
        for (uint256 i; i < 12; ++i) {
            pay(operator(0), key, totals[i % 6]);
            if (totals[i % 6] > largest) largest = totals[i % 6];
        }
        vm.assertEq(token.balanceOf(STRANGER), RICH - DEPOSIT + largest);
    }

    function test_PayThatTheTokenRefusesOrReentersIsNotBookedWrongly() public {
        address key = enlist(STRANGER, 1, DEPOSIT);
        token.callBack(abi.encodeCall(Workers.pay, (key, 9)));
        pay(operator(0), key, 5);
        vm.assertTrue(bytes4(token.hookAnswer()) == ReentrancyGuardTransient.ReentrancyGuardReentrantCall.selector);
        token.behave(0, Token.Answer.False);
        refused(SafeERC20.SafeERC20FailedOperation.selector);
        pay(operator(0), key, 9);
        vm.assertEq(workers.depositOf(key).paid, 5);
    }

    function test_ADepositReturnsAfterItsNoticeEvenIfTheMarketIsGone() public {
        address key = enlist(STRANGER, 1, DEPOSIT);
        giveNotice(0);
        giveNotice(1);
        refused(Workers.NotFreeYet.selector);
        workers.withdraw(key);
        release(STRANGER, key);
        vm.warp(vm.getBlockTimestamp() + 14 * DAY - 1);
        release(operator(0), key);
        refused(Workers.NotFreeYet.selector);
        workers.withdraw(key);
        vm.warp(vm.getBlockTimestamp() + 1);
        workers.withdraw(key);
        workers.withdraw(key);
        owes(workers, STRANGER, DEPOSIT);
    }

    function testFuzz_NoticeDoesNotOutrunAVerdict(uint8 untilVerdict, uint8 untilAccepted) public {
        address key = enlist(STRANGER, 1, DEPOSIT);
        release(STRANGER, key);
        wait(1 + untilVerdict % 7);
        Statement memory it = verdictOn(key);
        wait(untilAccepted % 7);
        accept(it);
        refused(Workers.NotFreeYet.selector);
        workers.withdraw(key);
        workers.slash(it, 0);
        workers.slash(it, 0);
        owes(workers, BURN, DEPOSIT);
        wait(14);
        refused(Workers.NoDeposit.selector);
        workers.withdraw(key);
    }

    function test_OnlyTheVerdictThatWasAcceptedBurns() public {
        wait(1);
        Statement memory it = verdictOn(enlist(STRANGER, 1, DEPOSIT));
        refused(Workers.NoVerdict.selector);
        workers.slash(it, 0);
        accept(it);
        refused(Workers.NoVerdict.selector);
        workers.slash(it, 1);
        it.verdicts[0].key = enlist(BUYER, 1, DEPOSIT);
        refused(Workers.NoVerdict.selector);
        workers.slash(it, 0);
    }
}

contract WorkersInvariantsTest is Hiring, Steps {
    address[] private all;

    /// @notice The contract holds exactly what it owes, its lists match the states, and no weight has changed.
    function invariant_TheBooksOfWorkersBalance() public view {
        uint256 booked = workers.owed(STRANGER) + workers.owed(BURN);
        uint256 paid;
        uint256[5] memory counts;
        for (uint256 i; i < all.length; ++i) {
            Workers.Deposit memory it = workers.depositOf(all[i]);
            ++counts[uint256(it.state)];
            paid += it.paid;
            if (it.state <= Workers.State.Leaving) booked += it.amount;
        }
        vm.assertEq(token.balanceOf(address(workers)), booked);
        vm.assertEq(token.balanceOf(operator(0)), RICH - paid);
        vm.assertEq(workers.activeKeys("model").length, counts[1]);
        vm.assertEq(workers.keysOf(STRANGER).length, counts[1] + counts[2]);
        vm.assertEq(stakes.totalWeightAt(uint48(vm.getBlockTimestamp())), 2000);
    }

    /// @notice Nothing is frozen.
    function afterInvariant() public {
        address[] memory left = workers.keysOf(STRANGER);
        for (uint256 i; i < left.length; ++i) {
            release(STRANGER, left[i]);
            wait(14);
            workers.withdraw(left[i]);
        }
        workers.payOut(STRANGER);
        vm.assertEq(token.balanceOf(address(workers)), workers.owed(BURN));
    }

    function test_TheRandomStepsReachEveryEndOfAWorker() public {
        recordSteps(300);
        vm.assertTrue(wasEmitted[Workers.Paid.selector] && wasEmitted[Workers.Slashed.selector]);
        vm.assertTrue(wasEmitted[Workers.Withdrawn.selector]);
        invariant_TheBooksOfWorkersBalance();
    }

    function step(uint256 seed) internal override {
        uint256 dice = uint256(keccak256(abi.encode(seed)));
        uint256 kind = seed % 7;
        if (kind == 0 || all.length == 0) return all.push(enlist(STRANGER, all.length, 2 * DEPOSIT + dice % 999));
        address key = all[dice % all.length];
        if (kind == 1) return pay(operator(0), key, uint16(dice >> 64));
        if (kind == 2) return release(dice % 2 == 0 ? STRANGER : operator(0), key);
        if (kind == 3) return workers.payOut(STRANGER);
        if (kind == 4) return token.behave(dice % 20, Token.Answer.True);
        wait(1 + dice % 7);
        if (kind == 5) {
            try workers.withdraw(key) {} catch {}
        } else if (dice >> 255 == 0) {
            Statement memory it = verdictOn(key);
            accept(it);
            try workers.slash(it, 0) {} catch {}
        }
    }
}
