// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {SafeCast} from "@openzeppelin/contracts/utils/math/SafeCast.sol";
import {Time} from "@openzeppelin/contracts/utils/types/Time.sol";
import {Payouts} from "./Payouts.sol";
import {Price} from "./Price.sol";
import {Rules, STATEMENT_PERIODS, WHOLE} from "./Rules.sol";
import {Stakes} from "./Stakes.sol";

/// @notice What counts as work: audited training steps, or the measured fall of the validation loss, in millionths.
enum Basis {
    Audits,
    Gain
}

/// @notice What a buyer asks for. It never changes.
struct Terms {
    Basis pay;
    /// The work that is wanted in each period.
    uint64 work;
    /// The duration, including the current period.
    uint16 periods;
    /// The job is refused if the fee has risen above this, in basis points.
    uint16 maxFee;
    /// For a million units of work.
    uint128 firstPrice;
    uint128 maxPrice;
}

/// @notice The part of Jobs that holds the funds of buyers and the bonds of validators.
abstract contract Budgets is Payouts {
    using SafeCast for uint256;

    struct Job {
        address buyer;
        uint16 fee;
        /// The block with its event `Submitted`.
        uint64 submittedIn;
        Terms terms;
        /// SHA-256 of the spec.
        bytes32 spec;
        /// Work is paid from the period `start` until before `end`.
        uint64 start;
        uint64 end;
        uint128 bond;
        /// What arrived, and the part of it that is not set aside for the fee.
        uint128 funds;
        uint128 budget;
        /// The price in the period `pricedIn`. See `priceOf` for the current one.
        uint128 price;
        uint64 pricedIn;
        /// 0 while statements can change it.
        uint48 closedAt;
        /// What the credited work is worth, the part of it that keys were given, and the part of that they have taken.
        uint128 earned;
        uint128 assigned;
        uint128 collected;
        /// The block with the event `PayAssigned` of `payRoot`.
        uint64 assignedIn;
        bytes32 payRoot;
    }

    enum BondState {
        None,
        Held,
        Returned,
        Lost
    }

    struct Bond {
        address payer;
        BondState state;
        uint128 amount;
    }

    uint256 public constant MAX_PERIODS = 1000;
    uint256 public constant MAX_SPEC_BYTES = 32 * 1024;

    Stakes public immutable stakes;
    Rules public immutable rules;

    /// @notice Jobs have the ids 1 to `jobCount`.
    uint256 public jobCount;
    /// @notice The period after that of the newest settled statement. Work before it can no longer be reported.
    uint64 public nextPeriod;
    mapping(address buyer => mapping(bytes32 salt => uint256)) public idOf;
    mapping(uint256 id => mapping(address key => Bond)) public bondOf;
    mapping(uint256 id => Job) internal _jobs;

    event Submitted(uint256 indexed id, address indexed buyer, Job job, string peerId, bytes spec);
    event Cancelled(uint256 indexed id, uint64 end);
    event Closed(uint256 indexed id, uint256 refund, uint256 fee);
    event Taken(uint256 indexed id, address indexed key, address payer, uint256 bond);
    event BondReturned(uint256 indexed id, address indexed key, uint256 bond);

    error AlreadySubmitted(uint256 id);
    error BadTerms();
    error BadSpec();
    error FeeAboveMaximum(uint16 fee);
    error NoBudget();
    error OnlyBuyer();
    error NotActingForKey();
    error JobNotRunning();
    error JobNotOver();

    constructor(Stakes stakes_) Payouts(stakes_.token()) {
        stakes = stakes_;
        rules = stakes_.rules();
    }

    /// @notice Publishes a job. The contract reads neither its spec nor the peer id: operators must check both.
    /// @param salt any value that the buyer has not used yet, so that a repeated transaction pays nothing
    /// @param funds budget and fee together
    /// @param peerId who may fetch the result
    function submit(bytes32 salt, Terms calldata terms, uint256 funds, string calldata peerId, bytes calldata spec)
        external
        nonReentrant
        returns (uint256 id)
    {
        require(idOf[msg.sender][salt] == 0, AlreadySubmitted(idOf[msg.sender][salt]));
        require(spec.length > 0 && spec.length <= MAX_SPEC_BYTES, BadSpec());
        require(bytes(peerId).length > 0 && bytes(peerId).length <= 128, BadSpec());
        id = idOf[msg.sender][salt] = ++jobCount;
        Job storage job = _jobs[id];
        job.spec = sha256(spec);
        _open(job, terms, funds);
        emit Submitted(id, msg.sender, job, peerId, spec);
    }

    /// @notice Ends a job with the current period, whose work is still paid. A second call changes nothing.
    function cancel(uint256 id) external nonReentrant {
        Job storage job = _jobs[id];
        require(msg.sender == job.buyer, OnlyBuyer());
        uint64 end = stakes.currentPeriod() + 1;
        if (end >= job.end) return;
        job.end = end;
        emit Cancelled(id, end);
    }

    /// @notice Credits the rest to the buyer, and the fee on the pay to the timelock. Anybody can call it once the last
    /// period is settled, or its statement has expired. A second call changes nothing.
    function close(uint256 id) external nonReentrant {
        Job storage job = _jobs[id];
        if (job.closedAt != 0) return;
        require(isOver(id), JobNotOver());
        job.closedAt = Time.timestamp();
        uint256 fee = uint256(job.assigned) * job.fee / WHOLE;
        uint256 refund = job.funds - job.assigned - fee;
        emit Closed(id, refund, fee);
        _credit(job.buyer, refund);
        _credit(rules.timelock(), fee);
    }

    /// @notice Promises that a key works on a job. The caller pays the bond. A second call changes nothing.
    function take(uint256 id, address key) external nonReentrant {
        if (bondOf[id][key].state != BondState.None) return;
        require(stakes.actsFor(key, msg.sender), NotActingForKey());
        require(stakes.currentPeriod() < _jobs[id].end, JobNotRunning());
        uint128 amount = _receive(_jobs[id].bond).toUint128();
        bondOf[id][key] = Bond({payer: msg.sender, state: BondState.Held, amount: amount});
        emit Taken(id, key, msg.sender, amount);
    }

    /// @notice Credits a bond to its payer after the job was closed. Anybody can call it, also twice.
    function returnBond(uint256 id, address key) external nonReentrant {
        Bond storage bond = bondOf[id][key];
        if (bond.state != BondState.Held) return;
        require(_jobs[id].closedAt != 0, JobNotOver());
        bond.state = BondState.Returned;
        emit BondReturned(id, key, bond.amount);
        _credit(bond.payer, bond.amount);
    }

    function jobOf(uint256 id) external view returns (Job memory) {
        return _jobs[id];
    }

    /// @notice The price in the first period that is not settled. Statements that omit a job report no work for it.
    function priceOf(uint256 id) external view returns (uint256) {
        Job storage job = _jobs[id];
        return _priceIn(job, nextPeriod);
    }

    /// @notice Whether a job can be closed, or was.
    function isOver(uint256 id) public view returns (bool) {
        uint64 end = _jobs[id].end;
        return end != 0 && (nextPeriod >= end || stakes.currentPeriod() >= end + STATEMENT_PERIODS);
    }

    /// @dev The price in a period, if there was no work since `pricedIn`.
    function _priceIn(Job storage job, uint256 period) internal view returns (uint256) {
        uint256 idle = Math.saturatingSub(Math.min(period, job.end), job.pricedIn);
        return Price.afterIdle(job.price, job.terms.maxPrice, idle);
    }

    function _open(Job storage job, Terms calldata terms, uint256 funds) private {
        require(terms.work > 0 && terms.periods > 0 && terms.periods <= MAX_PERIODS, BadTerms());
        require(terms.firstPrice >= Price.MIN && terms.firstPrice <= terms.maxPrice, BadTerms());
        job.fee = rules.fee();
        require(job.fee <= terms.maxFee, FeeAboveMaximum(job.fee));
        job.buyer = msg.sender;
        job.submittedIn = block.number.toUint64();
        job.terms = terms;
        job.start = job.pricedIn = stakes.currentPeriod();
        job.end = job.start + terms.periods;
        job.bond = rules.bonds().job;
        job.price = terms.firstPrice;
        job.funds = _receive(funds).toUint128();
        job.budget = (job.funds * WHOLE / (WHOLE + job.fee)).toUint128();
        require(job.budget > 0, NoBudget());
    }
}
