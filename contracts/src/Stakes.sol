// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {SafeCast} from "@openzeppelin/contracts/utils/math/SafeCast.sol";
import {Checkpoints} from "@openzeppelin/contracts/utils/structs/Checkpoints.sol";
import {Time} from "@openzeppelin/contracts/utils/types/Time.sol";
import {Deposits, Member} from "./Deposits.sol";
import {Rules, STATEMENT_PERIODS} from "./Rules.sol";
import {Evidence, Signature, Votes} from "./Votes.sol";

enum Offence {
    FalseClaim,
    ForgedAnswer
}

/// @notice An offence that the contract cannot check, and that the signers of a statement have checked.
struct Verdict {
    address key;
    Offence offence;
    /// The digest of the accusation. Each is punished once.
    bytes32 evidence;
}

/// @notice What validators sign after a period.
struct Statement {
    uint64 period;
    /// Changes since the last statement. Repeating one does no harm.
    Member[] members;
    Verdict[] verdicts;
    /// `Jobs.digestOf` the accounts.
    bytes32 accounts;
}

/// @notice Votes of format 2 for a statement, with the model "settlement" and its period as height.
struct Certificate {
    /// It is part of what was signed. Weights never come from it.
    bytes32 votingSet;
    /// In the ascending order of their keys' addresses.
    Signature[] signatures;
}

/// @notice The deposits of one network. It slashes double votes, and accepts statements. It has no administrator.
contract Stakes is Deposits {
    using Checkpoints for Checkpoints.Trace208;

    /// @notice The reporter of a double vote gets one part in so many of the first penalty.
    uint256 public constant REPORTER_PARTS = 20;

    /// @notice The name that votes carry. No other deployment may have it.
    string public network;
    bytes32 private immutable _networkHash;

    /// @notice The period after that of the newest statement.
    uint64 public nextPeriod;
    /// @notice The version of the statement that was accepted for a period, or 0.
    mapping(uint64 period => bytes32) public statementOf;
    mapping(address key => mapping(bytes32 evidence => bool)) public isJudged;
    /// @notice The first period in which a key can lose money by another verdict.
    mapping(address key => uint64) public nextVerdictIn;

    event Slashed(
        address indexed key, address indexed reporter, string model, uint64 height, uint256 penalty, uint48 freeAt
    );
    event Judged(address indexed key, bytes32 indexed evidence, Offence offence, uint256 penalty);
    event StatementAccepted(uint64 indexed period, bytes32 version, uint256 weight, uint256 total);

    error NameNotUnique();
    error PeriodNotOver();
    error StatementExpired();
    error Superseded();
    error NotOpen();
    error SignersNotAscending();
    error NoQuorum(uint256 weight, uint256 total);

    /// @param network_ 32 to 128 bytes, so that a name such as "default/flock" is refused
    constructor(
        IERC20 token_,
        Rules rules_,
        string memory network_,
        uint80 unit_,
        Member[] memory founders,
        bool hasFixedDeposits_
    ) Deposits(token_, rules_, unit_, founders, hasFixedDeposits_) {
        require(bytes(network_).length >= 32 && bytes(network_).length <= 128, NameNotUnique());
        network = network_;
        _networkHash = keccak256(bytes(network_));
    }

    /// @notice Bars a key that voted twice, and takes the first penalty. Anybody can call it. A key is slashed once:
    /// further evidence changes nothing.
    function slash(Evidence calldata evidence) external nonReentrant {
        address key = Votes.offender(evidence, network);
        Deposit storage it = _deposits[key];
        if (it.state == State.Slashed) return;
        require(it.state == State.Active || it.state == State.Leaving, NoDeposit());
        Rules.Penalties memory penalties = rules.penalties();
        it.state = State.Slashed;
        // The notice starts again, since the later penalty depends on who else is slashed until its end.
        it.freeAt = Time.timestamp() + noticeSeconds();
        it.multiplier = penalties.multiplier;
        it.slashedAmong = principals;
        _slashed.push(Time.timestamp(), _slashed.latest() + it.principal);
        uint256 penalty = _cut(key, penalties.first);
        emit Slashed(key, msg.sender, evidence.model, evidence.height, penalty, it.freeAt);
        _credit(msg.sender, penalty / REPORTER_PARTS);
        _credit(BURN, penalty - penalty / REPORTER_PARTS);
    }

    /// @notice Applies the members and verdicts of a statement. Anybody can call it, and `Jobs.settle` does. A second
    /// call changes nothing.
    function accept(Statement calldata statement, Certificate calldata certificate) external nonReentrant {
        uint64 period = statement.period;
        bytes32 version = versionOf(statement);
        if (statementOf[period] == version) return;
        require(period >= nextPeriod, Superseded());
        require(period < currentPeriod(), PeriodNotOver());
        require(currentPeriod() <= period + STATEMENT_PERIODS, StatementExpired());
        (uint256 weight, uint256 total) = _weigh(period, version, certificate);
        require(3 * weight > 2 * total, NoQuorum(weight, total));
        statementOf[period] = version;
        nextPeriod = period + 1;
        emit StatementAccepted(period, version, weight, total);
        for (uint256 i; i < statement.verdicts.length; ++i) {
            _judge(statement.verdicts[i]);
        }
        for (uint256 i; i < statement.members.length; ++i) {
            _setLimit(statement.members[i].key, statement.members[i].limit);
        }
    }

    /// @notice The digest in the CID that votes for a statement name as their version.
    function versionOf(Statement calldata statement) public view returns (bytes32) {
        return sha256(abi.encode(block.chainid, address(this), statement));
    }

    /// @notice The time whose weights count for the statement of a period: the last second before it.
    function snapshotOf(uint64 period) public view returns (uint48) {
        return SafeCast.toUint48(genesis + uint256(period) * periodSeconds - 1);
    }

    /// @notice Agreed weight without a deposit, which counts like a key that never signs. It stays below a third, so
    /// that all deposits together can remove a key that never deposits.
    function vacantWeightAt(uint48 time) public view returns (uint256) {
        uint256 total = totalWeightAt(time);
        return Math.min(agreedWeightAt(time) - total, Math.saturatingSub(total, 1) / 2);
    }

    function _weigh(uint64 period, bytes32 version, Certificate calldata certificate)
        private
        view
        returns (uint256 weight, uint256 total)
    {
        uint48 time = snapshotOf(period);
        require(isOpenAt(time), NotOpen());
        bytes32 digest =
            Votes.typedDigest(_networkHash, keccak256("settlement"), period, version, certificate.votingSet);
        address last;
        for (uint256 i; i < certificate.signatures.length; ++i) {
            address key = Votes.signer(digest, certificate.signatures[i]);
            require(key > last, SignersNotAscending());
            weight += weightAt(key, time);
            last = key;
        }
        total = totalWeightAt(time) + vacantWeightAt(time);
    }

    /// @dev A verdict that cannot be applied now is left out, and a later statement can repeat it. Verdicts do not
    /// count towards later penalties, or two thirds could burn all of the other third.
    function _judge(Verdict calldata verdict) private {
        address key = verdict.key;
        if (_deposits[key].amount == 0 || isJudged[key][verdict.evidence]) return;
        if (currentPeriod() < nextVerdictIn[key]) return;
        isJudged[key][verdict.evidence] = true;
        nextVerdictIn[key] = currentPeriod() + 1;
        uint256 penalty = _cut(key, rules.penalties().verdict);
        emit Judged(key, verdict.evidence, verdict.offence, penalty);
        _credit(BURN, penalty);
    }
}
