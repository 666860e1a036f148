// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {Multicall} from "@openzeppelin/contracts/utils/Multicall.sol";
import {ReentrancyGuardTransient} from "@openzeppelin/contracts/utils/ReentrancyGuardTransient.sol";

/// @notice The only code that moves tokens. Everything else credits an account, so a token that refuses a transfer to
/// one account stops nothing else.
abstract contract Payouts is ReentrancyGuardTransient, Multicall {
    using SafeERC20 for IERC20;

    /// @notice Burned tokens are owed to this address, since not every token can burn.
    address public constant BURN = 0x000000000000000000000000000000000000dEaD;

    IERC20 public immutable token;
    /// @notice No log of this contract is older than this block.
    uint256 public immutable deployedIn = block.number;

    mapping(address account => uint256) public owed;

    event Credited(address indexed account, uint256 amount);
    event PaidOut(address indexed account, address to, uint256 amount);

    error BadRecipient();

    constructor(IERC20 token_) {
        token = token_;
    }

    /// @notice Sends an account what it is owed. Anybody can call it.
    function payOut(address account) external nonReentrant {
        _send(account, account);
    }

    /// @notice Sends what the caller is owed to another address, for example if the token refuses the caller's.
    function payOutTo(address to) external nonReentrant {
        require(to != address(0) && to != address(this), BadRecipient());
        _send(msg.sender, to);
    }

    /// @dev Returns what arrived, which is less than `amount` if the token charges a fee. Callers are `nonReentrant`.
    function _receive(uint256 amount) internal returns (uint256) {
        if (amount == 0) return 0;
        uint256 before = token.balanceOf(address(this));
        token.safeTransferFrom(msg.sender, address(this), amount);
        return token.balanceOf(address(this)) - before;
    }

    function _credit(address account, uint256 amount) internal {
        if (amount == 0) return;
        owed[account] += amount;
        emit Credited(account, amount);
    }

    function _send(address account, address to) private {
        uint256 amount = owed[account];
        if (amount == 0) return;
        owed[account] = 0;
        emit PaidOut(account, to, amount);
        token.safeTransfer(to, amount);
    }
}
