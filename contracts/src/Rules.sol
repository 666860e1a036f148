// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

/// @dev Shares are in basis points.
uint256 constant WHOLE = 10_000;
/// @dev A deposit can be slashed for so many periods after its notice.
uint64 constant NOTICE_PERIODS = 14;
/// @dev A statement can be submitted for so many periods. Its signers can then still be slashed for a second one.
uint64 constant STATEMENT_PERIODS = 7;

/// @notice What governance can change, within fixed limits. It holds no tokens.
contract Rules {
    /// @notice Which jobs operators prefer if they cannot take all.
    enum Order {
        HighestPrice,
        Oldest,
        LargestBudget
    }

    struct Penalties {
        /// Lost at once for a double vote, in basis points.
        uint16 first;
        /// Lost for a verdict, in basis points.
        uint16 verdict;
        /// A slashed key also loses this multiple of the share of all deposits that was slashed around that time.
        uint8 multiplier;
    }

    /// @notice Amounts of the token. A job or an offer keeps those that it began with.
    struct Bonds {
        uint128 job;
        uint128 holding;
        uint128 challenge;
    }

    struct Release {
        /// Such as "0.3.0"; empty if none is recommended.
        string version;
        /// SHA-256 of the image's manifest.
        bytes32 image;
    }

    uint16 public constant MAX_FEE = 1000;

    /// @notice Makes all changes, and receives the fees.
    address public immutable timelock;
    address public immutable stakes;
    /// @notice Length of a period, in seconds.
    uint32 public immutable periodSeconds;

    /// @notice Added to the pay of new jobs, in basis points.
    uint16 public fee;
    Order public order;
    Penalties private _penalties;
    Bonds private _bonds;
    Release private _release;

    event FeeSet(uint16 fee);
    event OrderSet(Order order);
    event PenaltiesSet(Penalties penalties);
    event BondsSet(Bonds bonds);
    event ReleaseRecommended(Release release);

    error OnlyTimelock();
    error OutOfLimits();

    modifier onlyTimelock() {
        require(msg.sender == timelock, OnlyTimelock());
        _;
    }

    constructor(address timelock_, address stakes_, uint32 periodSeconds_, uint16 fee_, Bonds memory bonds_) {
        require(periodSeconds_ > 0 && periodSeconds_ <= 30 days && fee_ <= MAX_FEE, OutOfLimits());
        timelock = timelock_;
        stakes = stakes_;
        periodSeconds = periodSeconds_;
        fee = fee_;
        _bonds = bonds_;
        _penalties = Penalties({first: 100, verdict: 100, multiplier: 3});
        emit FeeSet(fee_);
        emit OrderSet(order);
        emit PenaltiesSet(_penalties);
        emit BondsSet(bonds_);
    }

    function setFee(uint16 fee_) external onlyTimelock {
        require(fee_ <= MAX_FEE, OutOfLimits());
        fee = fee_;
        emit FeeSet(fee_);
    }

    function setOrder(Order order_) external onlyTimelock {
        order = order_;
        emit OrderSet(order_);
    }

    /// @dev With a multiplier below 3, an attack by a third would not cost all.
    function setPenalties(Penalties calldata to) external onlyTimelock {
        require(to.first >= 10 && to.first <= 500, OutOfLimits());
        require(to.verdict >= 10 && to.verdict <= 100, OutOfLimits());
        require(to.multiplier >= 3 && to.multiplier <= 5, OutOfLimits());
        _penalties = to;
        emit PenaltiesSet(to);
    }

    /// @dev Bonds need no limit: whoever posts one sees its amount first.
    function setBonds(Bonds calldata to) external onlyTimelock {
        _bonds = to;
        emit BondsSet(to);
    }

    function recommend(Release calldata to) external onlyTimelock {
        require(bytes(to.version).length <= 64, OutOfLimits());
        _release = to;
        emit ReleaseRecommended(to);
    }

    function penalties() external view returns (Penalties memory) {
        return _penalties;
    }

    function bonds() external view returns (Bonds memory) {
        return _bonds;
    }

    function release() external view returns (Release memory) {
        return _release;
    }
}
