// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Deposits} from "../src/Deposits.sol";
import {Certificate, Stakes, Statement} from "../src/Stakes.sol";
import {Market} from "./support/Market.sol";
import {vm} from "./support/Vm.sol";

contract StatementsTest is Market {
    function setUp() public {
        open(4);
        wait(1);
    }

    function fails(Statement memory it, Certificate memory certificate, bytes4 selector) private {
        refused(selector);
        stakes.accept(it, certificate);
    }

    function fails(Statement memory it, uint256 signers, bytes4 selector) private {
        fails(it, certify(it, signers), selector);
    }

    function test_ThreeOfFourSufficeAndExactlyTwoThirdsDoNot() public {
        stakes.accept(statement(), certify(statement(), 3));
        vm.assertEq(stakes.nextPeriod(), 2);
        giveNotice(3);
        wait(2);
        fails(statement(), 2, Stakes.NoQuorum.selector);
    }

    function test_WeightsAreThoseAtTheStartOfThePeriod() public {
        giveNotice(2);
        giveNotice(3);
        wait(1);
        fails(statement(), 2, Stakes.NoQuorum.selector);
        wait(1);
        stakes.accept(statement(), certify(statement(), 2));
    }

    function test_ASignerCountsOnce() public {
        Certificate memory certificate = certify(statement(), 3);
        certificate.signatures[2] = certificate.signatures[1];
        fails(statement(), certificate, Stakes.SignersNotAscending.selector);
    }

    function test_SignaturesHoldForOneContentChainAndDeployment() public {
        Statement memory it = statement();
        open(1);
        wait(1);
        Certificate memory certificate = certify(it, 1);
        fails(withMember(STRANGER, 1), certificate, Stakes.NoQuorum.selector);
        vm.chainId(31_338);
        fails(it, certificate, Stakes.NoQuorum.selector);
        vm.chainId(31_337);
        stakes.accept(it, certificate);
        open(1);
        wait(1);
        fails(it, certificate, Stakes.NoQuorum.selector);
    }

    function test_AVoteForAModelIsNoVoteForAStatement() public {
        open(1);
        wait(1);
        Certificate memory certificate = certify(statement(), 1);
        certificate.signatures[0] = vote(0, NETWORK, "model", 1, stakes.versionOf(statement()));
        fails(statement(), certificate, Stakes.NoQuorum.selector);
    }

    function test_AStatementCountsFromTheEndOfItsPeriodForSevenPeriods() public {
        Statement memory it = statement();
        it.period = 2;
        fails(it, 4, Stakes.PeriodNotOver.selector);
        wait(7);
        it.period = 1;
        fails(it, 4, Stakes.StatementExpired.selector);
        it.period = 2;
        accept(it);
    }

    function test_AStatementIsAppliedOnceAndNoOtherReplacesIt() public {
        Statement memory first = withMember(STRANGER, 5);
        accept(first);
        fails(statement(), 4, Stakes.Superseded.selector);
        wait(1);
        accept(withMember(STRANGER, 0));
        accept(first);
        vm.assertEq(stakes.limitOf(STRANGER), 0);
    }

    function test_TheFirstFoundersToDepositDecideNothingAndCanLeave() public {
        deploy(3);
        deposit(0, STAKE);
        deposit(1, STAKE);
        wait(2);
        fails(withMember(STRANGER, 1e9), 2, Stakes.NotOpen.selector);
        vm.assertEq(governance.quorum(vm.getBlockTimestamp() - 1), type(uint256).max);
        giveNotice(0);
        wait(14);
        stakes.withdraw(keys[0]);
        owes(stakes, owner(0), STAKE);
    }

    function test_AStatementAdmitsAKey() public {
        accept(withMember(vm.addr(9), 7));
        keys.push(vm.addr(9));
        secretOf[keys[4]] = 9;
        deposit(4, 7 * UNIT);
        vm.assertEq(stakes.totalWeightAt(type(uint48).max), 4007);
        vm.assertEq(stakes.keyAt(stakes.keyCount() - 1), keys[4]);
    }

    function test_ARemovedKeyLosesItsWeightAndKeepsItsDeposit() public {
        accept(withMember(keys[3], 0));
        vm.assertEq(stakes.totalWeightAt(type(uint48).max), 3000);
        wait(1);
        accept(withMember(keys[3], 1000));
        vm.assertEq(stakes.totalWeightAt(type(uint48).max), 3000);
        wait(13);
        stakes.withdraw(keys[3]);
        owes(stakes, owner(3), STAKE);
    }

    function test_AVerdictBurnsOnePercentOnce() public {
        accept(withVerdict(3, "claim"));
        wait(1);
        accept(withVerdict(3, "claim"));
        owes(stakes, BURN, 10_000);
        vm.assertEq(stakes.weightAt(keys[3], type(uint48).max), 990);
        vm.assertEq(stakes.laterPenalty(keys[3]), 0);
    }

    function test_StatementsThatWereHeldBackCostOnePercentAPeriod() public {
        Statement memory early = withVerdict(3, "claim");
        wait(1);
        accept(early);
        accept(withVerdict(3, "answer"));
        owes(stakes, BURN, 10_000);
        wait(1);
        accept(withVerdict(3, "answer"));
        owes(stakes, BURN, 10_000 + 9900);
    }

    function test_VerdictsCannotDelayAWithdrawalOrFailAfterIt() public {
        giveNotice(3);
        wait(14);
        accept(withVerdict(3, "claim"));
        stakes.withdraw(keys[3]);
        wait(1);
        accept(withVerdict(3, "answer"));
        owes(stakes, owner(3), STAKE - 10_000);
        vm.assertTrue(stakes.depositOf(keys[3]).state == Deposits.State.Withdrawn);
    }
}
