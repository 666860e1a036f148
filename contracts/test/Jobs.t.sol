// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Basis, Budgets, Terms} from "../src/Budgets.sol";
import {Accounts, Jobs, Report} from "../src/Jobs.sol";
import {Pay} from "../src/PayTree.sol";
import {Price} from "../src/Price.sol";
import {Certificate, Statement} from "../src/Stakes.sol";
import {Market} from "./support/Market.sol";
import {Vm, vm} from "./support/Vm.sol";

contract JobsTest is Market {
    function setUp() public {
        open(4);
        submit(terms(5), FUNDS);
    }

    /// @dev Ends the period, and reports its work for job 1.
    function work(uint256 units, uint256 count, uint256 each) private returns (Pay[] memory) {
        wait(1);
        Accounts memory accounts = report(1, units, count, each);
        settle(accounts);
        return accounts.reports[0].pays;
    }

    function take(uint256 i) private {
        vm.prank(operator(i));
        jobs.take(1, keys[i]);
    }

    function rejects(Terms memory wanted, uint256 funds, bytes memory spec, bytes4 selector) private {
        refused(selector);
        vm.prank(BUYER);
        jobs.submit("new", wanted, funds, "peer", spec);
    }

    function test_TheEventOfAJobHasItsSpecAndItsViewNamesTheBlock() public {
        Terms memory wanted = terms(5);
        wanted.pay = Basis.Gain;
        vm.roll(77);
        vm.recordLogs();
        submit(wanted, FUNDS);
        Vm.Log[] memory logs = vm.getRecordedLogs();
        Budgets.Job memory job = jobs.jobOf(2);
        vm.assertEq(keccak256(logs[0].data), keccak256(abi.encode(job, "peer", "spec")));
        vm.assertTrue(job.terms.pay == Basis.Gain && job.spec == sha256("spec") && job.submittedIn == 77);
        vm.assertEq(job.budget, 1e6);
    }

    function test_ARepeatedSubmissionPaysNothing() public {
        refused(Budgets.AlreadySubmitted.selector);
        vm.prank(BUYER);
        jobs.submit(0, terms(5), FUNDS, "peer", "spec");
    }

    function test_BadJobsAreRefused() public {
        rejects(terms(0), FUNDS, "spec", Budgets.BadTerms.selector);
        rejects(terms(1001), FUNDS, "spec", Budgets.BadTerms.selector);
        rejects(Terms(Basis.Audits, 0, 1, 100, 8, 8), FUNDS, "spec", Budgets.BadTerms.selector);
        rejects(Terms(Basis.Audits, 1, 1, 100, 7, 8), FUNDS, "spec", Budgets.BadTerms.selector);
        rejects(Terms(Basis.Audits, 1, 1, 100, 9, 8), FUNDS, "spec", Budgets.BadTerms.selector);
        rejects(Terms(Basis.Audits, 1, 1, 99, 8, 8), FUNDS, "spec", Budgets.FeeAboveMaximum.selector);
        rejects(terms(1), 1, "spec", Budgets.NoBudget.selector);
        rejects(terms(1), FUNDS, "", Budgets.BadSpec.selector);
        rejects(terms(1), FUNDS, new bytes(32 * 1024 + 1), Budgets.BadSpec.selector);
    }

    function test_PayIsCumulativeAndNothingIsPaidTwice() public {
        Pay[] memory pays = work(1e6, 4, 20_000);
        collect(1, pays, 0);
        settle(report(1, 1e6, 4, 20_000));
        collect(1, pays, 0);
        owes(jobs, owner(0), 20_000);
        vm.assertEq(jobs.jobOf(1).earned, 80_000);
        pays = work(1e6, 4, 40_000);
        collect(1, pays, 0);
        collect(1, pays, 3);
        owes(jobs, owner(0), 40_000);
        owes(jobs, owner(3), 40_000);
    }

    function testFuzz_EveryEntryOfAListCanBeCollectedAndNoOtherAmount(uint8 count, uint8 index) public {
        Pay[] memory pays = new Pay[](1 + count % 40);
        for (uint256 i; i < pays.length; ++i) {
            pays[i] = Pay(address(uint160(i + 1)), uint128(100 + i));
        }
        Accounts memory accounts = report(1, 1e6, 0, 0);
        accounts.reports[0].pays = pays;
        wait(1);
        settle(accounts);
        uint256 chosen = index % pays.length;
        bytes32[] memory proof = jobs.proofOf(pays, chosen);
        refused(Jobs.BadProof.selector);
        jobs.collect(1, Pay(pays[chosen].key, 200), proof);
        collect(1, pays, chosen);
        // These keys have no deposit, so nobody else could get their pay.
        owes(jobs, BUYER, 100 + chosen);
    }

    function test_AccountsThatWereNotSignedAreRefused() public {
        wait(1);
        Statement memory it = statement();
        it.accounts = jobs.digestOf(report(1, 1e6, 4, 1));
        Certificate memory certificate = certify(it, 4);
        refused(Jobs.OtherAccounts.selector);
        jobs.settle(it, certificate, report(1, 1e6, 1, 4));
        // Whoever sends the statement to Stakes alone does not keep it from being settled.
        stakes.accept(it, certificate);
        jobs.settle(it, certificate, report(1, 1e6, 4, 1));
        vm.assertEq(jobs.jobOf(1).assigned, 4);
    }

    function test_NoMoreThanTheWantedWorkIsPaid() public {
        work(5e6, 1, 80_001);
        vm.assertEq(jobs.jobOf(1).assigned, 0);
        vm.assertEq(jobs.priceOf(1), 70_000);
        work(0, 1, 80_000);
        vm.assertEq(jobs.jobOf(1).assigned, 80_000);
    }

    function test_AJobOrKeyThatIsListedTwiceEarnsOnce() public {
        Accounts memory accounts = report(1, 1e6, 2, 1);
        Report memory one = accounts.reports[0];
        one.pays[1] = one.pays[0];
        accounts.reports = new Report[](2);
        (accounts.reports[0], accounts.reports[1]) = (one, one);
        wait(1);
        settle(accounts);
        vm.assertEq(jobs.jobOf(1).earned, 80_000);
        vm.assertEq(jobs.jobOf(1).assigned, 0);
    }

    function test_AListThatTakesPayBackCannotOverdrawTheJob() public {
        collect(1, work(1e6, 1, 80_000), 0);
        Pay[] memory pays = work(0, 2, 40_000);
        collect(1, pays, 1);
        owes(jobs, owner(1), 0);
        pays = work(0, 2, 1);
        vm.assertEq(jobs.jobOf(1).assigned, 80_000);
    }

    function testFuzz_SkippedStatementsLoseNothing(uint24[4] memory units) public {
        uint64[] memory all = new uint64[](4);
        for (uint256 i; i < 4; ++i) {
            all[i] = units[i] % 3e6;
            work(all[i], 0, 0);
        }
        Budgets.Job memory daily = jobs.jobOf(1);
        submit(terms(5), FUNDS);
        wait(1);
        settle(report(2, all[0], 0, 0));
        wait(3);
        Accounts memory accounts = report(2, 0, 0, 0);
        accounts.reports[0].work = all;
        settle(accounts);
        vm.assertEq(jobs.jobOf(2).earned, daily.earned);
        vm.assertEq(jobs.priceOf(2), daily.price);
    }

    function test_ThePriceOfAJobThatNobodyTakesRisesToItsMaximum() public {
        submit(terms(100), FUNDS);
        work(0, 0, 0);
        vm.assertEq(jobs.priceOf(2), 90_000);
        wait(1);
        settle(report(2, 1e6, 0, 0));
        vm.assertEq(jobs.jobOf(2).earned, 90_000);
        wait(50);
        work(0, 0, 0);
        vm.assertEq(jobs.priceOf(2), 400_000);
    }

    function testFuzz_ThePriceMovesByAnEighthAtMost(uint128 price, uint128 max, uint64 wanted, uint64 done)
        public
        pure
    {
        if (price < 8 || price > max || wanted == 0) (price, max, wanted) = (8, 9, 1);
        uint256 next = Price.next(price, max, wanted, done);
        vm.assertTrue(next >= 8 && next <= max);
        if (done <= wanted) vm.assertLe(next - price, price / 8);
        if (done >= wanted) vm.assertLe(price - next, price / 8);
    }

    function test_AJobEndsWithItsBudgetAndTheFeeIsCovered() public {
        uint256 id = submit(terms(5), 50_500);
        wait(1);
        settle(report(id, 1e6, 1, 50_000));
        jobs.close(id);
        owes(jobs, BUYER, 0);
        owes(jobs, governance.timelock(), 500);
    }

    function test_AJobEndsAtItsTargetAndPayCanBeCollectedLater() public {
        Accounts memory accounts = report(1, 1e6, 4, 20_000);
        accounts.reports[0].isDone = true;
        wait(1);
        settle(accounts);
        jobs.close(1);
        jobs.close(1);
        owes(jobs, BUYER, FUNDS - 80_800);
        work(1e6, 4, 1);
        giveNotice(0);
        wait(5000);
        stakes.withdraw(keys[0]);
        collect(1, accounts.reports[0].pays, 0);
        owes(jobs, owner(0), 20_000);
    }

    function test_CancellingPaysTheCurrentPeriodAndNoLaterOne() public {
        refused(Budgets.OnlyBuyer.selector);
        jobs.cancel(1);
        vm.prank(BUYER);
        jobs.cancel(1);
        wait(1);
        refused(Budgets.JobNotOver.selector);
        jobs.close(1);
        vm.prank(BUYER);
        jobs.cancel(1);
        wait(1);
        Accounts memory accounts = report(1, 0, 0, 0);
        accounts.reports[0].work = new uint64[](2);
        accounts.reports[0].work[0] = accounts.reports[0].work[1] = 1e6;
        settle(accounts);
        vm.assertEq(jobs.jobOf(1).earned, 80_000);
        jobs.close(1);
    }

    function test_WithoutStatementsBudgetAndBondsComeBack() public {
        take(0);
        wait(11);
        refused(Budgets.JobNotOver.selector);
        jobs.close(1);
        wait(1);
        jobs.close(1);
        jobs.returnBond(1, keys[0]);
        owes(jobs, BUYER, FUNDS);
        owes(jobs, operator(0), BOND);
    }

    function test_UnknownJobsFailNoStatementAndCannotBeClosedInAdvance() public {
        wait(10);
        refused(Budgets.JobNotOver.selector);
        jobs.close(2);
        settle(withResult(report(2, 1e6, 1, 0), 0, 0));
        submit(terms(5), FUNDS);
        vm.assertEq(jobs.jobOf(2).payRoot, 0);
        vm.assertEq(jobs.resultOf(2).version, 0);
    }

    function test_WhoAbandonsAJobLosesItsBond() public {
        take(0);
        take(0);
        take(1);
        vm.assertEq(token.balanceOf(operator(0)), RICH - BOND);
        refused(Budgets.JobNotOver.selector);
        jobs.returnBond(1, keys[1]);
        Accounts memory accounts = report(1, 0, 0, 0);
        accounts.reports[0].abandoned = new address[](3);
        accounts.reports[0].abandoned[0] = accounts.reports[0].abandoned[1] = keys[1];
        wait(5);
        settle(accounts);
        jobs.close(1);
        for (uint256 i; i < 4; ++i) {
            jobs.returnBond(1, keys[i % 2]);
        }
        owes(jobs, operator(0), BOND);
        owes(jobs, operator(1), 0);
        owes(jobs, BURN, BOND);
    }

    function test_OnlyAnActiveKeyTakesAJobAndOnlyARunningOne() public {
        refused(Budgets.NotActingForKey.selector);
        jobs.take(1, keys[0]);
        giveNotice(0);
        refused(Budgets.NotActingForKey.selector);
        take(0);
        wait(5);
        refused(Budgets.JobNotRunning.selector);
        take(1);
    }

    function test_AVersionLeadsToTheBlockThatAttestsItsOrigin() public {
        Accounts memory accounts = withResult(report(1, 0, 0, 0), "root", 3);
        wait(1);
        vm.roll(55);
        vm.recordLogs();
        settle(accounts);
        Vm.Log[] memory logs = vm.getRecordedLogs();
        Vm.Log memory attested = logs[logs.length - 2];
        vm.assertEq(attested.topics[1], "version");
        vm.assertEq(keccak256(attested.data), keccak256(abi.encode(1, accounts.versions[0])));
        vm.assertEq(jobs.attestedIn("version"), 55);
        vm.assertEq(jobs.resultOf(1).version, "version");
    }
}
