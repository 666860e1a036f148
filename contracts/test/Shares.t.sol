// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Deposits} from "../src/Deposits.sol";
import {Statement} from "../src/Stakes.sol";
import {Signature} from "../src/Votes.sol";
import {Market} from "./support/Market.sol";
import {Steps} from "./support/Steps.sol";
import {vm} from "./support/Vm.sol";

/// @notice With fixed deposits, shares follow the agreement.
contract SharesTest is Market, Steps {
    uint48 private constant LATEST = type(uint48).max;
    uint40[] private founders = [600, 100, 200, 100];

    /// @dev Keys 0 and 1 have opened the deployment. Key 0 has 60 % of the agreed weight, and 86 % of the deposits.
    function setUp() public {
        deploy(founders, true);
        deposit(0, 600 * UNIT);
        deposit(1, 100 * UNIT);
        for (uint256 i; i < 4; ++i) {
            token.mint(owner(i), RICH);
        }
        wait(2);
    }

    function topUp(uint256 i, uint256 weight) private {
        vm.prank(owner(i));
        stakes.topUp(keys[i], weight * UNIT);
    }

    function isAccepted(Statement memory it, uint256 signers) private returns (bool isDone) {
        (isDone,) = address(stakes).call(abi.encodeCall(stakes.accept, (it, certify(it, signers))));
    }

    function test_ADepositIsNeitherAboveNorBelowTheAgreedOne() public {
        Signature memory signature = consent(3);
        refused(Deposits.NotTheAgreedWeight.selector);
        depositWith(3, 100 * UNIT - 1, signature);
        refused(Deposits.NotTheAgreedWeight.selector);
        depositWith(3, 101 * UNIT, signature);
    }

    function test_ALargeOwnerCannotRemoveThoseWhoHaveNotDepositedYet() public {
        vm.assertTrue(!isAccepted(withMember(keys[2], 0), 1));
        vm.assertEq(governance.quorum(LATEST), 501);
    }

    function test_AFounderThatHasLeftDoesNotHelpToOpen() public {
        deploy(founders, true);
        deposit(0, 600 * UNIT);
        giveNotice(0);
        deposit(1, 100 * UNIT);
        vm.assertEq(stakes.openedAt(), 0);
    }

    function test_AllDepositsTogetherRemoveALargeKeyThatNeverDeposits() public {
        accept(withMember(STRANGER, 5000));
        wait(2);
        vm.assertTrue(isAccepted(withMember(STRANGER, 0), 2));
        vm.assertEq(stakes.agreedWeightAt(LATEST), 1000);
    }

    function test_AnOwnerGainsNoWeightByASecondSeatAndGetsAllBack() public {
        accept(withMember(keys[0], 300));
        wait(1);
        keys.push(vm.addr(9));
        secretOf[keys[4]] = 9;
        vm.assertTrue(isAccepted(withMember(keys[4], 300), 2));
        Signature memory signature = sign(4, stakes.depositDigest("identity", owner(0)));
        vm.prank(owner(0));
        stakes.deposit(keys[4], "identity", operator(0), 300 * UNIT, signature);
        vm.assertEq(stakes.votesAt(owner(0), LATEST), 600);
        giveNotice(0);
        wait(14);
        stakes.withdraw(keys[0]);
        owes(stakes, owner(0), 600 * UNIT);
    }

    function test_OnlyTheOwnerTopsUpToARaisedLimitAndAPenaltyStays() public {
        accept(withVerdict(1, "claim"));
        refused(Deposits.NothingDue.selector);
        topUp(1, 1);
        wait(1);
        accept(withMember(keys[1], 300));
        refused(Deposits.OnlyOwner.selector);
        stakes.topUp(keys[1], 200 * UNIT);
        refused(Deposits.NotTheAgreedWeight.selector);
        topUp(1, 201);
        topUp(1, 200);
        vm.assertEq(stakes.weightAt(keys[1], LATEST), 299);
    }

    /// @dev Owners pay right and wrong amounts, and limits change. Keys 2 and 3 also leave.
    function step(uint256 seed) internal override {
        uint256 r = uint256(keccak256(abi.encode(seed)));
        uint256 i = (r >> 8) % 4;
        if (r % 4 == 0) return changeLimit(i, uint40(100 + 100 * ((r >> 16) % 8)), 1 + (r >> 24) % 3);
        uint256 before = stakes.depositOf(keys[i]).principal;
        uint256 amount = 100 * UNIT * ((r >> 16) % 8);
        bytes memory call = before == 0
            ? abi.encodeCall(stakes.deposit, (keys[i], "identity", operator(i), amount, consent(i)))
            : abi.encodeCall(stakes.topUp, (keys[i], amount));
        bool leaves = i > 1 && r % 64 == 1;
        vm.prank(owner(i));
        (bool isDone,) = address(stakes).call(leaves ? abi.encodeCall(stakes.giveNotice, (keys[i])) : call);
        if (isDone && !leaves) vm.assertEq(before + amount, stakes.limitOf(keys[i]) * UNIT);
    }

    /// @dev The first keys succeed only with over two thirds of the limits, or with all deposits. All keys always do.
    function changeLimit(uint256 i, uint40 limit, uint256 signers) private {
        wait(2);
        (uint256 signed, uint256 agreed, uint256 left) = (0, 0, 0);
        for (uint256 j; j < 4; ++j) {
            agreed += stakes.limitOf(keys[j]);
            if (j < signers) signed += stakes.weightAt(keys[j], LATEST);
            else left += stakes.weightAt(keys[j], LATEST);
        }
        Statement memory it = withMember(keys[i], limit);
        vm.assertTrue(isAccepted(it, signers) == (3 * signed > 2 * agreed || left == 0));
        accept(it);
    }

    function invariant_NoKeyWeighsMoreThanIsAgreedAndDeposited() public view {
        uint256 held;
        for (uint256 i; i < 4; ++i) {
            uint256 amount = stakes.depositOf(keys[i]).amount;
            vm.assertLe(stakes.weightAt(keys[i], LATEST), stakes.limitOf(keys[i]));
            vm.assertLe(stakes.weightAt(keys[i], LATEST), amount / UNIT);
            held += amount;
        }
        vm.assertEq(token.balanceOf(address(stakes)), held);
        vm.assertEq(stakes.principals(), held);
    }

    function test_TheRandomStepsDepositTopUpAndLeave() public {
        recordSteps(400);
        vm.assertTrue(wasEmitted[Deposits.Deposited.selector] && wasEmitted[Deposits.ToppedUp.selector]);
        vm.assertTrue(wasEmitted[Deposits.NoticeGiven.selector]);
    }
}
