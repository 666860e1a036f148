// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Governor} from "@openzeppelin/contracts/governance/Governor.sol";
import {IGovernor} from "@openzeppelin/contracts/governance/IGovernor.sol";
import {TimelockController} from "@openzeppelin/contracts/governance/TimelockController.sol";
import {GovernorCountingSimple} from "@openzeppelin/contracts/governance/extensions/GovernorCountingSimple.sol";
import {GovernorTimelockControl} from "@openzeppelin/contracts/governance/extensions/GovernorTimelockControl.sol";
import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {SafeCast} from "@openzeppelin/contracts/utils/math/SafeCast.sol";
import {Time} from "@openzeppelin/contracts/utils/types/Time.sol";
import {Payouts} from "./Payouts.sol";
import {NOTICE_PERIODS, Rules} from "./Rules.sol";
import {Stakes} from "./Stakes.sol";
import {Timelock} from "./Timelock.sol";

/// @notice OpenZeppelin's Governor, in which owners vote with the weight of their deposits. It creates its timelock and
/// the rules, so the account that deploys it never has a role. Only present deposits govern.
contract Governance is GovernorCountingSimple, GovernorTimelockControl {
    /// @notice A proposal that has passed can be queued for so many periods, and then executed for as many.
    uint256 public constant GRACE_PERIODS = 14;

    Stakes public immutable stakes;
    Rules public immutable rules;
    uint256 private immutable _periodSeconds;

    /// @notice The block of each event `ProposalCreated`, so that clients need not search logs.
    uint256[] public proposedIn;
    mapping(uint256 id => address[]) private _supporters;

    error TimelockIsFixed();
    error CallNotAllowed(address target, bytes4 selector);
    error MajorityIsGone(uint256 weight, uint256 needed);

    /// @param stakes_ the address that Stakes will have. Its constructor checks that.
    constructor(Stakes stakes_, uint32 periodSeconds, uint16 fee, Rules.Bonds memory bonds)
        Governor("Murmuration")
        GovernorTimelockControl(_newTimelock(periodSeconds))
    {
        stakes = stakes_;
        rules = new Rules(timelock(), address(stakes_), periodSeconds, fee, bonds);
        _periodSeconds = periodSeconds;
    }

    /// @notice Tells clients which release all contracts of this deployment are.
    function version() public pure override returns (string memory) {
        return "2";
    }

    function clock() public view override returns (uint48) {
        return Time.timestamp();
    }

    function CLOCK_MODE() public pure override returns (string memory) {
        return "mode=timestamp";
    }

    function votingDelay() public view override returns (uint256) {
        return _periodSeconds;
    }

    function votingPeriod() public view override returns (uint256) {
        return 5 * _periodSeconds;
    }

    function proposalCount() external view returns (uint256) {
        return proposedIn.length;
    }

    function proposalThreshold() public pure override returns (uint256) {
        return 1;
    }

    /// @notice More than half of the agreed weight has to vote for a proposal, or else all deposits.
    function quorum(uint256 timepoint) public view override returns (uint256) {
        uint48 time = SafeCast.toUint48(timepoint);
        if (!stakes.isOpenAt(time)) return type(uint256).max;
        return Math.min(stakes.agreedWeightAt(time) / 2 + 1, Math.max(stakes.totalWeightAt(time), 1));
    }

    function COUNTING_MODE() public pure override(GovernorCountingSimple, IGovernor) returns (string memory) {
        return "support=bravo&quorum=bravo";
    }

    function state(uint256 id) public view override(Governor, GovernorTimelockControl) returns (ProposalState) {
        ProposalState found = super.state(id);
        if (found != ProposalState.Succeeded && found != ProposalState.Queued) return found;
        uint256 since = Math.max(proposalDeadline(id), proposalEta(id));
        return clock() > since + GRACE_PERIODS * _periodSeconds ? ProposalState.Expired : found;
    }

    function proposalNeedsQueuing(uint256 id) public view override(Governor, GovernorTimelockControl) returns (bool) {
        return super.proposalNeedsQueuing(id);
    }

    /// @dev A proposal sets rules and moves fees. Any other call could leave a power behind that outlasts its majority,
    /// such as an allowance on future fees, or an operation that `relay` has scheduled.
    function _propose(
        address[] memory targets,
        uint256[] memory values,
        bytes[] memory calls,
        string memory description,
        address proposer
    ) internal override returns (uint256 id) {
        id = super._propose(targets, values, calls, description, proposer);
        proposedIn.push(block.number);
        for (uint256 i; i < targets.length; ++i) {
            bytes4 selector = bytes4(calls[i]);
            bool movesFees = selector == IERC20.transfer.selector || selector == Payouts.payOut.selector
                || selector == Payouts.payOutTo.selector;
            require(movesFees || targets[i] == address(rules), CallNotAllowed(targets[i], selector));
        }
    }

    /// @dev Accounts without weight can vote too. They are not listed, or they could make an execution run out of gas.
    function _countVote(uint256 id, address owner, uint8 support, uint256 weight, bytes memory params)
        internal
        override(Governor, GovernorCountingSimple)
        returns (uint256)
    {
        if (support == uint8(VoteType.For) && weight > 0) _supporters[id].push(owner);
        return super._countVote(id, owner, support, weight, params);
    }

    /// @dev Abstentions do not count, or a small owner could decide while the others abstain.
    function _quorumReached(uint256 id) internal view override(Governor, GovernorCountingSimple) returns (bool) {
        (, uint256 inFavour,) = proposalVotes(id);
        return inFavour >= quorum(proposalSnapshot(id));
    }

    function _getVotes(address owner, uint256 timepoint, bytes memory) internal view override returns (uint256) {
        return stakes.votesAt(owner, SafeCast.toUint48(timepoint));
    }

    function _queueOperations(
        uint256 id,
        address[] memory targets,
        uint256[] memory values,
        bytes[] memory calls,
        bytes32 description
    ) internal override(Governor, GovernorTimelockControl) returns (uint48) {
        return super._queueOperations(id, targets, values, calls, description);
    }

    function _executeOperations(
        uint256 id,
        address[] memory targets,
        uint256[] memory values,
        bytes[] memory calls,
        bytes32 description
    ) internal override(Governor, GovernorTimelockControl) {
        _checkMajority(id);
        super._executeOperations(id, targets, values, calls, description);
    }

    function _cancel(address[] memory targets, uint256[] memory values, bytes[] memory calls, bytes32 description)
        internal
        override(Governor, GovernorTimelockControl)
        returns (uint256)
    {
        return super._cancel(targets, values, calls, description);
    }

    function _executor() internal view override(Governor, GovernorTimelockControl) returns (address) {
        return super._executor();
    }

    /// @dev The winners of a vote can also leave during the delay, so their weight is counted again.
    function _checkMajority(uint256 id) private view {
        address[] storage supporters = _supporters[id];
        uint256 weight;
        for (uint256 i; i < supporters.length; ++i) {
            weight += stakes.votesAt(supporters[i], clock());
        }
        uint256 needed = quorum(clock());
        require(weight >= needed, MajorityIsGone(weight, needed));
    }

    /// @dev The delay is longer than the notice, so that owners who lost a vote can leave before it has an effect.
    function _newTimelock(uint256 periodSeconds) private returns (Timelock) {
        address[] memory governor = new address[](1);
        governor[0] = address(this);
        return new Timelock((NOTICE_PERIODS + 1) * periodSeconds, governor);
    }

    /// @dev The rules obey only the first timelock.
    function updateTimelock(TimelockController) public pure override {
        revert TimelockIsFixed();
    }
}
