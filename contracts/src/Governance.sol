// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Governor} from "@openzeppelin/contracts/governance/Governor.sol";
import {IGovernor} from "@openzeppelin/contracts/governance/IGovernor.sol";
import {TimelockController} from "@openzeppelin/contracts/governance/TimelockController.sol";
import {GovernorCountingSimple} from "@openzeppelin/contracts/governance/extensions/GovernorCountingSimple.sol";
import {GovernorTimelockControl} from "@openzeppelin/contracts/governance/extensions/GovernorTimelockControl.sol";
import {SafeCast} from "@openzeppelin/contracts/utils/math/SafeCast.sol";
import {Time} from "@openzeppelin/contracts/utils/types/Time.sol";
import {NOTICE_PERIODS, Rules} from "./Rules.sol";
import {Stakes} from "./Stakes.sol";
import {Timelock} from "./Timelock.sol";

/// @notice OpenZeppelin's Governor, in which owners vote with the weight of their deposits. It creates its timelock and
/// the rules, so the account that deploys it never has a role.
contract Governance is GovernorCountingSimple, GovernorTimelockControl {
    Stakes public immutable stakes;
    Rules public immutable rules;
    uint256 private immutable _periodSeconds;

    error TimelockIsFixed();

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

    function proposalThreshold() public pure override returns (uint256) {
        return 1;
    }

    /// @notice More than half of the weight has to vote for a proposal.
    function quorum(uint256 timepoint) public view override returns (uint256) {
        uint48 time = SafeCast.toUint48(timepoint);
        return stakes.isOpenAt(time) ? stakes.totalWeightAt(time) / 2 + 1 : type(uint256).max;
    }

    function COUNTING_MODE() public pure override(GovernorCountingSimple, IGovernor) returns (string memory) {
        return "support=bravo&quorum=bravo";
    }

    function state(uint256 id) public view override(Governor, GovernorTimelockControl) returns (ProposalState) {
        return super.state(id);
    }

    function proposalNeedsQueuing(uint256 id) public view override(Governor, GovernorTimelockControl) returns (bool) {
        return super.proposalNeedsQueuing(id);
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
