// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Accounts} from "../../src/Jobs.sol";
import {Pay} from "../../src/PayTree.sol";
import {Payouts} from "../../src/Payouts.sol";
import {Certificate, Statement} from "../../src/Stakes.sol";
import {Market} from "./Market.sol";
import {Steps} from "./Steps.sol";
import {Token} from "./Token.sol";
import {vm} from "./Vm.sol";

/// @notice Four owners, a buyer and a stranger that act at random. Key 0 commits no offence, and keys 0 and 1 give no
/// notice, so that no key is ever a quorum alone. Quorums may report any work and any pay.
abstract contract Participants is Market, Steps {
    mapping(uint256 id => Pay[]) internal paysOf;
    /// @dev Tokens that arrived in a contract, and that left it.
    mapping(address ledger => uint256) internal tokensIn;
    mapping(address ledger => uint256) internal tokensOut;

    function step(uint256 seed) internal override {
        uint256 r = uint256(keccak256(abi.encode(seed)));
        (uint256 action, uint256 i) = (r % 20, (r >> 8) % 4);
        uint256 count = jobs.jobCount();
        // Mostly the newest job. Otherwise one of the three before it, or one that does not exist yet.
        uint256 id = (r >> 24) % 2 == 0 ? count : count + 1 - (r >> 16) % (count < 4 ? count + 1 : 5);
        r >>= 32;
        if (action < 3) return settleAtRandom(id, r);
        if (action < 9) return useJobs(action - 3, id, i, r);
        if (action < 15) return useStorage(action - 9, id, i % 2, r);
        if (action == 15) return useStakes(i, r);
        if (action == 16) return intrude(id, r);
        if (action == 17) return wait(r % 16 == 0 ? 9 : r % 2);
        if (action == 18) return token.behave(r % 4, Token.Answer((r >> 8) % 2));
        attempt(accountAt(r % 12), ledgerAt(i % 3), abi.encodeCall(Payouts.payOut, (accountAt((r >> 8) % 12))));
    }

    /// @dev Everything ends without statements and without the help of the stranger.
    function leave() internal {
        for (uint256 i; i < 4; ++i) {
            giveNotice(i);
        }
        wait(15);
        for (uint256 id = 1; id <= jobs.jobCount(); ++id) {
            jobs.close(id);
        }
        wait(7);
        for (uint256 id = 1; id <= jobs.jobCount(); ++id) {
            store.reclaim(id);
            for (uint256 i; i < 4; ++i) {
                if (i < paysOf[id].length) collect(id, paysOf[id], i);
                jobs.returnBond(id, keys[i]);
                store.forfeit(id, keys[i], 0);
                store.finish(id, keys[i]);
            }
        }
        for (uint256 i; i < 4; ++i) {
            stakes.withdraw(keys[i]);
        }
        token.behave(0, Token.Answer.True);
        for (uint256 i; i < 3 * 12; ++i) {
            attempt(BUYER, ledgerAt(i % 3), abi.encodeCall(Payouts.payOut, (accountAt(i / 3))));
        }
    }

    function ledgerAt(uint256 i) internal view returns (Payouts) {
        return [Payouts(stakes), jobs, store][i];
    }

    /// @dev The 12 accounts that can be owed something.
    function accountAt(uint256 i) internal view returns (address) {
        if (i < 8) return i < 4 ? owner(i) : operator(i - 4);
        return [BUYER, STRANGER, BURN, rules.timelock()][i - 8];
    }

    /// @dev A call may be refused with an error of the contract, but must never panic.
    function attempt(address sender, Payouts ledger, bytes memory call) private returns (bool) {
        uint256 before = token.balanceOf(address(ledger));
        vm.prank(sender);
        (bool isDone, bytes memory answer) = address(ledger).call(call);
        vm.assertTrue(isDone || bytes4(answer) != bytes4(keccak256("Panic(uint256)")));
        uint256 later = token.balanceOf(address(ledger));
        if (later > before) tokensIn[address(ledger)] += later - before;
        else tokensOut[address(ledger)] += before - later;
        return isDone;
    }

    function settleAtRandom(uint256 id, uint256 r) private {
        wait(1);
        Accounts memory accounts = withResult(report(id, r % 3e6, 1 + (r >> 24) % 4, 0), onePiece(), 1);
        (, uint256 earned) = jobs.quote(id, stakes.currentPeriod() - 1, accounts.reports[0].work);
        Pay[] memory pays = accounts.reports[0].pays;
        for (uint256 i; i < pays.length; ++i) {
            pays[i].amount = uint128(earned * ((r >> (32 + 8 * i)) % 160) / 100 / pays.length);
        }
        accounts.reports[0].isDone = (r >> 64) % 2 == 0;
        accounts.reports[0].abandoned = new address[](2);
        accounts.reports[0].abandoned[0] = keys[1];
        accounts.reports[0].abandoned[1] = keys[2 + (r >> 72) % 2];
        Statement memory it = withVerdict(1 + (r >> 80) % 3, bytes32((r >> 88) % 4));
        it.accounts = jobs.digestOf(accounts);
        vm.roll(block.number + 1);
        vm.assertTrue(attempt(STRANGER, jobs, abi.encodeCall(jobs.settle, (it, certify(it, 4), accounts))));
        // Few results would be kept if only chance brought these steps together.
        if (accounts.reports[0].isDone) {
            attempt(STRANGER, jobs, abi.encodeCall(jobs.close, (id)));
            useStorage(0, id, 0, r >> 96);
            useStorage(1, id, r % 2, 0);
            useStorage(3, id, r % 2, r >> 120);
            useJobs(2, id, 0, 1);
        }
        if (jobs.jobOf(id).assignedIn != block.number) return;
        delete paysOf[id];
        for (uint256 i; i < pays.length; ++i) {
            paysOf[id].push(pays[i]);
        }
    }

    function useJobs(uint256 action, uint256 id, uint256 i, uint256 r) private {
        bytes memory call;
        if (action == 0) {
            call =
                abi.encodeCall(jobs.submit, (bytes32(r % 256), terms(uint16(1 + (r >> 8) % 5)), r % 400_000, "p", "s"));
        } else if (action == 1) {
            call = abi.encodeCall(jobs.take, (id, keys[i]));
        } else if (action == 2) {
            call = r % 2 == 0 ? abi.encodeCall(jobs.cancel, (id)) : abi.encodeCall(jobs.returnBond, (id, keys[i]));
        } else if (action < 5 && i < paysOf[id].length) {
            call = abi.encodeCall(jobs.collect, (id, paysOf[id][i], jobs.proofOf(paysOf[id], i)));
        } else {
            call = abi.encodeCall(jobs.close, (id));
        }
        attempt(action == 1 ? operator(i) : BUYER, jobs, call);
        if (action == 0) useJobs(1, jobs.jobCount(), i, r);
    }

    function useStorage(uint256 action, uint256 id, uint256 i, uint256 r) private {
        address key = keys[i];
        if (action == 0) {
            attempt(BUYER, store, abi.encodeCall(store.offer, (id, uint8(1 + r % 3), 5, (r >> 8) % 9000)));
        } else if (action < 3) {
            attempt(operator(i), store, abi.encodeCall(store.hold, (id, key)));
        } else if (action == 3) {
            attempt(STRANGER, store, abi.encodeCall(store.challenge, (id, key, 0)));
            if (r % 2 == 0) {
                attempt(BUYER, store, abi.encodeCall(store.answer, (id, key, 0, "piece", new bytes32[](0))));
            }
        } else if (action == 4) {
            attempt(STRANGER, store, abi.encodeCall(store.forfeit, (id, key, 0)));
        } else {
            attempt(STRANGER, store, abi.encodeCall(store.finish, (id, key)));
            attempt(STRANGER, store, abi.encodeCall(store.reclaim, (id)));
        }
    }

    function useStakes(uint256 i, uint256 r) private {
        uint256 leaver = 2 + i % 2;
        if (r % 4 == 0) attempt(owner(leaver), stakes, abi.encodeCall(stakes.giveNotice, (keys[leaver])));
        else if (r % 4 == 1) attempt(BUYER, stakes, abi.encodeCall(stakes.slash, (doubleVote(leaver, NETWORK))));
        else attempt(STRANGER, stakes, abi.encodeCall(stakes.withdraw, (keys[i])));
    }

    /// @dev A single party tries what only others may do.
    function intrude(uint256 id, uint256 r) private {
        address sender = [STRANGER, owner(1), operator(0), DEPLOYER, rules.timelock()][r % 5];
        vm.assertTrue(!attempt(sender, stakes, abi.encodeCall(stakes.giveNotice, (keys[0]))));
        vm.assertTrue(!attempt(sender, stakes, abi.encodeCall(stakes.setOperator, (keys[0], sender))));
        vm.assertTrue(!attempt(sender, jobs, abi.encodeCall(jobs.cancel, (id))));
        Statement memory it = withMember(keys[0], 0);
        Certificate memory alone = certify(it, 1);
        alone.signatures[0] = vote(1 + (r >> 8) % 3, NETWORK, "settlement", it.period, stakes.versionOf(it));
        vm.assertTrue(!attempt(sender, stakes, abi.encodeCall(stakes.accept, (it, alone))));
        attempt(sender, ledgerAt((r >> 16) % 3), abi.encodeCall(Payouts.payOutTo, (address(0x99))));
    }
}
