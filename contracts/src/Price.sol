// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";

/// @notice The price of work. It follows supply as the base fee of EIP-1559 follows demand.
library Price {
    /// @dev A price is for so many units of work, so that tokens with few decimals can express it.
    uint256 internal constant WORK_UNITS = 1_000_000;
    /// @dev An eighth of a lower price is 0, so it could never rise again.
    uint256 internal constant MIN = 8;

    /// @dev The price after a period in which `work` was credited.
    function next(uint256 price, uint256 max, uint256 wanted, uint256 work) internal pure returns (uint256) {
        if (work < wanted) return Math.min(max, price + price * (wanted - work) / wanted / 8);
        return Math.max(MIN, price - price * Math.min(work - wanted, wanted) / wanted / 8);
    }

    /// @dev The price after periods without work. Any price reaches any maximum in fewer than 750 steps.
    function afterIdle(uint256 price, uint256 max, uint256 periods) internal pure returns (uint256) {
        for (uint256 i; i < periods && price < max; ++i) {
            price += price / 8;
        }
        return Math.min(price, max);
    }

    /// @dev What the work of one period earns. No more than the wanted work is paid.
    function cost(uint256 price, uint256 wanted, uint256 work) internal pure returns (uint256) {
        return price * Math.min(work, wanted) / WORK_UNITS;
    }
}
