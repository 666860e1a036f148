// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Storage} from "../src/Storage.sol";
import {Market} from "./support/Market.sol";
import {Steps} from "./support/Steps.sol";
import {vm} from "./support/Vm.sol";

/// @notice Nobody can flood a holder with challenges, and a holder cannot keep the buyer's away.
contract ChallengesTest is Market, Steps {
    bytes32[] private path;
    /// @dev Pieces are asked for in their order.
    uint32 private asked;

    /// @dev All 64 pieces of the result are "piece".
    function setUp() public {
        open(3);
        bytes32 root = onePiece();
        for (uint256 i; i < 6; ++i) {
            path.push(root);
            root = sha256(abi.encodePacked(hex"01", root, root));
        }
        held(root, 64);
    }

    function challenges(address sender) private returns (bool isDone) {
        vm.prank(sender);
        (isDone,) = address(store).call(abi.encodeCall(store.challenge, (1, keys[0], asked)));
        if (isDone) ++asked;
    }

    function answerAll() private {
        uint32[] memory indexes = store.openChallengesOf(1, keys[0]);
        for (uint256 i; i < indexes.length; ++i) {
            store.answer(1, keys[0], indexes[i], "piece", path);
        }
    }

    function test_AFloodGetsFourAnswersForEachPaidPeriod() public {
        for (uint256 i; i < 24; ++i) {
            while (challenges(BUYER)) answerAll();
            vm.warp(vm.getBlockTimestamp() + DAY / 2);
        }
        store.finish(1, keys[0]);
        owes(store, operator(0), BOND + 4 * 10 * CHALLENGE_FEE);
    }

    function test_AHolderThatTakesAllSlotsThatItCanIsStillCaught() public {
        while (challenges(operator(0))) answerAll();
        refused(Storage.TooManyChallenges.selector);
        ask(1, 2);
        vm.assertTrue(challenges(BUYER));
        wait(1);
        store.forfeit(1, keys[0], 2);
        owes(store, BUYER, 1 + 3000 + CHALLENGE_FEE + BOND / 2);
    }

    function test_AMissedChallengeStaysListedUntilItIsForfeited() public {
        challenges(STRANGER);
        wait(2);
        while (challenges(STRANGER)) {}
        vm.assertEq(store.openChallengesOf(1, keys[0]).length, 2);
        store.forfeit(1, keys[0], 0);
        vm.assertEq(store.openChallengesOf(1, keys[0])[0], 1);
    }

    /// @dev The buyer is refused only if two challenges of its own are unanswered, or less than a period old.
    function step(uint256 seed) internal override {
        uint256 r = uint256(keccak256(abi.encode(seed)));
        uint256 time = vm.getBlockTimestamp();
        if (r % 5 == 0) return vm.warp(time + (r >> 8) % 8 hours);
        if (r % 5 == 1) {
            uint32[] memory indexes = store.openChallengesOf(1, keys[0]);
            if (indexes.length == 0) return;
            try store.answer(1, keys[0], indexes[(r >> 8) % indexes.length], "piece", path) {} catch {}
            return;
        }
        address sender = [BUYER, STRANGER, operator(0)][r % 5 - 2];
        if (challenges(sender) || sender != BUYER || time >= store.holdingOf(1, keys[0]).until) return;
        uint256 own;
        for (uint32 i; i < asked; ++i) {
            Storage.Challenge memory it = store.challengeOf(1, keys[0], i);
            if (it.challenger == BUYER && (it.deadline > time || it.state == Storage.State.Open)) ++own;
        }
        vm.assertLe(2, own);
    }

    function invariant_NoPeriodHasOverFourChallengesAndTheOpenOnesAreListed() public view {
        uint32[] memory indexes = store.openChallengesOf(1, keys[0]);
        vm.assertLe(indexes.length, 4);
        uint256 listed;
        for (uint256 i; i < indexes.length; ++i) {
            listed |= 1 << indexes[i];
        }
        for (uint32 i; i < asked; ++i) {
            Storage.Challenge memory it = store.challengeOf(1, keys[0], i);
            vm.assertEq((listed >> i) & 1, it.state == Storage.State.Open ? 1 : 0);
            if (i >= 4) vm.assertLe(store.challengeOf(1, keys[0], i - 4).deadline + DAY, it.deadline);
        }
    }

    function test_TheRandomStepsUseSlotsAgain() public {
        recordSteps(200);
        vm.assertLe(9, asked);
    }
}
