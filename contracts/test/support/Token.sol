// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

/// @notice A token that can misbehave in the ways of real ones.
contract Token {
    enum Answer {
        True,
        Nothing,
        False
    }

    mapping(address => uint256) public balanceOf;
    mapping(address => bool) public isBlocked;
    /// @notice What the contract answered when the token called it back.
    bytes public hookAnswer;
    uint256 private feePercent;
    Answer private answer;
    bytes private hook;

    error Blocked();

    function mint(address to, uint256 amount) external {
        balanceOf[to] += amount;
    }

    function behave(uint256 feePercent_, Answer answer_) external {
        (feePercent, answer) = (feePercent_, answer_);
    }

    function setBlocked(address account, bool to) external {
        isBlocked[account] = to;
    }

    /// @notice The next transfer makes this call to its caller.
    function callBack(bytes calldata call) external {
        hook = call;
    }

    function transfer(address to, uint256 amount) external returns (bool) {
        return transferFrom(msg.sender, to, amount);
    }

    /// @dev Every account has approved everything, so a contract that took from the wrong one would succeed.
    function transferFrom(address from, address to, uint256 amount) public returns (bool) {
        require(!isBlocked[from] && !isBlocked[to], Blocked());
        if (answer == Answer.False) return false;
        balanceOf[from] -= amount;
        balanceOf[to] += amount - amount * feePercent / 100;
        balanceOf[address(this)] += amount * feePercent / 100;
        bytes memory call = hook;
        if (call.length > 0) {
            delete hook;
            (, hookAnswer) = msg.sender.call(call);
        }
        if (answer == Answer.Nothing) {
            assembly {
                return(0, 0)
            }
        }
        return true;
    }
}
