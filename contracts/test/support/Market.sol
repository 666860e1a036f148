// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Basis, Terms} from "../../src/Budgets.sol";
import {Member} from "../../src/Deposits.sol";
import {Governance} from "../../src/Governance.sol";
import {Accounts, Attestation, Jobs, Report} from "../../src/Jobs.sol";
import {Pay} from "../../src/PayTree.sol";
import {Payouts} from "../../src/Payouts.sol";
import {Rules} from "../../src/Rules.sol";
import {Certificate, Offence, Stakes, Statement, Verdict} from "../../src/Stakes.sol";
import {Storage} from "../../src/Storage.sol";
import {Evidence, Signature, SignedVote, Votes} from "../../src/Votes.sol";
import {Token} from "./Token.sol";
import {vm} from "./Vm.sol";

/// @notice A deployment, and what its owners, validators and buyers do.
abstract contract Market {
    string internal constant NETWORK = "5f0c9d3e7a1b48c6a2e4f6081b3d5c7e9f0a2c4e6b8d1f3a5c7e9b0d2f4a6c8e";
    uint256 internal constant DAY = 1 days;
    uint256 internal constant UNIT = 1000;
    uint256 internal constant STAKE = 1000 * UNIT;
    /// @dev With the fee of 1 %, the budget is 1,000,000.
    uint256 internal constant FUNDS = 1_010_000;
    uint256 internal constant BOND = 500;
    uint256 internal constant CHALLENGE_FEE = 40;
    uint256 internal constant RICH = 1e30;
    address internal constant DEPLOYER = address(0xde);
    address internal constant BUYER = address(0xb1);
    address internal constant STRANGER = address(0x57);
    address internal constant BURN = address(0xdead);

    Token internal token;
    Governance internal governance;
    Rules internal rules;
    Stakes internal stakes;
    Jobs internal jobs;
    Storage internal store;
    /// @dev In ascending order.
    address[] internal keys;
    mapping(address key => uint256) internal secretOf;

    event log(string line);

    /// @dev `count` founders, of which none has deposited. Their secrets are 1 to `count`.
    function deploy(uint256 count) internal {
        uint40[] memory limits = new uint40[](count);
        for (uint256 i; i < count; ++i) {
            limits[i] = 1000;
        }
        deploy(limits, false);
    }

    function deploy(uint40[] memory limits, bool hasFixedDeposits) internal {
        delete keys;
        uint256 count = limits.length;
        for (uint256 i; i < count; ++i) {
            address key = vm.addr(i + 1);
            secretOf[key] = i + 1;
            keys.push(key);
            for (uint256 j = i; j > 0 && keys[j - 1] > key; --j) {
                (keys[j - 1], keys[j]) = (key, keys[j - 1]);
            }
        }
        Member[] memory founders = new Member[](count);
        for (uint256 i; i < count; ++i) {
            founders[i] = Member(keys[i], limits[i]);
        }
        token = Token(create(vm.getCode("Token.sol:Token")));
        address next = vm.computeCreateAddress(DEPLOYER, vm.getNonce(DEPLOYER) + 1);
        governance = Governance(payable(create("governance", abi.encode(next, DAY, 100, BOND, BOND, CHALLENGE_FEE))));
        rules = governance.rules();
        stakes = Stakes(create("stakes", abi.encode(token, rules, NETWORK, UNIT, founders, hasFixedDeposits)));
        jobs = Jobs(create("jobs", abi.encode(stakes)));
        store = Storage(create("storage", abi.encode(jobs)));
        token.mint(BUYER, RICH);
        token.mint(STRANGER, RICH);
    }

    /// @dev All founders have deposited, and period 1 has begun.
    function open(uint256 count) internal {
        deploy(count);
        for (uint256 i; i < count; ++i) {
            deposit(i, STAKE);
        }
        wait(1);
    }

    /// @dev Deploys the bytecode that the program ships. Returns 0 if the constructor reverts.
    function create(string memory name, bytes memory arguments) internal returns (address) {
        string memory module = vm.readFile(string.concat("../src/market/chain/compiled/", name, ".ts"));
        return create(bytes.concat(vm.parseBytes(vm.split(module, "'")[1]), arguments));
    }

    function create(bytes memory code) private returns (address created) {
        vm.prank(DEPLOYER);
        assembly {
            created := create(0, add(code, 32), mload(code))
        }
    }

    function owner(uint256 i) internal pure returns (address) {
        return address(uint160(0x1000 + i));
    }

    function operator(uint256 i) internal pure returns (address) {
        return address(uint160(0x2000 + i));
    }

    function wait(uint256 periods) internal {
        vm.warp(vm.getBlockTimestamp() + periods * DAY);
    }

    function sign(uint256 i, bytes32 digest) internal view returns (Signature memory it) {
        (it.r, it.vs) = vm.signCompact(secretOf[keys[i]], digest);
    }

    function consent(uint256 i) internal view returns (Signature memory) {
        return sign(i, stakes.depositDigest("identity", owner(i)));
    }

    function deposit(uint256 i, uint256 amount) internal {
        token.mint(owner(i), amount);
        token.mint(operator(i), RICH);
        depositWith(i, amount, consent(i));
    }

    function depositWith(uint256 i, uint256 amount, Signature memory signature) internal {
        vm.prank(owner(i));
        stakes.deposit(keys[i], "identity", operator(i), amount, signature);
    }

    function giveNotice(uint256 i) internal {
        vm.prank(owner(i));
        stakes.giveNotice(keys[i]);
    }

    function doubleVote(uint256 i, string memory network) internal returns (Evidence memory it) {
        (, bytes memory wallet) = address(vm).call(abi.encodeWithSignature("createWallet(uint256)", secretOf[keys[i]]));
        (, it.x, it.y) = abi.decode(wallet, (address, bytes32, bytes32));
        (it.model, it.height) = ("model", 100);
        it.a = SignedVote(2, "a", "set", vote(i, network, "model", 100, "a"));
        it.b = SignedVote(2, "b", "set", vote(i, network, "model", 100, "b"));
    }

    function vote(uint256 i, string memory network, bytes memory model, uint64 height, bytes32 version)
        internal
        view
        returns (Signature memory)
    {
        return sign(i, Votes.typedDigest(keccak256(bytes(network)), keccak256(model), height, version, "set"));
    }

    function slash(uint256 i) internal {
        Evidence memory evidence = doubleVote(i, NETWORK);
        vm.prank(STRANGER);
        stakes.slash(evidence);
    }

    /// @dev An empty statement for the period that has just ended.
    function statement() internal view returns (Statement memory it) {
        it.period = stakes.currentPeriod() - 1;
    }

    function withMember(address key, uint40 limit) internal view returns (Statement memory it) {
        it = statement();
        it.members = new Member[](1);
        it.members[0] = Member(key, limit);
    }

    function withVerdict(uint256 i, bytes32 evidence) internal view returns (Statement memory it) {
        it = statement();
        it.verdicts = new Verdict[](1);
        it.verdicts[0] = Verdict(keys[i], Offence.FalseClaim, evidence);
    }

    /// @dev Signed by the first `signers` keys.
    function certify(Statement memory it, uint256 signers) internal view returns (Certificate memory certificate) {
        bytes32 version = stakes.versionOf(it);
        certificate = Certificate("set", new Signature[](signers));
        for (uint256 i; i < signers; ++i) {
            certificate.signatures[i] = vote(i, NETWORK, "settlement", it.period, version);
        }
    }

    function accept(Statement memory it) internal {
        stakes.accept(it, certify(it, keys.length));
    }

    function settle(Accounts memory accounts) internal {
        Statement memory it = statement();
        it.accounts = jobs.digestOf(accounts);
        jobs.settle(it, certify(it, keys.length), accounts);
    }

    /// @dev A million units in each period, so that the price is what a period costs.
    function terms(uint16 periods) internal pure returns (Terms memory) {
        return Terms(Basis.Audits, 1e6, periods, 100, 80_000, 400_000);
    }

    function submit(Terms memory wanted, uint256 funds) internal returns (uint256) {
        bytes32 salt = bytes32(jobs.jobCount());
        vm.prank(BUYER);
        return jobs.submit(salt, wanted, funds, "peer", "spec");
    }

    /// @dev The work of one period, and the same pay for each of the first `count` keys.
    function report(uint256 id, uint256 work, uint256 count, uint256 each) internal view returns (Accounts memory it) {
        it.reports = new Report[](1);
        it.reports[0].job = id;
        it.reports[0].work = new uint64[](1);
        it.reports[0].work[0] = uint64(work);
        it.reports[0].pays = new Pay[](count);
        for (uint256 i; i < count; ++i) {
            it.reports[0].pays[i] = Pay(keys[i], uint128(each));
        }
    }

    function withResult(Accounts memory it, bytes32 pieceRoot, uint256 pieces) internal pure returns (Accounts memory) {
        it.versions = new Attestation[](1);
        it.versions[0] =
            Attestation(it.reports[0].job, "model", 7, "version", "parent", "spec", "data", pieceRoot, uint32(pieces));
        return it;
    }

    function collect(uint256 id, Pay[] memory pays, uint256 index) internal {
        jobs.collect(id, pays[index], jobs.proofOf(pays, index));
    }

    /// @dev A closed job with this result, which key 0 holds for 10 periods and 3,000. A second place is vacant.
    function held(bytes32 pieceRoot, uint256 pieces) internal returns (uint256 id) {
        id = submit(terms(1), FUNDS);
        vm.prank(BUYER);
        store.offer(id, 2, 10, 6001);
        wait(1);
        settle(withResult(report(id, 0, 0, 0), pieceRoot, pieces));
        jobs.close(id);
        hold(id, 0);
    }

    function hold(uint256 id, uint256 i) internal {
        vm.prank(operator(i));
        store.hold(id, keys[i]);
    }

    /// @dev The stranger challenges key 0.
    function ask(uint256 id, uint32 index) internal {
        vm.prank(STRANGER);
        store.challenge(id, keys[0], index);
    }

    function owes(Payouts ledger, address account, uint256 amount) internal view {
        vm.assertEq(ledger.owed(account), amount);
    }

    /// @dev The next call must revert with this error.
    function refused(bytes4 selector) internal {
        vm.expectPartialRevert(selector);
    }

    /// @dev Adds a number to a row of a table.
    function cell(string memory row, uint256 value) internal pure returns (string memory) {
        return string.concat(row, " ", vm.toString(value), " |");
    }

    function wordsOf(bytes memory data) internal pure returns (bytes32[] memory) {
        return abi.decode(bytes.concat(abi.encode(32, data.length / 32), data), (bytes32[]));
    }

    /// @dev The root of a version whose only piece is "piece".
    function onePiece() internal pure returns (bytes32) {
        return sha256(abi.encodePacked(hex"00", sha256("piece")));
    }
}
