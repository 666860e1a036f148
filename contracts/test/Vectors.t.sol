// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Deposits} from "../src/Deposits.sol";
import {Certificate} from "../src/Stakes.sol";
import {Storage} from "../src/Storage.sol";
import {Evidence, Signature, SignedVote, Votes} from "../src/Votes.sol";
import {Market} from "./support/Market.sol";
import {vm} from "./support/Vm.sol";

/// @notice The contracts accept what the code of the validators makes. See scripts/vectors.ts.
contract VectorsTest is Market {
    function one(string memory name) private view returns (bytes memory) {
        return vm.parseJsonBytes(vm.readFile("test/vectors.json"), name);
    }

    function all(string memory name) private view returns (bytes[] memory) {
        return vm.parseJsonBytesArray(vm.readFile("test/vectors.json"), name);
    }

    function test_DoubleVotesOfBothFormatsAreSlashedAndChangedOnesAreNot() public {
        bytes[] memory vectors = all(".doubleVotes");
        open(12);
        for (uint256 i; i < 12; ++i) {
            Evidence memory evidence = abi.decode(vectors[i], (Evidence));
            evidence.height ^= 1;
            refused(Votes.NotEvidence.selector);
            stakes.slash(evidence);
            evidence.height ^= 1;
            stakes.slash(evidence);
            vm.assertTrue(stakes.depositOf(vm.addr(i + 1)).state == Deposits.State.Slashed);
        }
    }

    function test_TwoNotesAreSlashedOnlyIfOneKeyHasSignedThemForOneTurn() public {
        bytes[] memory vectors = all(".notePairs");
        open(3);
        for (uint256 i; i < 6; ++i) {
            Evidence memory evidence = abi.decode(vectors[i], (Evidence));
            refused(Votes.NotEvidence.selector);
            stakes.slash(evidence);
        }
        stakes.slash(abi.decode(vectors[6], (Evidence)));
        vm.assertTrue(stakes.depositOf(vm.addr(1)).state == Deposits.State.Slashed);
        vm.assertTrue(stakes.depositOf(vm.addr(2)).state == Deposits.State.Active);
    }

    function test_AStakeKeyConsentsToItsDepositAndVotesForAStatement() public {
        deploy(1);
        (address key, bytes32 identity, address from, Signature memory signature) =
            abi.decode(one(".consent"), (address, bytes32, address, Signature));
        token.mint(from, STAKE);
        vm.prank(from);
        stakes.deposit(key, identity, from, STAKE, signature);
        wait(2);
        SignedVote memory signed = abi.decode(one(".statementVote"), (SignedVote));
        Certificate memory certificate = Certificate(signed.votingSet, new Signature[](1));
        certificate.signatures[0] = signed.signature;
        stakes.accept(statement(), certificate);
        vm.assertEq(stakes.statementOf(1), signed.version);
    }

    function test_PiecesAreProvenAtTheirIndexOnly() public {
        bytes[] memory vectors = all(".pieceProofs");
        open(1);
        for (uint256 i; i < 10; ++i) {
            (bytes32 root, uint32 count, uint32 index, bytes memory piece, bytes memory siblings) =
                abi.decode(vectors[i], (bytes32, uint32, uint32, bytes, bytes));
            bytes32[] memory path = wordsOf(siblings);
            uint256 id = held(root, count);
            if (index > 0) {
                ask(id, index - 1);
                refused(Storage.BadProof.selector);
                store.answer(id, keys[0], index - 1, piece, path);
            }
            ask(id, index);
            store.answer(id, keys[0], index, piece, path);
            vm.assertTrue(store.challengeOf(id, keys[0], index).state == Storage.State.Kept);
        }
    }
}
