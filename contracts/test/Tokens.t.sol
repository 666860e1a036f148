// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {ReentrancyGuardTransient} from "@openzeppelin/contracts/utils/ReentrancyGuardTransient.sol";
import {Accounts} from "../src/Jobs.sol";
import {Payouts} from "../src/Payouts.sol";
import {Market} from "./support/Market.sol";
import {Token} from "./support/Token.sol";
import {vm} from "./support/Vm.sol";

contract TokensTest is Market {
    function setUp() public {
        deploy(4);
        for (uint256 i; i < 3; ++i) {
            deposit(i, STAKE);
        }
        wait(1);
    }

    function refund(uint256 id) private {
        wait(8);
        jobs.close(id);
    }

    function wasRefusedAsReentrant() private view {
        vm.assertTrue(bytes4(token.hookAnswer()) == ReentrancyGuardTransient.ReentrancyGuardReentrantCall.selector);
    }

    function test_OnlyWhatArrivesIsBooked() public {
        token.behave(10, Token.Answer.True);
        deposit(3, STAKE);
        vm.assertEq(stakes.depositOf(keys[3]).amount, STAKE * 9 / 10);
        held(onePiece(), 1);
        ask(1, 0);
        owes(jobs, BUYER, FUNDS * 9 / 10);
        vm.assertEq(store.offerOf(1).pay, 2700);
        vm.assertEq(store.holdingOf(1, keys[0]).bond, 450);
        vm.assertEq(store.challengeOf(1, keys[0], 0).fee, 36);
    }

    function test_ATokenThatReturnsNothingWorks() public {
        token.behave(0, Token.Answer.Nothing);
        refund(submit(terms(1), FUNDS));
        jobs.payOut(BUYER);
        vm.assertEq(token.balanceOf(BUYER), RICH);
    }

    function test_ATransferThatReturnsFalseLosesNothing() public {
        refund(submit(terms(1), FUNDS));
        token.behave(0, Token.Answer.False);
        refused(SafeERC20.SafeERC20FailedOperation.selector);
        jobs.payOut(BUYER);
        owes(jobs, BUYER, FUNDS);
        refused(SafeERC20.SafeERC20FailedOperation.selector);
        vm.prank(BUYER);
        jobs.submit("new", terms(1), FUNDS, "peer", "spec");
    }

    function test_BlockedAccountsStopNeitherSlashingNorPayAndCanNameAnother() public {
        submit(terms(1), FUNDS);
        address[4] memory blocked = [owner(0), BUYER, STRANGER, BURN];
        for (uint256 i; i < 4; ++i) {
            token.setBlocked(blocked[i], true);
        }
        slash(2);
        wait(1);
        Accounts memory accounts = report(1, 1e6, 2, 40_000);
        settle(accounts);
        collect(1, accounts.reports[0].pays, 0);
        jobs.close(1);
        refused(Token.Blocked.selector);
        jobs.payOut(owner(0));
        refused(Payouts.BadRecipient.selector);
        vm.prank(owner(0));
        jobs.payOutTo(address(jobs));
        vm.prank(owner(0));
        jobs.payOutTo(address(0x99));
        vm.assertEq(token.balanceOf(address(0x99)), 40_000);
    }

    function test_ATokenCannotCallBackWhileItIsReceivedOrSent() public {
        token.callBack(abi.encodeCall(Payouts.payOut, (BUYER)));
        deposit(3, STAKE);
        wasRefusedAsReentrant();
        // Without the guard, the inner job's funds would count for the outer one too.
        token.mint(address(token), FUNDS);
        token.callBack(abi.encodeCall(jobs.submit, ("inner", terms(1), FUNDS, "peer", "spec")));
        refund(submit(terms(1), FUNDS));
        wasRefusedAsReentrant();
        bytes[] memory calls = new bytes[](1);
        calls[0] = abi.encodeCall(Payouts.payOut, (BUYER));
        token.callBack(abi.encodeCall(jobs.multicall, (calls)));
        jobs.multicall(calls);
        wasRefusedAsReentrant();
        vm.assertEq(token.balanceOf(BUYER), RICH);
    }
}
