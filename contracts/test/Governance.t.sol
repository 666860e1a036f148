// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {IGovernor} from "@openzeppelin/contracts/governance/IGovernor.sol";
import {TimelockController} from "@openzeppelin/contracts/governance/TimelockController.sol";
import {Governance} from "../src/Governance.sol";
import {Rules} from "../src/Rules.sol";
import {Timelock} from "../src/Timelock.sol";
import {Market} from "./support/Market.sol";
import {vm} from "./support/Vm.sol";

contract GovernanceTest is Market {
    Timelock private timelock;
    address[] private targets = new address[](1);
    uint256[] private values = new uint256[](1);
    bytes[] private calls = new bytes[](1);

    function setUp() public {
        open(4);
        timelock = Timelock(payable(governance.timelock()));
    }

    /// @dev The first owners vote for it, and the others abstain.
    function decide(address target, bytes memory call, uint256 inFavour) private returns (uint256 id) {
        (targets[0], calls[0]) = (target, call);
        vm.prank(owner(0));
        id = governance.propose(targets, values, calls, "");
        wait(2);
        for (uint256 i; i < keys.length; ++i) {
            vm.prank(owner(i));
            governance.castVote(id, i < inFavour ? 1 : 2);
        }
        wait(5);
    }

    function queue() private {
        governance.queue(targets, values, calls, keccak256(""));
    }

    function execute() private {
        governance.execute(targets, values, calls, keccak256(""));
    }

    function pass(address target, bytes memory call) private {
        decide(target, call, 3);
        queue();
        wait(15);
        execute();
    }

    function asTimelock(bytes memory call) private returns (bool isDone) {
        vm.prank(address(timelock));
        (isDone,) = address(rules).call(call);
    }

    function test_ANewFeeAndBondHoldForNewJobsOnly() public {
        submit(terms(100), FUNDS);
        pass(address(rules), abi.encodeCall(Rules.setFee, (50)));
        pass(address(rules), abi.encodeCall(Rules.setBonds, (Rules.Bonds(1, 2, 3))));
        submit(terms(100), FUNDS);
        vm.assertTrue(jobs.jobOf(1).fee == 100 && jobs.jobOf(1).bond == BOND);
        vm.assertTrue(jobs.jobOf(2).fee == 50 && jobs.jobOf(2).bond == 1);
    }

    function test_OrderAndReleaseFollowAVote() public {
        pass(address(rules), abi.encodeCall(Rules.setOrder, (Rules.Order.Oldest)));
        pass(address(rules), abi.encodeCall(Rules.recommend, (Rules.Release("0.4.0", "digest"))));
        vm.assertTrue(rules.order() == Rules.Order.Oldest);
        vm.assertEq(rules.release().image, "digest");
    }

    function test_ADissenterCanLeaveBeforeNewPenaltiesHold() public {
        decide(address(rules), abi.encodeCall(Rules.setPenalties, (Rules.Penalties(500, 10, 5))), 3);
        queue();
        giveNotice(3);
        wait(14);
        refused(TimelockController.TimelockUnexpectedOperationState.selector);
        execute();
        stakes.withdraw(keys[3]);
        wait(1);
        execute();
        slash(0);
        vm.assertEq(stakes.depositOf(keys[0]).amount, STAKE * 95 / 100);
        accept(withVerdict(1, "claim"));
        vm.assertEq(stakes.depositOf(keys[1]).amount, STAKE * 999 / 1000);
    }

    function test_AMajorityThatHasLeftExecutesNothing() public {
        decide(address(rules), abi.encodeCall(Rules.recommend, (Rules.Release("0.4.0", "digest"))), 3);
        queue();
        wait(15);
        giveNotice(0);
        for (uint256 i = 1; i < 4; ++i) {
            giveNotice(i);
            refused(Governance.MajorityIsGone.selector);
            execute();
        }
    }

    function test_HalfOfTheWeightIsNotEnough() public {
        uint256 id = decide(address(rules), abi.encodeCall(Rules.setFee, (0)), 2);
        vm.assertTrue(governance.state(id) == IGovernor.ProposalState.Defeated);
    }

    function test_AnAccountWithoutADepositCanNeitherProposeNorSetRules() public {
        refused(IGovernor.GovernorInsufficientProposerVotes.selector);
        governance.propose(targets, values, calls, "");
        bytes[5] memory changes = [
            abi.encodeCall(Rules.setFee, (0)),
            abi.encodeCall(Rules.setOrder, (Rules.Order.Oldest)),
            abi.encodeCall(Rules.setPenalties, (Rules.Penalties(10, 10, 3))),
            abi.encodeCall(Rules.setBonds, (Rules.Bonds(1, 2, 3))),
            abi.encodeCall(Rules.recommend, (Rules.Release("0.4.0", "digest")))
        ];
        for (uint256 i; i < changes.length; ++i) {
            vm.prank(DEPLOYER);
            (, bytes memory answer) = address(rules).call(changes[i]);
            vm.assertTrue(bytes4(answer) == Rules.OnlyTimelock.selector);
        }
        vm.assertTrue(!timelock.hasRole(0, DEPLOYER) && !timelock.hasRole(0, address(governance)));
    }

    function test_FeesAndPenaltiesStayWithinTheirLimits() public {
        vm.assertTrue(asTimelock(abi.encodeCall(Rules.setFee, (1000))));
        vm.assertTrue(!asTimelock(abi.encodeCall(Rules.setFee, (1001))));
        uint16[3][6] memory beyond = [
            [uint16(9), 10, 3],
            [501, 10, 3],
            [uint16(10), 9, 3],
            [uint16(10), 101, 3],
            [uint16(10), 10, 2],
            [uint16(10), 10, 6]
        ];
        for (uint256 i; i < beyond.length; ++i) {
            vm.assertTrue(!asTimelock(abi.encodeWithSelector(Rules.setPenalties.selector, beyond[i])));
        }
    }

    function test_TheDelayCannotBeShortened() public {
        refused(Timelock.DelayIsFixed.selector);
        vm.prank(address(timelock));
        timelock.updateDelay(0);
        refused(Governance.TimelockIsFixed.selector);
        governance.updateTimelock(timelock);
    }

    function test_GovernanceSpendsTheFeesAndCannotMoveDeposits() public {
        submit(terms(1), FUNDS);
        wait(1);
        settle(report(1, 1e6, 1, 80_000));
        jobs.close(1);
        pass(address(jobs), abi.encodeCall(jobs.payOutTo, (address(0x99))));
        pass(address(stakes), abi.encodeCall(stakes.payOutTo, (address(0x99))));
        vm.assertEq(token.balanceOf(address(0x99)), 800);
        vm.assertEq(token.balanceOf(address(stakes)), 4 * STAKE);
    }
}
