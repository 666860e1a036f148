// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Accounts} from "../src/Jobs.sol";
import {Evidence} from "../src/Votes.sol";
import {Market} from "./support/Market.sol";
import {vm} from "./support/Vm.sol";

/// @notice The gas of whole transactions. `npm run bench -- gas` prints the table.
/// forge-config: default.isolate = true
contract GasTest is Market {
    string[] private rows;
    uint256 private row;

    function test_AStatementOfAHundredValidatorsFitsIntoABlock() public {
        measure(4);
        measure(21);
        measure(100);
        emit log("| transaction | 4 validators | 21 | 100 |");
        for (uint256 i; i < rows.length; ++i) {
            emit log(rows[i]);
        }
    }

    function measure(uint256 count) private {
        row = 0;
        deploy(count);
        for (uint256 i; i < count; ++i) {
            vm.warp(vm.getBlockTimestamp() + 12);
            deposit(i, STAKE);
        }
        note("deposit");
        wait(1);
        submit(terms(2), FUNDS);
        vm.prank(BUYER);
        jobs.submit("large", terms(2), FUNDS, "peer", bytes(vm.toString(new bytes(499))));
        note("submit a job with a spec of 1,000 bytes");
        vm.prank(operator(0));
        jobs.take(1, keys[0]);
        note("take a job");
        wait(1);
        stakes.accept(statement(), certify(statement(), count * 2 / 3 + 1));
        note("empty statement, signed by the smallest quorum");
        wait(1);
        Accounts memory accounts = withResult(report(1, 1e6, count, 100), 0, 0);
        settle(accounts);
        note("statement with one job, pay for all and a version, signed by all");
        collect(1, accounts.reports[0].pays, 0);
        note("collect pay");
        jobs.payOut(owner(0));
        note("pay out");
        jobs.close(1);
        note("close a job");
        measureStorage();
        measureSlashing(count);
    }

    function measureStorage() private {
        bytes memory vector = vm.parseJsonBytesArray(vm.readFile("test/vectors.json"), ".pieceProofs")[9];
        (bytes32 root, uint32 count, uint32 index, bytes memory piece, bytes memory siblings) =
            abi.decode(vector, (bytes32, uint32, uint32, bytes, bytes));
        uint256 id = held(root, count);
        note("hold a result");
        ask(id, index);
        note("challenge");
        store.answer(id, keys[0], index, piece, wordsOf(siblings));
        note("answer with one of 1,200 pieces");
    }

    function measureSlashing(uint256 count) private {
        bytes[] memory vectors = vm.parseJsonBytesArray(vm.readFile("test/vectors.json"), ".doubleVotes");
        Evidence memory evidence = abi.decode(vectors[0], (Evidence));
        stakes.slash(evidence);
        note("slash, votes of format 1");
        wait(1);
        slash(keys[count - 1] == vm.addr(1) ? count - 2 : count - 1);
        note("slash, votes of format 2");
        wait(14);
        stakes.withdraw(vm.addr(1));
        note("withdraw");
    }

    /// @dev Adds the gas of the last call to its row.
    function note(string memory name) private {
        uint256 used = vm.lastCallGas().used;
        vm.assertTrue(used > 21_000 && used < 3_000_000);
        if (row == rows.length) rows.push(string.concat("| ", name, " |"));
        rows[row] = cell(rows[row], used);
        ++row;
    }
}
