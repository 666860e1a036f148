// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {SafeCast} from "@openzeppelin/contracts/utils/math/SafeCast.sol";
import {EnumerableSet} from "@openzeppelin/contracts/utils/structs/EnumerableSet.sol";
import {Time} from "@openzeppelin/contracts/utils/types/Time.sol";
import {Payouts} from "./Payouts.sol";
import {Stakes, Statement} from "./Stakes.sol";

/// @notice Offers of work, and the deposits of workers, which have no weight. It has no administrator. It only reads
/// Stakes, so it can be added to a deployment of any release.
contract Workers is Payouts {
    using EnumerableSet for EnumerableSet.AddressSet;
    using EnumerableSet for EnumerableSet.Bytes32Set;
    using SafeERC20 for IERC20;

    enum State {
        None,
        Active,
        Leaving,
        Slashed,
        Withdrawn
    }

    struct Offer {
        /// The account that pays, and the stake key for which it acted.
        address employer;
        address key;
        /// For 1,000 rows; 0 if the offer is closed.
        uint128 price;
        /// For a period. It is only shown: no pay is held in escrow.
        uint128 budget;
        /// JSON that tells workers where their host is.
        bytes place;
    }

    struct Deposit {
        address owner;
        State state;
        uint48 enlistedAt;
        uint48 freeAt;
        /// What arrived. The contract holds it while the state is Active or Leaving.
        uint128 amount;
        uint128 paid;
        bytes32 model;
        /// An Ed25519 public key, and its consent. The EVM cannot check that, so hosts do.
        bytes32 identity;
        bytes32[2] proof;
    }

    uint256 public constant DEPOSIT_PRICES = 100;
    uint256 public constant MAX_ENLISTED = 256;
    uint256 public constant MAX_OFFERS = 64;
    uint256 public constant MAX_PLACE_BYTES = 4096;

    Stakes public immutable stakes;

    mapping(bytes32 model => Offer) private _offers;
    EnumerableSet.Bytes32Set private _open;
    mapping(address key => Deposit) private _deposits;
    mapping(bytes32 model => EnumerableSet.AddressSet) private _active;
    mapping(address owner => EnumerableSet.AddressSet) private _held;

    event Offered(bytes32 indexed model, address indexed employer, uint128 price, uint128 budget);
    event OfferClosed(bytes32 indexed model);
    event Enlisted(address indexed key, bytes32 indexed model, address indexed owner, uint256 amount);
    event Paid(address indexed key, uint256 amount, uint256 total);
    event NoticeGiven(address indexed key, address by, uint48 freeAt);
    event Slashed(address indexed key, bytes32 indexed evidence, uint256 amount);
    event Withdrawn(address indexed key, uint256 amount);

    error NotActingForKey();
    error OnlyEmployer();
    error OnlyOwner();
    error BadWorkOffer();
    error TooManyOffers();
    error OfferChanged();
    error TooManyWorkers();
    error AlreadyDeposited();
    error DepositTooSmall(uint256 amount, uint256 least);
    error NoDeposit();
    error NotFreeYet();
    error NoVerdict();

    constructor(Stakes stakes_) Payouts(stakes_.token()) {
        stakes = stakes_;
    }

    /// @notice Publishes or changes the terms for a model. The caller must act for a stake key.
    function offer(bytes32 model, address key, uint128 price, uint128 budget, bytes calldata place)
        external
        nonReentrant
    {
        require(stakes.actsFor(key, msg.sender), NotActingForKey());
        require(_mayChange(_offers[model]), OnlyEmployer());
        require(price > 0 && place.length <= MAX_PLACE_BYTES, BadWorkOffer());
        _open.add(model);
        require(_open.length() <= MAX_OFFERS, TooManyOffers());
        _offers[model] = Offer({employer: msg.sender, key: key, price: price, budget: budget, place: place});
        emit Offered(model, msg.sender, price, budget);
    }

    /// @notice Takes no further deposits. The employer can still pay. A second call changes nothing.
    function close(bytes32 model) external nonReentrant {
        require(_mayChange(_offers[model]), OnlyEmployer());
        if (!_open.remove(model)) return;
        _offers[model].price = 0;
        emit OfferClosed(model);
    }

    /// @notice Makes the only deposit of `keyOf(identity, caller)`.
    /// @param price the one that the caller has seen
    function enlist(bytes32 model, uint128 price, uint256 amount, bytes32 identity, bytes32[2] calldata proof)
        external
        nonReentrant
    {
        address key = keyOf(identity, msg.sender);
        Deposit storage it = _deposits[key];
        require(it.state == State.None, AlreadyDeposited());
        require(price > 0 && price == _offers[model].price, OfferChanged());
        require(_active[model].length() < MAX_ENLISTED, TooManyWorkers());
        amount = _receive(amount);
        require(amount >= DEPOSIT_PRICES * price, DepositTooSmall(amount, DEPOSIT_PRICES * price));
        it.owner = msg.sender;
        it.state = State.Active;
        it.enlistedAt = Time.timestamp();
        it.amount = SafeCast.toUint128(amount);
        it.model = model;
        it.identity = identity;
        it.proof = proof;
        _active[model].add(key);
        _held[msg.sender].add(key);
        emit Enlisted(key, model, msg.sender, amount);
    }

    /// @notice Brings all pay of a key up to `total`, so a repeated or overtaken call pays nothing. The tokens go
    /// straight from the employer to the owner, who needs no gas for that.
    function pay(address key, uint128 total) external nonReentrant {
        Deposit storage it = _deposits[key];
        require(it.state != State.None, NoDeposit());
        require(msg.sender == _offers[it.model].employer, OnlyEmployer());
        if (total <= it.paid) return;
        uint256 amount = total - it.paid;
        it.paid = total;
        emit Paid(key, amount, total);
        token.safeTransferFrom(msg.sender, it.owner, amount);
    }

    /// @notice Frees a place on the list, and starts the notice. Owner and employer can call it. A second call changes
    /// nothing.
    function giveNotice(address key) external nonReentrant {
        Deposit storage it = _deposits[key];
        require(it.state != State.None, NoDeposit());
        require(msg.sender == it.owner || msg.sender == _offers[it.model].employer, OnlyOwner());
        if (it.state != State.Active) return;
        it.state = State.Leaving;
        it.freeAt = Time.timestamp() + stakes.noticeSeconds();
        _active[it.model].remove(key);
        emit NoticeGiven(key, msg.sender, it.freeAt);
    }

    /// @notice Credits a deposit to its owner after the notice. Anybody can call it. A second call changes nothing.
    function withdraw(address key) external nonReentrant {
        Deposit storage it = _deposits[key];
        if (it.state == State.Withdrawn) return;
        require(it.state == State.Active || it.state == State.Leaving, NoDeposit());
        require(it.state == State.Leaving && block.timestamp >= it.freeAt, NotFreeYet());
        emit Withdrawn(key, it.amount);
        _end(key, State.Withdrawn, it.owner);
    }

    /// @notice Burns the deposit that a verdict of an accepted statement names. Anybody can call it, and nobody gains,
    /// so a false verdict earns nothing. A second call changes nothing.
    function slash(Statement calldata statement, uint256 index) external nonReentrant {
        require(index < statement.verdicts.length, NoVerdict());
        require(stakes.statementOf(statement.period) == stakes.versionOf(statement), NoVerdict());
        address key = statement.verdicts[index].key;
        Deposit storage it = _deposits[key];
        if (it.state == State.Slashed) return;
        require(it.state == State.Active || it.state == State.Leaving, NoDeposit());
        emit Slashed(key, statement.verdicts[index].evidence, it.amount);
        _end(key, State.Slashed, BURN);
    }

    /// @notice The name of a deposit, also in verdicts. It includes the owner, so a copied call occupies nothing.
    function keyOf(bytes32 identity, address owner) public pure returns (address) {
        return address(uint160(uint256(keccak256(abi.encodePacked(identity, owner)))));
    }

    function offerOf(bytes32 model) external view returns (Offer memory terms, uint256 enlisted) {
        return (_offers[model], _active[model].length());
    }

    function openOffers() external view returns (bytes32[] memory) {
        return _open.values();
    }

    function depositOf(address key) external view returns (Deposit memory) {
        return _deposits[key];
    }

    /// @notice The keys of a model's active deposits, in no order.
    function activeKeys(bytes32 model) external view returns (address[] memory) {
        return _active[model].values();
    }

    /// @notice The keys of an owner's active and leaving deposits. Only that owner can lengthen the list.
    function keysOf(address owner) external view returns (address[] memory) {
        return _held[owner].values();
    }

    /// @dev An offer is abandoned once its employer no longer acts for its key, as after a change of the gas account.
    function _mayChange(Offer storage it) private view returns (bool) {
        return msg.sender == it.employer || !stakes.actsFor(it.key, it.employer);
    }

    function _end(address key, State state, address to) private {
        Deposit storage it = _deposits[key];
        it.state = state;
        _active[it.model].remove(key);
        _held[it.owner].remove(key);
        _credit(to, it.amount);
    }
}
