// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Storage} from "../src/Storage.sol";
import {Market} from "./support/Market.sol";
import {vm} from "./support/Vm.sol";

contract StorageTest is Market {
    bytes32[] private path;

    /// @dev Both pieces of the result are "piece".
    function setUp() public {
        open(3);
        path.push(onePiece());
        held(sha256(abi.encodePacked(hex"01", onePiece(), onePiece())), 2);
    }

    function offer(uint256 id, uint8 holders, uint256 funds) private {
        vm.prank(BUYER);
        store.offer(id, holders, 10, funds);
    }

    function test_AHolderThatAnswersGetsPayBondAndFeeOnce() public {
        hold(1, 0);
        ask(1, 1);
        store.answer(1, keys[0], 1, "piece", path);
        store.answer(1, keys[0], 1, "piece", path);
        wait(9);
        store.forfeit(1, keys[0], 1);
        refused(Storage.TooEarly.selector);
        store.finish(1, keys[0]);
        wait(1);
        store.finish(1, keys[0]);
        store.finish(1, keys[0]);
        owes(store, owner(0), 3000);
        owes(store, operator(0), BOND + CHALLENGE_FEE);
        vm.assertEq(token.balanceOf(operator(0)), RICH - BOND);
    }

    function test_AHolderThatMissesChallengesLosesPayAndBondOnce() public {
        ask(1, 0);
        ask(1, 1);
        refused(Storage.TooEarly.selector);
        store.forfeit(1, keys[0], 0);
        wait(1);
        refused(Storage.TooLate.selector);
        store.answer(1, keys[0], 0, "piece", path);
        for (uint32 i; i < 4; ++i) {
            store.forfeit(1, keys[0], i % 2);
        }
        wait(9);
        store.finish(1, keys[0]);
        owes(store, owner(0), 0);
        owes(store, operator(0), 0);
        owes(store, BUYER, 1 + 3000);
        owes(store, STRANGER, 2 * CHALLENGE_FEE + BOND / 2);
        owes(store, BURN, BOND / 2);
    }

    function test_WrongBytesAndPathsAreRefused() public {
        ask(1, 0);
        refused(Storage.BadProof.selector);
        store.answer(1, keys[0], 0, "other", path);
        refused(Storage.BadProof.selector);
        store.answer(1, keys[0], 0, "piece", new bytes32[](0));
        path.push(0);
        refused(Storage.BadProof.selector);
        store.answer(1, keys[0], 0, "piece", path);
    }

    function test_OnlyPiecesThatExistAreAskedForAndOnlyOnce() public {
        refused(Storage.NoSuchPiece.selector);
        ask(1, 2);
        ask(1, 0);
        refused(Storage.AlreadyChallenged.selector);
        ask(1, 0);
    }

    function test_ChallengesDelayThePayByOnePeriodAtMost() public {
        vm.warp(vm.getBlockTimestamp() + 10 days - 1);
        ask(1, 0);
        vm.warp(vm.getBlockTimestamp() + 1);
        refused(Storage.NotHeld.selector);
        ask(1, 1);
        refused(Storage.TooEarly.selector);
        store.finish(1, keys[0]);
        store.answer(1, keys[0], 0, "piece", path);
        store.finish(1, keys[0]);
        owes(store, owner(0), 3000);
    }

    function test_PlacesAreLimitedAndForActiveKeys() public {
        refused(Storage.NotActingForKey.selector);
        store.hold(1, keys[1]);
        hold(1, 1);
        refused(Storage.NoVacancy.selector);
        hold(1, 2);
    }

    function test_ThePayForVacantPlacesComesBack() public {
        refused(Storage.TooEarly.selector);
        store.reclaim(1);
        wait(7);
        refused(Storage.TooLate.selector);
        hold(1, 1);
        store.reclaim(1);
        store.reclaim(1);
        owes(store, BUYER, 1 + 3000);
    }

    function test_AnOfferForAJobWithoutAResultComesBack() public {
        offer(submit(terms(1), FUNDS), 1, 900);
        wait(8);
        refused(Storage.TooEarly.selector);
        store.reclaim(2);
        jobs.close(2);
        refused(Storage.NoResult.selector);
        hold(2, 0);
        wait(7);
        store.reclaim(2);
        owes(store, BUYER, 1 + 900);
    }

    function test_AResultThatCanStillChangeIsNotHeld() public {
        offer(submit(terms(5), FUNDS), 1, 900);
        wait(1);
        settle(withResult(report(2, 0, 0, 0), onePiece(), 1));
        refused(Storage.NoResult.selector);
        hold(2, 0);
    }

    function test_OnlyTheBuyerOffersAndOnlyOnce() public {
        refused(Storage.AlreadyOffered.selector);
        offer(1, 1, 900);
        submit(terms(1), FUNDS);
        refused(Storage.OnlyBuyer.selector);
        store.offer(2, 1, 10, 900);
        refused(Storage.BadOffer.selector);
        offer(2, 0, 900);
    }
}
