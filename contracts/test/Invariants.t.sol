// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Budgets} from "../src/Budgets.sol";
import {Jobs} from "../src/Jobs.sol";
import {Stakes} from "../src/Stakes.sol";
import {Storage} from "../src/Storage.sol";
import {Participants} from "./support/Participants.sol";
import {vm} from "./support/Vm.sol";

contract InvariantsTest is Participants {
    function setUp() public {
        open(4);
        tokensIn[address(stakes)] = 4 * STAKE;
    }

    /// @notice Tokens in equal tokens out plus what the books hold, and no job pays more than its budget.
    function invariant_TheBooksBalanceAndBudgetsHold() public view {
        uint256[3] memory booked;
        for (uint256 i; i < 4; ++i) {
            booked[0] += stakes.depositOf(keys[i]).amount;
        }
        for (uint256 id = 1; id <= jobs.jobCount(); ++id) {
            booked[1] += heldForJob(id);
            booked[2] += heldForStorage(id);
        }
        for (uint256 i; i < 3; ++i) {
            for (uint256 j; j < 12; ++j) {
                booked[i] += ledgerAt(i).owed(accountAt(j));
            }
            address ledger = address(ledgerAt(i));
            vm.assertEq(tokensIn[ledger], tokensOut[ledger] + booked[i]);
        }
        vm.assertEq(stakes.depositOf(keys[0]).amount, STAKE);
    }

    /// @notice Whatever happened, nothing is frozen, and the honest owner gets its whole deposit back.
    function afterInvariant() public {
        leave();
        for (uint256 i; i < 3; ++i) {
            vm.assertEq(token.balanceOf(address(ledgerAt(i))), 0);
        }
        vm.assertLe(STAKE, token.balanceOf(owner(0)));
    }

    /// @dev Otherwise the invariants could hold because nothing happens.
    function test_TheRandomStepsReachEveryPartOfTheMarket() public {
        recordSteps(1000);
        bytes32[11] memory events = [
            Stakes.Slashed.selector,
            Stakes.Judged.selector,
            Jobs.Collected.selector,
            Jobs.PayRefused.selector,
            Jobs.BondLost.selector,
            Budgets.BondReturned.selector,
            Budgets.Cancelled.selector,
            Storage.Answered.selector,
            Storage.Missed.selector,
            Storage.Kept.selector,
            Storage.Reclaimed.selector
        ];
        string memory missing;
        for (uint256 i; i < events.length; ++i) {
            if (!wasEmitted[events[i]]) missing = cell(missing, i);
        }
        require(bytes(missing).length == 0, string.concat("events that were never emitted:", missing));
        invariant_TheBooksBalanceAndBudgetsHold();
        afterInvariant();
    }

    function heldForJob(uint256 id) private view returns (uint256 sum) {
        Budgets.Job memory job = jobs.jobOf(id);
        uint256 paid;
        for (uint256 i; i < 4; ++i) {
            paid += jobs.collectedBy(id, keys[i]);
            (, Budgets.BondState state, uint256 bond) = jobs.bondOf(id, keys[i]);
            if (state == Budgets.BondState.Held) sum += bond;
        }
        vm.assertTrue(paid == job.collected && paid <= job.assigned);
        vm.assertTrue(job.assigned <= job.earned && job.earned <= job.budget);
        vm.assertLe(job.earned, uint256(job.terms.maxPrice) * (job.end - job.start));
        sum += (job.closedAt == 0 ? job.funds : job.assigned) - paid;
    }

    function heldForStorage(uint256 id) private view returns (uint256 sum) {
        Storage.Offer memory offer = store.offerOf(id);
        sum = offer.pay * offer.vacant;
        for (uint256 i; i < 2; ++i) {
            Storage.Holding memory holding = store.holdingOf(id, keys[i]);
            Storage.Challenge memory challenge = store.challengeOf(id, keys[i], 0);
            if (holding.state == Storage.State.Open) sum += offer.pay + holding.bond;
            if (challenge.state == Storage.State.Open) sum += challenge.fee;
        }
    }
}
