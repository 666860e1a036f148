// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {Deposits, Member} from "../src/Deposits.sol";
import {Governance} from "../src/Governance.sol";
import {Evidence, Signature, Votes} from "../src/Votes.sol";
import {Market} from "./support/Market.sol";
import {vm} from "./support/Vm.sol";

contract DepositsTest is Market {
    function setUp() public {
        deploy(4);
        for (uint256 i; i < 3; ++i) {
            deposit(i, STAKE);
        }
        token.mint(owner(3), 2 * STAKE);
        wait(1);
    }

    function testFuzz_ADepositWeighsItsWholeUnitsAndComesBackInFull(uint256 amount) public {
        amount = UNIT + amount % STAKE;
        uint48 time = uint48(vm.getBlockTimestamp());
        depositWith(3, amount, consent(3));
        vm.assertEq(stakes.weightAt(keys[3], time - 1), 0);
        vm.assertEq(stakes.votesAt(owner(3), time), amount / UNIT);
        wait(1);
        giveNotice(3);
        vm.assertEq(stakes.totalWeightAt(time), 3000 + amount / UNIT);
        vm.assertEq(stakes.totalWeightAt(time + 1 days), 3000);
        wait(14);
        stakes.withdraw(keys[3]);
        stakes.withdraw(keys[3]);
        stakes.payOut(owner(3));
        stakes.payOut(owner(3));
        vm.assertEq(token.balanceOf(owner(3)), 2 * STAKE);
    }

    function test_AKeyThatIsNotAdmittedCannotDeposit() public {
        Signature memory signature;
        (signature.r, signature.vs) = vm.signCompact(99, stakes.depositDigest("identity", owner(3)));
        keys[3] = vm.addr(99);
        refused(Deposits.NotAdmitted.selector);
        depositWith(3, STAKE, signature);
    }

    function test_AWeightOfZeroOrAboveTheLimitIsRefused() public {
        Signature memory signature = consent(3);
        refused(Deposits.WeightOutOfLimits.selector);
        depositWith(3, UNIT - 1, signature);
        refused(Deposits.WeightOutOfLimits.selector);
        depositWith(3, STAKE + UNIT, signature);
    }

    function test_TheConsentHoldsForOneOwnerIdentityChainAndContract() public {
        Signature memory signature = consent(3);
        refused(Deposits.NotSignedByKey.selector);
        vm.prank(STRANGER);
        stakes.deposit(keys[3], "identity", STRANGER, UNIT, signature);
        refused(Deposits.NotSignedByKey.selector);
        vm.prank(owner(3));
        stakes.deposit(keys[3], "another", STRANGER, UNIT, signature);
        vm.chainId(31_338);
        refused(Deposits.NotSignedByKey.selector);
        depositWith(3, STAKE, signature);
        vm.chainId(31_337);
        deploy(4);
        refused(Deposits.NotSignedByKey.selector);
        depositWith(3, STAKE, signature);
    }

    function test_AKeyGetsOneDepositSoOldEvidenceFindsNoOther() public {
        Evidence memory evidence = doubleVote(0, NETWORK);
        Signature memory signature = consent(0);
        refused(Deposits.AlreadyDeposited.selector);
        depositWith(0, STAKE, signature);
        giveNotice(0);
        wait(14);
        stakes.withdraw(keys[0]);
        refused(Deposits.AlreadyDeposited.selector);
        depositWith(0, STAKE, signature);
        refused(Deposits.NoDeposit.selector);
        stakes.slash(evidence);
    }

    function test_OnlyTheOwnerGivesNoticeOrNamesTheOperator() public {
        refused(Deposits.OnlyOwner.selector);
        vm.prank(operator(0));
        stakes.giveNotice(keys[0]);
        refused(Deposits.OnlyOwner.selector);
        vm.prank(operator(0));
        stakes.setOperator(keys[0], STRANGER);
        vm.prank(owner(0));
        stakes.setOperator(keys[0], STRANGER);
        vm.assertTrue(stakes.actsFor(keys[0], STRANGER) && !stakes.actsFor(keys[0], operator(0)));
    }

    function test_WithdrawalTakesTheWholeNoticeWhichASecondOneDoesNotExtend() public {
        refused(Deposits.NotFreeYet.selector);
        stakes.withdraw(keys[0]);
        giveNotice(0);
        vm.warp(vm.getBlockTimestamp() + 14 days - 1);
        giveNotice(0);
        refused(Deposits.NotFreeYet.selector);
        stakes.withdraw(keys[0]);
        vm.warp(vm.getBlockTimestamp() + 1);
        stakes.withdraw(keys[0]);
        owes(stakes, owner(0), STAKE);
    }

    function test_AWrongAddressOrACommonNameFailsTheDeployment() public {
        Member[] memory founders = new Member[](1);
        founders[0] = Member(keys[0], 1);
        vm.assertEq(create("stakes", abi.encode(token, rules, NETWORK, UNIT, founders, false)), address(0));
        for (uint256 i; i < 2; ++i) {
            address next = vm.computeCreateAddress(DEPLOYER, vm.getNonce(DEPLOYER) + 1);
            address fitting =
                address(Governance(payable(create("governance", abi.encode(next, DAY, 0, 0, 0, 0)))).rules());
            string memory name = i == 0 ? "default/flock" : NETWORK;
            vm.assertEq(
                create("stakes", abi.encode(token, fitting, name, UNIT, founders, false)), i == 0 ? address(0) : next
            );
        }
    }

    function test_ADoubleVoteBarsTheKeyAndCostsOnePercentOnce() public {
        slash(0);
        slash(0);
        owes(stakes, STRANGER, 500);
        owes(stakes, BURN, 9500);
        vm.assertEq(stakes.depositOf(keys[0]).amount, STAKE - 10_000);
        vm.assertEq(stakes.totalWeightAt(type(uint48).max), 2000);
        vm.assertTrue(!stakes.actsFor(keys[0], owner(0)));
    }

    function test_EvidenceCountsUntilWithdrawalAndRestartsTheNotice() public {
        giveNotice(0);
        wait(20);
        slash(0);
        wait(13);
        refused(Deposits.NotFreeYet.selector);
        stakes.withdraw(keys[0]);
    }

    function test_OnlyKeysThatWereSlashedWithinANoticeRaiseThePenalty() public {
        open(21);
        slash(0);
        wait(13);
        slash(1);
        wait(1);
        slash(2);
        vm.assertEq(stakes.laterPenalty(keys[0]), STAKE * 3 * 2 / 21);
        vm.assertEq(stakes.laterPenalty(keys[1]), STAKE * 3 * 3 / 21);
        vm.assertEq(stakes.laterPenalty(keys[2]), STAKE * 3 * 2 / 21);
    }

    function test_AttackersCannotLowerThePenaltyByGivingNotice() public {
        giveNotice(0);
        slash(0);
        wait(14);
        stakes.withdraw(keys[0]);
        owes(stakes, owner(0), 0);
        owes(stakes, BURN, STAKE - 500);
    }

    function test_EvidenceFromAnotherNetworkIsRefused() public {
        Evidence memory evidence = doubleVote(0, "the network of another deployment or chain");
        refused(Votes.NotEvidence.selector);
        stakes.slash(evidence);
    }

    function test_EvidenceAgainstAKeyWithoutADepositHereIsRefused() public {
        Evidence memory evidence = doubleVote(3, NETWORK);
        refused(Deposits.NoDeposit.selector);
        stakes.slash(evidence);
    }

    function test_VotesThatAnHonestKeyMaySignAreNoEvidence() public {
        Evidence memory evidence = doubleVote(0, NETWORK);
        Signature[3] memory others = [
            vote(0, NETWORK, "model", 200, "b"),
            vote(0, NETWORK, "other", 100, "b"),
            vote(1, NETWORK, "model", 100, "b")
        ];
        for (uint256 i; i < others.length; ++i) {
            evidence.b.signature = others[i];
            refused(Votes.NotEvidence.selector);
            stakes.slash(evidence);
        }
        evidence.b.version = "a";
        evidence.b.votingSet = "next";
        evidence.b.signature =
            sign(0, Votes.typedDigest(keccak256(bytes(NETWORK)), keccak256("model"), 100, "a", "next"));
        refused(Votes.NotEvidence.selector);
        stakes.slash(evidence);
    }

    function test_MalleatedAndEmptySignaturesAreRefused() public {
        Evidence memory evidence = doubleVote(0, NETWORK);
        // The compact form has room only for the lowest of the high values of s.
        evidence.b.signature.vs = bytes32(type(uint256).max >> 1);
        refused(ECDSA.ECDSAInvalidSignatureS.selector);
        stakes.slash(evidence);
        evidence.b.signature = Signature(0, 0);
        refused(ECDSA.ECDSAInvalidSignature.selector);
        stakes.slash(evidence);
        evidence.b = doubleVote(0, NETWORK).b;
        evidence.b.signature.vs ^= bytes32(uint256(1) << 255);
        refused(Votes.NotEvidence.selector);
        stakes.slash(evidence);
    }
}
