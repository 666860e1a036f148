// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {SafeCast} from "@openzeppelin/contracts/utils/math/SafeCast.sol";
import {Time} from "@openzeppelin/contracts/utils/types/Time.sol";
import {Jobs, Result} from "./Jobs.sol";
import {Payouts} from "./Payouts.sol";
import {Pieces} from "./Pieces.sol";
import {Rules} from "./Rules.sol";
import {Stakes} from "./Stakes.sol";

/// @notice Pays validators for keeping the result of a job, unless they miss a challenge. It needs no statements.
contract Storage is Payouts {
    using SafeCast for uint256;

    struct Offer {
        address buyer;
        uint48 offeredAt;
        uint16 periods;
        /// The number of holders that are still wanted.
        uint8 vacant;
        /// For each holder, for all periods.
        uint128 pay;
        uint128 bond;
        uint128 challengeFee;
    }

    enum State {
        None,
        Open,
        Kept,
        Failed
    }

    struct Holding {
        address payer;
        State state;
        uint48 until;
        uint32 openChallenges;
        uint128 bond;
    }

    struct Challenge {
        address challenger;
        State state;
        uint48 deadline;
        uint128 fee;
    }

    /// @notice Holders can register for so many periods, once the job is closed and the offer is made.
    uint256 public constant REGISTER_PERIODS = 7;
    uint256 public constant MAX_PERIODS = 3650;
    /// @notice A challenge takes one slot of a holding for a period, even if it is answered at once. So a holder knows
    /// the most that it must answer for the pay of a period.
    uint256 public constant SLOTS = 4;
    /// @notice So many of them are for the buyer alone, so that a holder cannot shield itself with its own challenges.
    uint256 public constant BUYER_SLOTS = 2;

    Jobs public immutable jobs;
    Stakes public immutable stakes;
    uint32 public immutable periodSeconds;

    mapping(uint256 job => Offer) private _offers;
    mapping(uint256 job => mapping(address key => Holding)) private _holdings;
    mapping(uint256 job => mapping(address key => mapping(uint32 index => Challenge))) private _challenges;
    /// @dev 1 plus the piece of the newest challenge in each slot, or 0.
    mapping(uint256 job => mapping(address key => uint32[SLOTS])) private _slots;

    event Offered(uint256 indexed job, Offer offer);
    event Reclaimed(uint256 indexed job, uint256 amount);
    event Held(uint256 indexed job, address indexed key, bytes32 version, Holding holding);
    event Challenged(uint256 indexed job, address indexed key, uint32 index, Challenge challenge);
    event Answered(uint256 indexed job, address indexed key, uint32 index);
    event Missed(uint256 indexed job, address indexed key, uint32 index);
    event Forfeited(uint256 indexed job, address indexed key, uint256 pay, uint256 bond);
    event Kept(uint256 indexed job, address indexed key, uint256 pay, uint256 bond);

    error OnlyBuyer();
    error AlreadyOffered();
    error BadOffer();
    error NotActingForKey();
    error NoVacancy();
    error NoResult();
    error NotHeld();
    error NoSuchPiece();
    error AlreadyChallenged();
    error TooManyChallenges();
    error BadProof();
    error TooEarly();
    error TooLate();

    constructor(Jobs jobs_) Payouts(jobs_.token()) {
        jobs = jobs_;
        stakes = jobs_.stakes();
        periodSeconds = stakes.periodSeconds();
    }

    /// @notice Offers equal parts of `funds` to up to `holders` keys. The buyer can do so once, at any time.
    function offer(uint256 job, uint8 holders, uint16 periods, uint256 funds) external nonReentrant {
        require(msg.sender == jobs.jobOf(job).buyer, OnlyBuyer());
        require(_offers[job].buyer == address(0), AlreadyOffered());
        require(holders > 0 && periods > 0 && periods <= MAX_PERIODS, BadOffer());
        funds = _receive(funds);
        require(funds >= holders, BadOffer());
        Rules.Bonds memory bonds = stakes.rules().bonds();
        _offers[job] = Offer({
            buyer: msg.sender,
            offeredAt: Time.timestamp(),
            periods: periods,
            vacant: holders,
            pay: (funds / holders).toUint128(),
            bond: bonds.holding,
            challengeFee: bonds.challenge
        });
        emit Offered(job, _offers[job]);
        _credit(msg.sender, funds % holders);
    }

    /// @notice Credits the pay for vacant places to the buyer, when it is too late to register. Anybody can call it.
    function reclaim(uint256 job) external nonReentrant {
        Offer storage it = _offers[job];
        if (it.vacant == 0) return;
        uint256 until = registerUntil(job);
        require(until != 0 && block.timestamp >= until, TooEarly());
        uint256 amount = uint256(it.pay) * it.vacant;
        it.vacant = 0;
        emit Reclaimed(job, amount);
        _credit(it.buyer, amount);
    }

    /// @notice Promises that a key keeps the result. The caller pays the bond. A second call changes nothing.
    function hold(uint256 job, address key) external nonReentrant {
        Holding storage holding = _holdings[job][key];
        if (holding.state != State.None) return;
        Offer storage it = _offers[job];
        require(stakes.actsFor(key, msg.sender), NotActingForKey());
        require(it.vacant > 0, NoVacancy());
        uint256 until = registerUntil(job);
        Result memory result = jobs.resultOf(job);
        require(until != 0 && result.pieces > 0, NoResult());
        require(block.timestamp < until, TooLate());
        --it.vacant;
        holding.payer = msg.sender;
        holding.state = State.Open;
        holding.until = Time.timestamp() + uint48(it.periods) * periodSeconds;
        holding.bond = _receive(it.bond).toUint128();
        emit Held(job, key, result.version, holding);
    }

    /// @notice Asks a holder for one piece, for a fee. Each piece can be asked for once, since the answer is public.
    function challenge(uint256 job, address key, uint32 index) external nonReentrant {
        Holding storage holding = _holdings[job][key];
        Challenge storage it = _challenges[job][key][index];
        require(it.state == State.None, AlreadyChallenged());
        require(holding.state == State.Open && block.timestamp < holding.until, NotHeld());
        require(index < jobs.resultOf(job).pieces, NoSuchPiece());
        _slots[job][key][_freeSlot(job, key)] = index + 1;
        ++holding.openChallenges;
        it.challenger = msg.sender;
        it.state = State.Open;
        it.deadline = Time.timestamp() + periodSeconds;
        it.fee = _receive(_offers[job].challengeFee).toUint128();
        emit Challenged(job, key, index, it);
    }

    /// @notice Answers a challenge. Anybody can call it, also twice. The fee goes to the payer of the bond, for its gas.
    function answer(uint256 job, address key, uint32 index, bytes calldata piece, bytes32[] calldata path)
        external
        nonReentrant
    {
        if (_challenges[job][key][index].state != State.Open) return;
        Result memory result = jobs.resultOf(job);
        require(Pieces.verify(result.pieceRoot, result.pieces, index, piece, path), BadProof());
        _answered(job, key, index);
    }

    /// @notice Ends a challenge that was not answered in time, and returns its fee. The first one also returns the pay
    /// to the buyer, gives the challenger half of the bond, and burns the rest. Anybody can call it, also twice.
    function forfeit(uint256 job, address key, uint32 index) external nonReentrant {
        Challenge storage it = _challenges[job][key][index];
        if (it.state != State.Open) return;
        require(block.timestamp >= it.deadline, TooEarly());
        Holding storage holding = _holdings[job][key];
        it.state = State.Failed;
        --holding.openChallenges;
        emit Missed(job, key, index);
        _credit(it.challenger, it.fee);
        if (holding.state != State.Open) return;
        holding.state = State.Failed;
        emit Forfeited(job, key, _offers[job].pay, holding.bond);
        _credit(_offers[job].buyer, _offers[job].pay);
        _credit(it.challenger, holding.bond / 2);
        _credit(BURN, holding.bond - holding.bond / 2);
    }

    /// @notice Credits pay and bond after the last period and the last challenge. Anybody can call it, also twice.
    function finish(uint256 job, address key) external nonReentrant {
        Holding storage holding = _holdings[job][key];
        if (holding.state != State.Open) return;
        require(block.timestamp >= holding.until && holding.openChallenges == 0, TooEarly());
        holding.state = State.Kept;
        emit Kept(job, key, _offers[job].pay, holding.bond);
        _credit(stakes.ownerOf(key), _offers[job].pay);
        _credit(holding.payer, holding.bond);
    }

    /// @notice Holders can register before this time. It is 0 while the job is not closed.
    function registerUntil(uint256 job) public view returns (uint256) {
        uint256 closedAt = jobs.jobOf(job).closedAt;
        return closedAt == 0 ? 0 : Math.max(closedAt, _offers[job].offeredAt) + REGISTER_PERIODS * periodSeconds;
    }

    function offerOf(uint256 job) external view returns (Offer memory) {
        return _offers[job];
    }

    function holdingOf(uint256 job, address key) external view returns (Holding memory) {
        return _holdings[job][key];
    }

    function challengeOf(uint256 job, address key, uint32 index) external view returns (Challenge memory) {
        return _challenges[job][key][index];
    }

    /// @notice The pieces of the challenges that are neither answered nor forfeited.
    function openChallengesOf(uint256 job, address key) external view returns (uint32[] memory indexes) {
        indexes = new uint32[](_holdings[job][key].openChallenges);
        uint256 found;
        for (uint256 slot; slot < SLOTS; ++slot) {
            uint32 entry = _slots[job][key][slot];
            if (entry != 0 && _challenges[job][key][entry - 1].state == State.Open) indexes[found++] = entry - 1;
        }
    }

    /// @dev A missed challenge keeps its slot. That shields nobody, since anybody can `forfeit` it.
    function _freeSlot(uint256 job, address key) private view returns (uint256) {
        for (uint256 slot = msg.sender == _offers[job].buyer ? 0 : BUYER_SLOTS; slot < SLOTS; ++slot) {
            uint32 entry = _slots[job][key][slot];
            if (entry == 0) return slot;
            Challenge storage last = _challenges[job][key][entry - 1];
            if (last.state != State.Open && block.timestamp >= last.deadline) return slot;
        }
        revert TooManyChallenges();
    }

    function _answered(uint256 job, address key, uint32 index) private {
        Challenge storage it = _challenges[job][key][index];
        require(block.timestamp < it.deadline, TooLate());
        it.state = State.Kept;
        --_holdings[job][key].openChallenges;
        emit Answered(job, key, index);
        _credit(_holdings[job][key].payer, it.fee);
    }
}
