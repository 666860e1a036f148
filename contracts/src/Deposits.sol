// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {EIP712} from "@openzeppelin/contracts/utils/cryptography/EIP712.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {SafeCast} from "@openzeppelin/contracts/utils/math/SafeCast.sol";
import {Checkpoints} from "@openzeppelin/contracts/utils/structs/Checkpoints.sol";
import {Time} from "@openzeppelin/contracts/utils/types/Time.sol";
import {Payouts} from "./Payouts.sol";
import {NOTICE_PERIODS, Rules, WHOLE} from "./Rules.sol";
import {Signature, Votes} from "./Votes.sol";

/// @notice A stake key, and the largest weight that it may deposit. A limit of 0 removes it.
struct Member {
    address key;
    /// With 40 bits, the weights of 8,000 keys add up to a safe integer of JavaScript.
    uint40 limit;
}

/// @notice The part of Stakes that holds deposits and the history of their weights.
abstract contract Deposits is Payouts, EIP712 {
    using Checkpoints for Checkpoints.Trace208;
    using SafeCast for uint256;

    enum State {
        None,
        Active,
        Leaving,
        Slashed,
        Withdrawn
    }

    struct Deposit {
        /// The withdrawal address. It also gets the pay, and votes in governance.
        address owner;
        State state;
        /// When a leaving or slashed deposit can be withdrawn.
        uint48 freeAt;
        /// The multiplier of the rules when it was slashed.
        uint8 multiplier;
        /// May post bonds in the name of the key, and nothing else.
        address operator;
        /// What was deposited, and what is left of it.
        uint128 principal;
        uint128 amount;
        /// The Ed25519 public key of the validator.
        bytes32 identity;
        /// `principals` when it was slashed.
        uint256 slashedAmong;
    }

    bytes32 private constant DEPOSIT = keccak256("Deposit(bytes32 identity,address owner)");

    Rules public immutable rules;
    /// @notice The amount of the token that has a weight of 1.
    uint80 public immutable unit;
    uint32 public immutable periodSeconds;
    /// @notice The start of period 0.
    uint48 public immutable genesis = Time.timestamp();
    /// @notice Whether a limit is also the minimum, and quorums are shares of the limits. Several owners need that.
    bool public immutable hasFixedDeposits;

    /// @notice When founders with over two thirds of the limits had deposited; 0 until then. Before, nothing can be
    /// decided, or the first to deposit would decide alone.
    uint48 public openedAt;
    /// @notice The sum of the principals that are not withdrawn.
    uint256 public principals;
    mapping(address key => uint40) public limitOf;

    mapping(address key => Deposit) internal _deposits;
    /// @dev The sum of the principals that were slashed until a time.
    Checkpoints.Trace208 internal _slashed;
    uint256 private _depositedLimit;
    address[] private _keys;
    Checkpoints.Trace208 private _total;
    Checkpoints.Trace208 private _totalLimit;
    mapping(address key => Checkpoints.Trace208) private _weights;
    mapping(address owner => Checkpoints.Trace208) private _votes;

    event LimitSet(address indexed key, uint40 limit);
    event Deposited(address indexed key, address indexed owner, bytes32 identity, uint256 amount);
    event ToppedUp(address indexed key, uint256 amount);
    event Opened();
    event OperatorSet(address indexed key, address operator);
    event WeightSet(address indexed key, uint256 weight, uint256 total);
    event NoticeGiven(address indexed key, uint48 freeAt);
    event Withdrawn(address indexed key, uint256 amount, uint256 burned);

    error BadSetup();
    error NotAdmitted();
    error AlreadyDeposited();
    error NotSignedByKey();
    error WeightOutOfLimits(uint256 weight, uint256 limit);
    error NotTheAgreedWeight(uint256 weight, uint256 limit);
    error NothingDue();
    error OnlyOwner();
    error NoDeposit();
    error NotFreeYet();

    constructor(IERC20 token_, Rules rules_, uint80 unit_, Member[] memory founders, bool hasFixedDeposits_)
        Payouts(token_)
        EIP712("Murmuration Stakes", "1")
    {
        require(address(token_).code.length > 0 && rules_.stakes() == address(this), BadSetup());
        require(unit_ > 0 && founders.length > 0, BadSetup());
        rules = rules_;
        unit = unit_;
        periodSeconds = rules_.periodSeconds();
        hasFixedDeposits = hasFixedDeposits_;
        for (uint256 i; i < founders.length; ++i) {
            require(founders[i].limit > 0 && limitOf[founders[i].key] == 0, BadSetup());
            _setLimit(founders[i].key, founders[i].limit);
        }
    }

    /// @notice Makes the only deposit of a key. The caller becomes its owner, so nobody else can use the signature.
    /// @param signature of the stake key, over `depositDigest(identity, caller)`
    function deposit(address key, bytes32 identity, address operator, uint256 amount, Signature calldata signature)
        external
        nonReentrant
    {
        Deposit storage it = _deposits[key];
        uint256 limit = limitOf[key];
        require(it.state == State.None, AlreadyDeposited());
        require(limit > 0, NotAdmitted());
        require(Votes.signer(depositDigest(identity, msg.sender), signature) == key, NotSignedByKey());
        amount = _receive(amount);
        require(!hasFixedDeposits || amount / unit == limit, NotTheAgreedWeight(amount / unit, limit));
        require(amount >= unit && amount / unit <= limit, WeightOutOfLimits(amount / unit, limit));
        it.owner = msg.sender;
        it.state = State.Active;
        it.operator = operator;
        it.principal = it.amount = amount.toUint128();
        it.identity = identity;
        principals += amount;
        _keys.push(key);
        emit Deposited(key, msg.sender, identity, amount);
        emit OperatorSet(key, operator);
        _reweigh(key);
        if (openedAt == 0 && 3 * (_depositedLimit += limit) > 2 * _totalLimit.latest()) {
            openedAt = Time.timestamp();
            emit Opened();
        }
    }

    /// @notice Brings a fixed deposit up to a limit that was raised. It does not make up for penalties.
    function topUp(address key, uint256 amount) external nonReentrant {
        Deposit storage it = _deposits[key];
        uint256 limit = limitOf[key];
        require(msg.sender == it.owner, OnlyOwner());
        require(hasFixedDeposits && it.state == State.Active && it.principal / unit < limit, NothingDue());
        amount = _receive(amount);
        it.principal += amount.toUint128();
        require(it.principal / unit == limit, NotTheAgreedWeight(it.principal / unit, limit));
        it.amount += amount.toUint128();
        principals += amount;
        emit ToppedUp(key, amount);
        _reweigh(key);
    }

    function setOperator(address key, address operator) external nonReentrant {
        require(msg.sender == _deposits[key].owner, OnlyOwner());
        _deposits[key].operator = operator;
        emit OperatorSet(key, operator);
    }

    /// @notice Ends the weight of a key at once, and starts the notice. A second call changes nothing.
    function giveNotice(address key) external nonReentrant {
        require(msg.sender == _deposits[key].owner, OnlyOwner());
        _giveNotice(key);
    }

    /// @notice Credits a deposit to its owner after the notice. Anybody can call it. A second call changes nothing.
    function withdraw(address key) external nonReentrant {
        Deposit storage it = _deposits[key];
        if (it.state == State.Withdrawn) return;
        require(it.state != State.None, NoDeposit());
        require(it.state != State.Active && block.timestamp >= it.freeAt, NotFreeYet());
        uint256 burned = laterPenalty(key);
        uint256 amount = it.amount - burned;
        it.state = State.Withdrawn;
        it.amount = 0;
        principals -= it.principal;
        emit Withdrawn(key, amount, burned);
        _credit(it.owner, amount);
        _credit(BURN, burned);
    }

    /// @notice What a slashed key loses at withdrawal. It grows if other keys are slashed before its `freeAt`.
    function laterPenalty(address key) public view returns (uint256) {
        Deposit storage it = _deposits[key];
        if (it.state != State.Slashed) return 0;
        uint48 from = Math.saturatingSub(it.freeAt, 2 * uint256(noticeSeconds())).toUint48();
        uint256 slashed = _slashed.upperLookup(it.freeAt - 1) - _slashed.upperLookup(from);
        return Math.min(it.amount, Math.mulDiv(it.principal, it.multiplier * slashed, it.slashedAmong));
    }

    function depositDigest(bytes32 identity, address owner) public view returns (bytes32) {
        return _hashTypedDataV4(keccak256(abi.encode(DEPOSIT, identity, owner)));
    }

    function depositOf(address key) external view returns (Deposit memory) {
        return _deposits[key];
    }

    function ownerOf(address key) external view returns (address) {
        return _deposits[key].owner;
    }

    /// @notice Whether the key has an active deposit, and the account is its owner or its operator.
    function actsFor(address key, address account) external view returns (bool) {
        Deposit storage it = _deposits[key];
        return it.state == State.Active && (account == it.owner || account == it.operator);
    }

    /// @notice The number of keys that ever had a deposit.
    function keyCount() external view returns (uint256) {
        return _keys.length;
    }

    function keyAt(uint256 index) external view returns (address) {
        return _keys[index];
    }

    /// @notice The weight of a key at the end of the second `time`.
    function weightAt(address key, uint48 time) public view returns (uint256) {
        return _weights[key].upperLookupRecent(time);
    }

    function totalWeightAt(uint48 time) public view returns (uint256) {
        return _total.upperLookupRecent(time);
    }

    /// @notice The weight that all keys should have. No share of it grows because others have not deposited, or left.
    function agreedWeightAt(uint48 time) public view returns (uint256) {
        return hasFixedDeposits ? _totalLimit.upperLookupRecent(time) : totalWeightAt(time);
    }

    /// @notice The weight of all keys of an owner.
    function votesAt(address owner, uint48 time) external view returns (uint256) {
        return _votes[owner].upperLookupRecent(time);
    }

    function isOpenAt(uint48 time) public view returns (bool) {
        return openedAt != 0 && openedAt <= time;
    }

    function currentPeriod() public view returns (uint64) {
        return (Time.timestamp() - genesis) / periodSeconds;
    }

    function noticeSeconds() public view returns (uint48) {
        return uint256(NOTICE_PERIODS * periodSeconds).toUint48();
    }

    function _setLimit(address key, uint40 limit) internal {
        if (limitOf[key] == limit) return;
        _totalLimit.push(Time.timestamp(), _totalLimit.latest() - limitOf[key] + limit);
        limitOf[key] = limit;
        emit LimitSet(key, limit);
        if (limit == 0) _giveNotice(key);
        else _reweigh(key);
    }

    /// @dev Takes a share of a deposit, in basis points. The caller credits it to somebody.
    function _cut(address key, uint256 share) internal returns (uint256 penalty) {
        Deposit storage it = _deposits[key];
        penalty = it.amount * share / WHOLE;
        it.amount -= penalty.toUint128();
        _reweigh(key);
    }

    function _giveNotice(address key) private {
        Deposit storage it = _deposits[key];
        if (it.state != State.Active) return;
        it.state = State.Leaving;
        it.freeAt = Time.timestamp() + noticeSeconds();
        emit NoticeGiven(key, it.freeAt);
        _reweigh(key);
    }

    function _reweigh(address key) private {
        Deposit storage it = _deposits[key];
        uint208 weight = it.state == State.Active ? it.amount / unit : 0;
        if (hasFixedDeposits && weight > limitOf[key]) weight = limitOf[key];
        uint208 before = _weights[key].latest();
        if (weight == before) return;
        // A founder that has left does not help to open. Until then, no statement can change its limit.
        if (openedAt == 0 && weight == 0) _depositedLimit -= limitOf[key];
        uint48 time = Time.timestamp();
        uint208 total = _total.latest() - before + weight;
        _weights[key].push(time, weight);
        _votes[it.owner].push(time, _votes[it.owner].latest() - before + weight);
        _total.push(time, total);
        emit WeightSet(key, weight, total);
    }
}
