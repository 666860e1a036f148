// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {MerkleProof} from "@openzeppelin/contracts/utils/cryptography/MerkleProof.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {SafeCast} from "@openzeppelin/contracts/utils/math/SafeCast.sol";
import {Budgets} from "./Budgets.sol";
import {Pay, PayTree} from "./PayTree.sol";
import {Price} from "./Price.sol";
import {Certificate, Stakes, Statement} from "./Stakes.sol";

/// @notice What a statement says about one job.
struct Report {
    uint256 job;
    /// The credited work of all keys, by period. The last entry is that of the statement's period.
    uint64[] work;
    /// The whole list, in the ascending order of keys. If it is empty, the earlier one stays.
    Pay[] pays;
    /// Keys that lose their bond.
    address[] abandoned;
    /// The job has reached its target, and ends with this period.
    bool isDone;
}

/// @notice A certified version and its origin. Versions are named by the SHA-256 digests in their CIDs.
struct Attestation {
    /// The job whose result it is, or 0.
    uint256 job;
    /// keccak256 of the uid of the Model.
    bytes32 model;
    uint64 height;
    bytes32 version;
    /// From its manifest. The parent is 0 if there is none.
    bytes32 parent;
    bytes32 spec;
    bytes32 data;
    /// The Merkle root and the number of its pieces of 1 KiB. With 0 pieces, nobody can be paid to keep it.
    bytes32 pieceRoot;
    uint32 pieces;
}

/// @notice The part of a statement that is about jobs and models.
struct Accounts {
    Report[] reports;
    Attestation[] versions;
}

struct Result {
    bytes32 version;
    bytes32 pieceRoot;
    uint32 pieces;
    uint64 height;
}

/// @notice Pays validators from the budgets of jobs, as statements say. It has no administrator.
contract Jobs is Budgets {
    using SafeCast for uint256;

    mapping(uint256 id => mapping(address key => uint256)) public collectedBy;
    /// @notice The block with the first event `Attested` of a version, or 0.
    mapping(bytes32 version => uint256) public attestedIn;
    mapping(uint256 id => Result) private _results;

    event Settled(uint64 indexed period);
    /// @param price that of the next period
    event Reported(uint256 indexed id, uint64 indexed period, uint64[] work, uint256 price, uint256 earned, uint64 end);
    event PayAssigned(uint256 indexed id, bytes32 root, uint256 assigned, Pay[] pays);
    /// @notice The list was not in order, or added up to more than was earned. The earlier one stays.
    event PayRefused(uint256 indexed id, uint64 indexed period);
    event BondLost(uint256 indexed id, address indexed key, uint256 bond);
    event Attested(bytes32 indexed version, uint256 indexed id, uint64 period, Attestation attestation);
    event Collected(uint256 indexed id, address indexed key, address account, uint256 amount);

    error OtherAccounts();
    error BadProof();

    constructor(Stakes stakes_) Budgets(stakes_) {}

    /// @notice Applies a statement. Anybody can call it, also twice. Entries for jobs that are closed, or did not exist
    /// in its period, are left out, so that no buyer can make a signed statement fail.
    function settle(Statement calldata statement, Certificate calldata certificate, Accounts calldata accounts)
        external
        nonReentrant
    {
        require(statement.accounts == digestOf(accounts), OtherAccounts());
        stakes.accept(statement, certificate);
        uint64 period = statement.period;
        if (period < nextPeriod) return;
        for (uint256 i; i < accounts.reports.length; ++i) {
            if (_isReportable(accounts.reports[i].job, period)) _report(accounts.reports[i], period);
        }
        for (uint256 i; i < accounts.versions.length; ++i) {
            _attest(accounts.versions[i], period);
        }
        nextPeriod = period + 1;
        emit Settled(period);
    }

    /// @notice Credits the pay of a key to the owner of its deposit, also after the job was closed or the deposit was
    /// withdrawn. Anybody can call it, also twice. The pay of a key that never had a deposit goes back to the buyer.
    function collect(uint256 id, Pay calldata pay, bytes32[] calldata proof) external nonReentrant {
        uint256 before = collectedBy[id][pay.key];
        if (pay.amount <= before) return;
        Job storage job = _jobs[id];
        require(MerkleProof.verifyCalldata(proof, job.payRoot, PayTree.leaf(pay)), BadProof());
        // A list can give a key less than it has already taken, and the difference to others.
        uint256 amount = Math.min(pay.amount - before, job.assigned - job.collected);
        if (amount == 0) return;
        collectedBy[id][pay.key] = before + amount;
        job.collected += amount.toUint128();
        address account = stakes.ownerOf(pay.key);
        if (account == address(0)) account = job.buyer;
        emit Collected(id, pay.key, account, amount);
        _credit(account, amount);
    }

    /// @notice What a report of this work would make of a job: the next price, and the most that its pay may add up to.
    function quote(uint256 id, uint64 period, uint64[] calldata work)
        public
        view
        returns (uint256 price, uint256 earned)
    {
        Job storage job = _jobs[id];
        uint256 next = uint256(period) + 1;
        uint256 from = Math.max(Math.max(nextPeriod, job.pricedIn), Math.saturatingSub(next, work.length));
        price = _priceIn(job, from);
        earned = job.earned;
        for (; from < Math.min(next, job.end); ++from) {
            uint256 done = work[work.length - (next - from)];
            earned += Price.cost(price, job.terms.work, done);
            price = Price.next(price, job.terms.maxPrice, job.terms.work, done);
        }
        earned = Math.min(earned, job.budget);
    }

    /// @notice The version that the newest statement names for a job. It is final once the job is closed.
    function resultOf(uint256 id) external view returns (Result memory) {
        return _results[id];
    }

    function digestOf(Accounts calldata accounts) public view returns (bytes32) {
        return keccak256(abi.encode(address(this), accounts));
    }

    /// @notice The proof that `collect` needs for an entry of the list in `PayAssigned`.
    function proofOf(Pay[] calldata pays, uint256 index) external pure returns (bytes32[] memory proof) {
        require(index < pays.length, BadProof());
        (, proof) = PayTree.build(pays, index);
    }

    function _isReportable(uint256 id, uint64 period) private view returns (bool) {
        Job storage job = _jobs[id];
        return job.end != 0 && job.closedAt == 0 && job.start <= period;
    }

    function _report(Report calldata report, uint64 period) private {
        uint256 id = report.job;
        Job storage job = _jobs[id];
        (uint256 price, uint256 earned) = quote(id, period, report.work);
        job.price = price.toUint128();
        job.earned = earned.toUint128();
        job.pricedIn = period + 1;
        if ((report.isDone || earned == job.budget) && period < job.end) job.end = period + 1;
        emit Reported(id, period, report.work, price, earned, job.end);
        if (report.pays.length > 0 && !_assign(id, report.pays)) emit PayRefused(id, period);
        for (uint256 i; i < report.abandoned.length; ++i) {
            _burnBond(id, report.abandoned[i]);
        }
    }

    /// @dev The contract builds the tree itself and publishes its leaves, so all that is assigned can be collected.
    function _assign(uint256 id, Pay[] calldata pays) private returns (bool) {
        Job storage job = _jobs[id];
        uint256 total;
        for (uint256 i; i < pays.length; ++i) {
            if (i > 0 && pays[i].key <= pays[i - 1].key) return false;
            total += pays[i].amount;
        }
        if (total > job.earned) return false;
        (job.payRoot,) = PayTree.build(pays, 0);
        job.assigned = Math.max(total, job.collected).toUint128();
        job.assignedIn = block.number.toUint64();
        emit PayAssigned(id, job.payRoot, job.assigned, pays);
        return true;
    }

    /// @dev Nobody gets the bond, so that nobody gains by the accusation.
    function _burnBond(uint256 id, address key) private {
        Bond storage bond = bondOf[id][key];
        if (bond.state != BondState.Held) return;
        bond.state = BondState.Lost;
        emit BondLost(id, key, bond.amount);
        _credit(BURN, bond.amount);
    }

    function _attest(Attestation calldata it, uint64 period) private {
        uint256 id = _isReportable(it.job, period) ? it.job : 0;
        if (id != 0) {
            _results[id] = Result({version: it.version, pieceRoot: it.pieceRoot, pieces: it.pieces, height: it.height});
        }
        if (attestedIn[it.version] == 0) attestedIn[it.version] = block.number;
        emit Attested(it.version, id, period, it);
    }
}
